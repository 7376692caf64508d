package io.sierra.storage.bucket;

/** Decides how much of a partition's locally durable log is committed. */
@FunctionalInterface
public interface Quorum {
    /** The quorum of a standalone store: every locally durable entry is committed. */
    Quorum ALONE = (_, durableIndex) -> durableIndex;

    /** Returns the partition's commit index, given the last index that is durable locally. */
    long confirmedIndex(int partitionId, long durableIndex);
}
