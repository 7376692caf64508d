package io.sierra.cluster.replica;

import io.sierra.cluster.sim.ReplicationSimulation;
import io.sierra.storage.Simulation;
import io.sierra.storage.SimulationLauncher;
import java.util.Arrays;
import java.util.List;

/** Command-line entry point for the cluster simulations; see {@link SimulationLauncher}. */
final class ClusterSimulationMain {
    static final String CLUSTER = "--cluster";
    private static final String PROTOCOL = "--protocol";

    private ClusterSimulationMain() {}

    public static void main(String[] args) throws Exception {
        boolean isProtocol = List.of(args).contains(PROTOCOL);
        String option = isProtocol ? PROTOCOL : CLUSTER;
        Simulation simulation =
                isProtocol ? ReplicationSimulation::tell : ClusterStoreSimulation::tell;
        String[] others =
                Arrays.stream(args).filter(arg -> !arg.equals(option)).toArray(String[]::new);
        SimulationLauncher.run(option, simulation, others);
    }
}
