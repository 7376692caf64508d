package io.sierra.cluster.partition;

/**
 * A copy of a partition: a node's disk, as long as it keeps the log that was created on it. A disk
 * that replaces a lost one is another member, because the promises are forgotten.
 *
 * @param node configured index of the node, 0 to 1023
 * @param incarnation of the log: a random number, drawn when it was created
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
