package io.sierra.cluster.replica;

import io.sierra.cluster.sim.SimulatedNetworkTopology;

/** A faulty network that loses, duplicates, delays and reorders messages, and can cut links. */
final class SimulatedNetwork {
    private static final int LATE_MILLIS = 2_000;

    private final SimulationEnvironment world;
    private final SimulatedNetworkTopology links;

    /** Loss, delay and duplication each affect one in this many messages; 0 disables faults. */
    private int faultyOneIn = 50;

    SimulatedNetwork(SimulationEnvironment world) {
        this.world = world;
        this.links = new SimulatedNetworkTopology(world.nodes(), world.random());
    }

    SimulatedNetworkTopology links() {
        return links;
    }

    void setFaultyOneIn(int messages) {
        faultyOneIn = messages;
    }

    /** Reconnects all nodes and disables message faults. */
    void heal() {
        links.connect(SimulatedNetworkTopology.Topology.FULL);
        faultyOneIn = 0;
    }

    /** Schedules the delivery, unless the message is lost. */
    void send(int from, int to, Runnable delivery) {
        if (!links.isOpen(from, to) || isFaulty()) {
            return;
        }
        long delay =
                50 * SimulationEnvironment.MICRO
                        + world.random().nextLong(SimulationEnvironment.MILLI);
        world.time().after(isFaulty() ? delay + late() : delay, delivery);
        if (isFaulty()) {
            world.time().after(delay + late(), delivery);
        }
    }

    private boolean isFaulty() {
        return faultyOneIn > 0 && world.isOneIn(faultyOneIn);
    }

    private long late() {
        int millis =
                1
                        << world.random()
                                .nextInt(
                                        1,
                                        Integer.SIZE - Integer.numberOfLeadingZeros(LATE_MILLIS));
        return world.random().nextLong(millis * SimulationEnvironment.MILLI);
    }
}
