package io.sierra.cluster.partition;

import org.jspecify.annotations.Nullable;

/**
 * Identifies a replica (a member of a partition's replication group) by node and disk. A
 * replacement disk is a different member, because it has lost the votes that the old disk recorded.
 *
 * @param node configured index of the node, 0 to 1023
 * @param incarnation random number generated when the log was created
 */
public record Member(int node, long incarnation) {
    // Written out, because every read compares members, and the generated method is slow until the
    // optimizing compiler has run.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Member member
                && node == member.node
                && incarnation == member.incarnation;
    }

    @Override
    public int hashCode() {
        return 31 * node + Long.hashCode(incarnation);
    }
}
