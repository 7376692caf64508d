package io.sierra.tools.cluster;

import io.sierra.cluster.membership.ReplicaFaultReport;
import io.sierra.server.info.ReplicaProblems;
import io.sierra.storage.healing.HealingStatus.Remedy;
import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;

/**
 * The part of {@code cluster status} that lists corruption and offline replicas.
 *
 * @param planned the nodes that the {@link NodeReplacementReport} covers
 */
record CorruptionReport(ReplicaProblems problems, List<Integer> planned) {
    private static final String MANUAL = "docs/operate/corruption.md";

    void print(PrintWriter out) {
        for (ReplicaFaultReport problem : problems.all()) {
            Optional<Remedy> remedy = problem.knownRemedy();
            if (remedy.isPresent()) {
                out.printf(
                        "%nnode %d has corrupt data: %s%n  %s%n  %s%n",
                        problem.node(),
                        partitionsOf(problem),
                        problem.detail(),
                        nextStep(problem, remedy.get()));
            } else {
                out.printf(
                        "%nnode %d cannot replicate: %s%n  the node's log gives the cause, such as"
                                + " a full disk%n",
                        problem.node(), partitionsOf(problem));
            }
        }
    }

    private static String partitionsOf(ReplicaFaultReport problem) {
        List<Integer> ids = problem.partitions();
        return switch (ids.size()) {
            case 0 -> "no partition is offline";
            case 1 -> "partition %d is offline".formatted(ids.getFirst());
            default -> "partitions %s are offline".formatted(StatusReport.abbreviate(ids));
        };
    }

    private String nextStep(ReplicaFaultReport problem, Remedy remedy) {
        return switch (remedy) {
            case HEALING -> "the node is healing the data from other replicas. No action is needed";
            case WAITING ->
                    "healing resumes automatically once this obstacle is removed. Keep the node's"
                            + " data directory";
            case REPAIR ->
                    "no replica can supply the data. Keep all data directories, and repair from a"
                            + " backup or %s: see %s"
                                    .formatted(
                                            planned.contains(problem.node())
                                                    ? "follow the steps below"
                                                    : "accept the loss",
                                            MANUAL);
            case REPLACE_DISK ->
                    "healing has stopped, because the disk is probably failing. Replace the disk"
                            + " when the steps below empty the node";
            case REPLACE_NODE -> "the node cannot heal this data safely. Follow the steps below";
        };
    }
}
