package io.sierra.cluster.replica;

import java.util.List;

/** Runs bucket agents without threads, for simulations in other packages. */
public final class SimulatedAgents {
    private SimulatedAgents() {}

    /** Runs one iteration of each agent; returns true if any agent had work. */
    public static boolean step(List<ReplicaAgent> agents, long nowNanos) {
        return agents.stream().mapToInt(agent -> agent.doWork(nowNanos)).sum() > 0;
    }

    /** Publishes the state of a replica whose leader has changed, as its agent does. */
    public static void publish(ReplicaStateTable table, int partitionId, ReplicaStateView view) {
        table.setReplicaState(partitionId, view);
        table.setLeader(partitionId, view.leader());
    }
}
