package io.sierra.cluster.internal;

/**
 * The effect of a recovery on one partition.
 *
 * @param detail what the partition keeps and may lose, or what blocks its recovery
 */
public record RecoveryOutcome(int partitionId, Action action, String detail) {
    /** The names are part of the reply to {@code ERECOVER}. */
    public enum Action {
        /** The partition has a quorum. */
        UNCHANGED,
        RECOVER,
        /** The operator must act before the partition can be recovered. */
        BLOCKED
    }
}
