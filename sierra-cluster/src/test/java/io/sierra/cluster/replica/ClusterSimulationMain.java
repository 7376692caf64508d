package io.sierra.cluster.replica;

import io.sierra.cluster.node.MembershipSimulation;
import io.sierra.cluster.sim.ReplicationSimulation;
import io.sierra.storage.testing.Simulation;
import io.sierra.storage.testing.SimulationLauncher;
import io.sierra.storage.testing.SimulationTrace;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** Command-line entry point for the cluster simulations; see {@link SimulationLauncher}. */
final class ClusterSimulationMain {
    static final String CLUSTER = "--cluster";
    static final String MEMBERSHIP = "--membership";
    static final String LOSSES = "--losses";
    static final String HEALING = "--healing";
    static final String CLONE = "--clone";
    static final String LOST_FILES = "--lost-files";
    private static final String PROTOCOL = "--protocol";

    private static final long FIRST_SEED_WITH_MEMBERSHIP = 30_000;
    private static final long FIRST_SEED_WITH_HEALING = 50_000;
    private static final long FIRST_SEED_WITH_LOST_FILES = 60_000;

    private ClusterSimulationMain() {}

    public static void main(String[] args) throws Exception {
        String option =
                Stream.of(PROTOCOL, MEMBERSHIP, LOSSES, HEALING, CLONE, LOST_FILES)
                        .filter(List.of(args)::contains)
                        .findFirst()
                        .orElse(CLUSTER);
        Simulation simulation =
                switch (option) {
                    case PROTOCOL -> ReplicationSimulation::tell;
                    case MEMBERSHIP -> MembershipSimulation::run;
                    case HEALING -> ClusterStoreSimulation::tellHealing;
                    case CLONE -> ClusterStoreSimulation::tellClones;
                    case LOST_FILES -> ClusterStoreSimulation::tellLostFiles;
                    case LOSSES -> ClusterStoreSimulation::tellLosses;
                    default -> ClusterSimulationMain::runCluster;
                };
        String[] others =
                Arrays.stream(args).filter(arg -> !arg.equals(option)).toArray(String[]::new);
        SimulationLauncher.run(option, simulation, others);
    }

    /**
     * Gives one in four random seeds to the simulation of the membership, and one in eight each to
     * healing and to lost files.
     */
    private static void runCluster(long seed, SimulationTrace trace) throws IOException {
        if (seed >= FIRST_SEED_WITH_MEMBERSHIP && seed % 4 == 3) {
            MembershipSimulation.run(seed, trace);
        } else if (seed >= FIRST_SEED_WITH_HEALING && seed % 8 == 1) {
            ClusterStoreSimulation.tellHealing(seed, trace);
        } else if (seed >= FIRST_SEED_WITH_LOST_FILES && seed % 8 == 5) {
            ClusterStoreSimulation.tellLostFiles(seed, trace);
        } else {
            ClusterStoreSimulation.tell(seed, trace);
        }
    }
}
