package io.sierra.server.cli.cluster;

import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.internal.ReplicaProblem;
import io.sierra.server.info.NextRestart;
import io.sierra.server.info.internal.ReplicaProblems;
import io.sierra.storage.internal.HealingStatus.Remedy;
import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;

/**
 * The part of {@code cluster status} that lists corruption and offline replicas with the next step.
 *
 * @param onlineReplicas whether all other replicas respond and have caught up
 */
record CorruptionReport(
        ClusterStatus status, ReplicaProblems problems, NextRestart onlineReplicas) {
    private static final int MAX_LISTED_PARTITIONS = 20;
    private static final String MANUAL = "docs/operate/corruption.md";

    void print(PrintWriter out) {
        for (ReplicaProblem problem : problems.all()) {
            Optional<Remedy> remedy = problem.knownRemedy();
            if (remedy.isPresent()) {
                out.printf(
                        "%nnode %d has corrupt data: %s%n  %s%n  %s%n",
                        problem.node(),
                        partitionsOf(problem),
                        problem.detail(),
                        nextStep(problem.node(), remedy.get()));
            } else {
                out.printf(
                        "%nnode %d cannot replicate: %s%n  the node's log gives the cause, such as"
                                + " a full disk, or corruption on a version before 0.9.0%n",
                        problem.node(), partitionsOf(problem));
            }
        }
    }

    private static String partitionsOf(ReplicaProblem problem) {
        List<Integer> ids = problem.partitions();
        int listed = Math.min(ids.size(), MAX_LISTED_PARTITIONS);
        return switch (ids.size()) {
            case 0 -> "no partition is offline";
            case 1 -> "partition %d is offline".formatted(ids.getFirst());
            default ->
                    "partitions %s%s are offline"
                            .formatted(
                                    StatusReport.indexes(ids.subList(0, listed)),
                                    listed < ids.size()
                                            ? " and %d more".formatted(ids.size() - listed)
                                            : "");
        };
    }

    private String nextStep(int node, Remedy remedy) {
        return switch (remedy) {
            case HEALING -> "the node is healing the data from other replicas. No action is needed";
            case WAITING ->
                    "healing resumes automatically once this obstacle is removed. Keep the node's"
                            + " data directory";
            case REPAIR ->
                    "no replica can supply the data. Keep all data directories, and repair from a"
                            + " backup or accept the loss: see "
                            + MANUAL;
            case REPLACE_DISK ->
                    "healing has stopped, because the disk is probably failing. "
                            + replacement(node, "replace its disk");
            case REPLACE_NODE ->
                    "the node cannot heal this data safely. "
                            + replacement(node, "move its data directory aside");
        };
    }

    private String replacement(int node, String action) {
        boolean isSafe =
                onlineReplicas.answer() == NextRestart.Answer.READY
                        && problems.isRedundant(status, node)
                        && !needsRepair(node);
        return isSafe
                ? "Stop node %d, %s, and start the node with an empty data directory. Keep the old data until the node has caught up"
                        .formatted(node, action)
                : "Do not empty node %d: it may hold the last copy of some events. Bring all other replicas online, and repeat this command. If that is impossible, see %s"
                        .formatted(node, MANUAL);
    }

    private boolean needsRepair(int node) {
        return problems.all().stream()
                .filter(problem -> problem.node() == node)
                .anyMatch(problem -> problem.knownRemedy().equals(Optional.of(Remedy.REPAIR)));
    }
}
