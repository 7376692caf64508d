package io.sierra.cluster.replica;

import static io.sierra.cluster.replica.SimulationEnvironment.MILLI;

import io.sierra.storage.healing.HealingContext;
import io.sierra.storage.healing.HealingDonors;
import io.sierra.storage.healing.HealingEntryDonor;
import io.sierra.storage.healing.HealingOptions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;

/** Runs the real healer of every running node, with the other nodes as donors. */
final class SimulatedHealers {
    private static final HealingOptions OPTIONS =
            new HealingOptions(
                    /* recheckMillis= */ 200,
                    /* maxRetryMillis= */ 200,
                    /* maxRewrites= */ Integer.MAX_VALUE,
                    /* maxRewritesOfSegment= */ Integer.MAX_VALUE);

    private final SimulationEnvironment world;
    private final SimulatedNetwork network;
    private final List<SimulatedServer> servers;
    private final Map<SimulatedProcess, HealingEntryDonor> donors = new WeakHashMap<>();

    SimulatedHealers(
            SimulationEnvironment world, SimulatedNetwork network, List<SimulatedServer> servers) {
        this.world = world;
        this.network = network;
        this.servers = servers;
    }

    void start() {
        servers.forEach(this::runHealer);
    }

    private void runHealer(SimulatedServer server) {
        world.time().after(world.random().nextLong(5, 60) * MILLI, () -> runHealer(server));
        SimulatedProcess node = server.process();
        if (node == null) {
            return;
        }
        try {
            var _ =
                    node.store()
                            .healer()
                            .step(
                                    new HealingContext(
                                            OPTIONS,
                                            new SimulatedDonors(server.index()),
                                            () -> world.time().now() / MILLI,
                                            problem ->
                                                    world.note(
                                                            "%s confirms %s", node.self(), problem),
                                            () -> false));
        } catch (RuntimeException e) {
            if (!node.isDown()) {
                throw e;
            }
        }
    }

    private final class SimulatedDonors implements HealingDonors {
        private final int self;

        SimulatedDonors(int self) {
            this.self = self;
        }

        @Override
        public List<Integer> nodesFor(int partitionId) {
            List<Integer> others =
                    new ArrayList<>(
                            servers.stream()
                                    .map(SimulatedServer::index)
                                    .filter(node -> node != self)
                                    .toList());
            Collections.shuffle(others, world.random());
            return others;
        }

        @Override
        public Reply fetch(int node, Request request) throws IOException {
            SimulatedProcess donor = servers.get(node).process();
            if (donor == null
                    || !network.links().isOpen(self, node)
                    || !network.links().isOpen(node, self)) {
                throw new IOException("not reachable");
            }
            return donors.computeIfAbsent(
                            donor, _ -> new HealingEntryDonor(donor.store().buckets()))
                    .handleFetch(request);
        }
    }
}
