package io.sierra.storage.write;

/**
 * Decides up to which index a partition's locally durable log counts as committed. A single node
 * commits every durable entry, whereas a replica needs a quorum.
 */
@FunctionalInterface
public interface CommitRule {
    /** The quorum of a standalone store: every locally durable entry is committed. */
    CommitRule ALONE = (_, durableIndex) -> durableIndex;

    /** Returns the partition's commit index, given the last index that is durable locally. */
    long committedIndex(int partitionId, long durableIndex);
}
