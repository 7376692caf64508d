package io.sierra.cluster.partition;

/**
 * Identifies a replica by node and disk. A replacement disk is a different member, because it has
 * lost the promises (votes) of the old disk.
 *
 * @param node configured index of the node, 0 to 1023
 * @param incarnation random number generated when the log was created
 */
public record Member(int node, long incarnation) {

    /**
     * @deprecated Use {@link #incarnation}.
     */
    @Deprecated
    public long life() {
        return incarnation;
    }
}
