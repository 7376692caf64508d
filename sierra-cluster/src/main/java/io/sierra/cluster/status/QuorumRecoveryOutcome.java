package io.sierra.cluster.status;

/**
 * What an operator's recovery from quorum loss does to one partition: leaves it unchanged, recovers
 * it, or cannot proceed.
 *
 * @param detail what the partition keeps and may lose, or what blocks its recovery
 */
public record QuorumRecoveryOutcome(int partitionId, Action action, String detail) {
    /** The names are part of the reply to {@code ERECOVER}. */
    public enum Action {
        /** The partition has a quorum. */
        UNCHANGED,
        RECOVER,
        /** The operator must act before the partition can be recovered. */
        BLOCKED
    }
}
