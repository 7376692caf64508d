package io.sierra.backup;

import java.time.Instant;

/** A reason why a restore has failed, or why its result is incomplete. */
public sealed interface RestoreProblem {
    /** The manifest or a segment of a backup is missing or corrupt. */
    record UnusableBackup(String reason) implements RestoreProblem {}

    /** The deltas end before the requested recovery point. */
    record BrokenChain(String reason, Instant reached) implements RestoreProblem {}

    /** The newest intact backup does not lead to the requested recovery point. */
    record OnlyOlderBackup(String backupId, String finishedAt) implements RestoreProblem {}

    record NeedsSalvage(String backupId) implements RestoreProblem {}

    record NoIntactBackup() implements RestoreProblem {}

    record FutureRecoveryPoint(String reason) implements RestoreProblem {}

    record CorruptSegment(String reason) implements RestoreProblem {}

    record OfflinePartition(int partitionId, String reason) implements RestoreProblem {}

    /** Salvaged segments have gaps, whose loss the operator must accept. */
    record UnacceptedLoss() implements RestoreProblem {}

    record EarlyEnd(int partitionId, long endSequence) implements RestoreProblem {}

    /** The list of the partitions that end early is lost, in the restored or a later backup. */
    record UnknownEarlyEnds(String reason, boolean isInLaterBackup) implements RestoreProblem {}

    /** The option selects an earlier point with more events of a partition that ends early. */
    record LongerEarlierPoint(String option) implements RestoreProblem {}

    /** The target lacks the newest events, and so the newest erasures, of a partition. */
    record LaggingErasures(int partitionId) implements RestoreProblem {}

    record UnreadableTombstones(String reason) implements RestoreProblem {}
}
