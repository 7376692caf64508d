package io.sierra.storage.resources;

import io.sierra.storage.io.Device;
import io.sierra.storage.resources.BulkWritePolicy.Decision;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;

/**
 * Holds back large background writes in an open store, such as log copies and compaction, while
 * disk space is short. Applies the {@link BulkWritePolicy}, and wakes the tasks that can free
 * space. Thread-safe.
 */
public final class DiskSpaceGate {
    /** Background work that frees local disk space. The methods must not block. */
    public interface Reclaimer {
        /** Returns true if space will be freed, or if the newest segments are not examined yet. */
        boolean canFreeSpace();

        /** Starts any such work without the usual delay. Called often while space is short. */
        void wake();

        /** Returns true if more space can be freed once the pending tombstones are applied. */
        default boolean isWaitingForCompaction() {
            return false;
        }

        /** Returns true if this reclaimer should move segments to cold storage, but cannot. */
        default boolean isArchivingBlocked() {
            return false;
        }
    }

    private final Device device;
    private final long segmentSizeBytes;
    private final LongSupplier segments;
    private final ReplicaCopyProgress copies;
    private final List<Reclaimer> reclaimers = new CopyOnWriteArrayList<>();

    /** Creates a gate for a store whose buckets have {@code segments} segments in total. */
    public DiskSpaceGate(
            Device device, long segmentSizeBytes, LongSupplier segments, InstantSource clock) {
        this.device = device;
        this.segmentSizeBytes = segmentSizeBytes;
        this.segments = segments;
        this.copies = new ReplicaCopyProgress(clock);
    }

    public void add(Reclaimer reclaimer) {
        reclaimers.add(reclaimer);
    }

    public void remove(Reclaimer reclaimer) {
        reclaimers.remove(reclaimer);
    }

    /** Returns the number of segments, from which a reclaimer can tell that there are new ones. */
    public long segmentCount() {
        return segments.getAsLong();
    }

    public ReplicaCopyProgress replicaCopyProgress() {
        return copies;
    }

    /** Decides on a bulk write, and wakes the reclaimers if space is short. */
    public Decision decide(long lengthBytes) {
        BulkWritePolicy rule = policy();
        long usableBytes = usableBytes();
        return rule.decide(
                usableBytes, lengthBytes, rule.isLowOnDiskSpace(usableBytes) && reclaim());
    }

    /**
     * Returns true if a replica may store a message of copied entries now, and records the outcome.
     *
     * @param isUrgent see {@link BulkWritePolicy#decideUrgent}
     */
    public boolean tryAdmitReplicaCopy(long entries, long lengthBytes, boolean isUrgent) {
        BulkWritePolicy rule = policy();
        long usableBytes = usableBytes();
        boolean canFreeSpace =
                rule.isLowOnDiskSpace(usableBytes)
                        && (reclaim()
                                || reclaimers.stream().anyMatch(Reclaimer::isWaitingForCompaction));
        // Messages of all sizes pause alike, or the copy would creep on with the sender's probes.
        Decision decision = rule.decide(usableBytes, /* lengthBytes= */ 0, canFreeSpace);
        copies.onDecision(decision);
        boolean isAdmitted =
                (isUrgent ? rule.decideUrgent(usableBytes, canFreeSpace) : decision)
                        == Decision.WRITE;
        if (isAdmitted) {
            copies.onCopied(entries, lengthBytes);
        }
        return isAdmitted;
    }

    /** Returns true if cold storage is configured, but accepts no segments. */
    public boolean isArchivingBlocked() {
        return reclaimers.stream().anyMatch(Reclaimer::isArchivingBlocked);
    }

    /** Returns true if a segment can be rewritten without using the reserve. */
    public boolean canRewriteSegment() {
        return usableBytes() >= policy().bytesToRewriteSegment();
    }

    /** Wakes the reclaimers; returns true if any can free space. */
    private boolean reclaim() {
        boolean canFreeSpace = reclaimers.stream().anyMatch(Reclaimer::canFreeSpace);
        reclaimers.forEach(Reclaimer::wake);
        return canFreeSpace;
    }

    /** See {@link BulkWritePolicy#isLowOnDiskSpace}. */
    public boolean isLowOnDiskSpace() {
        return policy().isLowOnDiskSpace(usableBytes());
    }

    /** See {@link BulkWritePolicy#bytesToArchive}. */
    public long bytesToArchive() {
        return policy().bytesToArchive(usableBytes());
    }

    /** Returns the rule for the current size of the volume, which an operator may enlarge. */
    public BulkWritePolicy policy() {
        try {
            return BulkWritePolicy.of(device, segmentSizeBytes);
        } catch (IOException _) {
            return new BulkWritePolicy(/* totalBytes= */ 0, segmentSizeBytes);
        }
    }

    private long usableBytes() {
        try {
            return device.usableBytes();
        } catch (IOException _) {
            return Long.MAX_VALUE; // a write will report the problem
        }
    }
}
