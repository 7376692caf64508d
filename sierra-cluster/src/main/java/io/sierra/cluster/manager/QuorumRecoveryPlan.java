package io.sierra.cluster.manager;

import io.sierra.cluster.partition.ForcedVoters;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.ReplicaLogSummary;
import io.sierra.cluster.status.QuorumRecoveryOutcome;
import io.sierra.cluster.status.QuorumRecoveryOutcome.Action;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides how to recover one partition that has lost its quorum: compares the logs of all surviving
 * nodes, and chooses the log to continue from and the new voters (rule M6).
 *
 * @param forced null unless the partition is to be recovered
 */
record QuorumRecoveryPlan(QuorumRecoveryOutcome outcome, @Nullable ForcedVoters forced) {
    /**
     * One surviving node's state of the partition.
     *
     * @param log null if the log is loading, corrupt or diverged, or its disk has failed
     * @param current whether the node knows that the partition has not moved away from it
     * @param lastJumpEnd the sequence after the last jump in the log, or 0
     * @param seenTerm like the following values, may come from a leader that is now lost
     */
    record Copy(
            int node,
            @Nullable ReplicaLogSummary log,
            long lastJumpEnd,
            boolean current,
            long seenTerm,
            long seenEndSequence,
            long seenConfigurationIndex) {}

    static QuorumRecoveryPlan of(int partitionId, List<Copy> copies, Set<Integer> lostNodes) {
        List<ReplicaLogSummary> logs =
                copies.stream().map(Copy::log).filter(Objects::nonNull).toList();
        if (logs.stream().anyMatch(log -> canBeElected(log, logs))) {
            return new QuorumRecoveryPlan(
                    new QuorumRecoveryOutcome(partitionId, Action.UNCHANGED, "has a quorum"), null);
        }
        for (Copy copy : copies) {
            if (copy.log == null) {
                return blocked(
                        partitionId,
                        "the log on node %d is loading, corrupt or diverged: wait, or follow the steps that `sierradb cluster status` prints"
                                .formatted(copy.node));
            }
        }
        ReplicaLogSummary best = mostComplete(logs);
        for (Member voter : best.voters()) {
            if (!lostNodes.contains(voter.node())
                    && copies.stream().noneMatch(copy -> copy.node == voter.node())) {
                return blocked(partitionId, undeclared(voter.node()));
            }
        }
        // Readers and subscriptions on such a node would skip the events that reuse the sequences.
        List<Copy> ahead =
                copies.stream()
                        .filter(copy ->
                                copy.seenEndSequence > best.endSequence()
                                        || copy.seenConfigurationIndex > best.end().index())
                        .toList();
        if (!ahead.isEmpty()) {
            long seen = ahead.stream().mapToLong(Copy::seenEndSequence).max().orElseThrow();
            return blocked(
                    partitionId,
                    "restart node %s, which has seen log entries that no surviving node has%s"
                            .formatted(
                                    ahead.stream()
                                            .map(copy -> "" + copy.node)
                                            .collect(Collectors.joining(", ")),
                                    seen > best.endSequence()
                                            ? ", including the acknowledged sequences %d to %d"
                                                    .formatted(best.endSequence(), seen - 1)
                                            : ""));
        }
        return continueFrom(best, partitionId, copies);
    }

    static String undeclared(int node) {
        return "node %d is down or rejected: start the node, or list it in --lost if its disk is permanently lost"
                .formatted(node);
    }

    /** Returns true if a quorum of the log's voters survives, with no more complete log (E6). */
    private static boolean canBeElected(ReplicaLogSummary candidate, List<ReplicaLogSummary> logs) {
        List<Member> voters = candidate.voters();
        long votes =
                logs.stream()
                        .filter(log ->
                                voters.contains(log.member())
                                        && log.electionEnd().compareTo(candidate.end()) <= 0)
                        .count();
        return voters.contains(candidate.member())
                && candidate.end().equals(candidate.electionEnd())
                && 2 * votes > voters.size();
    }

    /** Ranks logs as an election does, but never prefers a log that lacks a committed index. */
    private static ReplicaLogSummary mostComplete(List<ReplicaLogSummary> logs) {
        long committed =
                logs.stream().mapToLong(ReplicaLogSummary::commitIndex).max().orElseThrow();
        return logs.stream()
                .filter(log -> log.end().index() >= committed)
                .max(
                        Comparator.comparing(ReplicaLogSummary::end)
                                .thenComparing(log -> log.voters().contains(log.member()))
                                .thenComparingInt(log -> -log.member().node()))
                .orElseThrow();
    }

    private static QuorumRecoveryPlan continueFrom(
            ReplicaLogSummary best, int partitionId, List<Copy> copies) {
        List<Member> voters = new ArrayList<>(List.of(best.member()));
        long term = 0;
        boolean isCurrent = false;
        for (Copy copy : copies) {
            ReplicaLogSummary log = Objects.requireNonNull(copy.log);
            term = Math.max(term, Math.max(copy.seenTerm, log.promised()));
            if (copy.current && best.voters().contains(log.member())) {
                isCurrent = true;
                if (!voters.contains(log.member())) {
                    voters.add(log.member());
                }
            }
        }
        String kept =
                best.endSequence() == 0
                        ? "keeps no events"
                        : "keeps sequences 0 to %d from node %d"
                                .formatted(best.endSequence() - 1, best.member().node());
        String lost =
                isCurrent
                        ? "may lose later events that only the lost disks had"
                        : "NO CURRENT REPLICA IS KNOWN TO SURVIVE, and all later events are lost:"
                                + " restore a backup instead, if you have one";
        return new QuorumRecoveryPlan(
                new QuorumRecoveryOutcome(partitionId, Action.RECOVER, kept + "; " + lost),
                new ForcedVoters(partitionId, best.end(), term, voters));
    }

    private static QuorumRecoveryPlan blocked(int partitionId, String reason) {
        return new QuorumRecoveryPlan(
                new QuorumRecoveryOutcome(partitionId, Action.BLOCKED, reason), null);
    }
}
