package io.sierra.storage.healing;

import java.util.List;
import java.util.stream.Stream;

/**
 * A node's progress in healing, the automatic repair of corrupt segments from other replicas.
 *
 * @param healedSegments the number of corrupt segments that were rewritten since startup
 * @param problems the confirmed corruption that remains
 */
public record HealingStatus(long healedSegments, List<Problem> problems) {
    public static final HealingStatus NONE = new HealingStatus(0, List.of());

    /** What resolves a problem. */
    public enum Remedy {
        /** The node is healing the corruption. */
        HEALING,
        /** The node retries, and needs another replica, disk space or cold storage. */
        WAITING,
        /** Healing has reached its daily limit, so the disk is probably failing. */
        REPLACE_DISK,
        /** Healing cannot be proved safe, so the node needs an empty data directory. */
        REPLACE_NODE,
        /** No replica has the entries, so the node needs a repair. The node still retries. */
        REPAIR
    }

    /**
     * Corruption in one bucket.
     *
     * @param partitionIds the partitions that are offline as a result, possibly none
     * @param detail the corruption or the obstacle to healing, without advice
     */
    public record Problem(int bucketId, List<Integer> partitionIds, Remedy remedy, String detail) {}

    public HealingStatus plus(HealingStatus other) {
        return new HealingStatus(
                healedSegments + other.healedSegments,
                Stream.concat(problems.stream(), other.problems.stream()).toList());
    }
}
