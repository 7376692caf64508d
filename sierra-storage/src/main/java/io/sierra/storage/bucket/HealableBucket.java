package io.sierra.storage.bucket;

import io.sierra.storage.archive.BucketArchiver;
import io.sierra.storage.catalogue.Catalogue;
import io.sierra.storage.catchup.SegmentEntryIndex;
import io.sierra.storage.compaction.TombstonedEventLocator;
import io.sierra.storage.compaction.TrimHorizon;
import io.sierra.storage.erase.TombstoneSet;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.IoRunnable;
import io.sierra.storage.log.PartitionLog;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.SegmentCheckpoint;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.write.BucketFiles;
import io.sierra.storage.write.SegmentPreallocator;
import io.sierra.storage.write.SegmentRollPolicy;
import io.sierra.storage.write.SyncedLogPosition;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exposes the files, indexes and partition state of an open bucket to healing (repair from other
 * replicas), cloning and the scrub. Valid until the bucket is reopened. Thread-safe.
 */
public final class HealableBucket {
    /** Starts the names of the files that healing writes to a bucket's directory. */
    public static final String TEMPORARY_PREFIX = "healing-";

    private static final Logger LOG = LoggerFactory.getLogger(HealableBucket.class);

    private final Bucket bucket;
    private final BucketStore store;
    private final RecoveredBucket recovered;

    /** The open segment, and the end of its written frames. */
    public record OpenSegment(int number, long dataEnd) {}

    private HealableBucket(Bucket bucket, BucketStore store) {
        this.bucket = bucket;
        this.store = store;
        this.recovered = bucket.recovered();
    }

    /** Returns null unless the bucket is open. */
    public static @Nullable HealableBucket of(Bucket bucket) {
        return bucket.state() instanceof Bucket.Open(BucketStore store)
                ? new HealableBucket(bucket, store)
                : null;
    }

    /** Deletes the copies of an interrupted healing, which a single server would never resume. */
    static void deleteLeftovers(Device device, int bucketId) throws IOException {
        String directory = SegmentId.bucketDirectory(bucketId);
        for (String name : device.list(directory)) {
            if (name.startsWith(TEMPORARY_PREFIX)) {
                device.delete(directory + "/" + name);
            }
        }
    }

    public BucketStore store() {
        return store;
    }

    public BucketFiles files() {
        return recovered.files();
    }

    public Device device() {
        return files().device();
    }

    /** Returns true if the bucket's directory is missing, so that its segments are only stubs. */
    public boolean isPlaceholder() {
        return device() instanceof MissingBucketPlaceholderDevice;
    }

    public BucketIndex index() {
        return store.index();
    }

    public Catalogue catalogue() {
        return store.catalogue();
    }

    // ---- Partitions

    public List<Integer> partitionIds() {
        return bucket.partitionIds();
    }

    /** See {@link PartitionLog#hasUnknownLogEnd}. */
    public boolean hasUnknownLogEnd(int partitionId) {
        return log(partitionId).hasUnknownLogEnd();
    }

    /** See {@link PartitionLog#failureCount}. */
    public int failureCountOf(int partitionId) {
        return log(partitionId).failureCount();
    }

    /** Takes partitions offline, also for the next startup. */
    public void takeOffline(Collection<Integer> partitionIds, String reason) throws IOException {
        for (int id : partitionIds) {
            log(id).suspend(reason);
            recovered.corruptionRecord().add(id, reason);
        }
        recovered.corruptionRecord().save();
    }

    private PartitionLog log(int partitionId) {
        return Objects.requireNonNull(recovered.logs().get(partitionId));
    }

    // ---- Tombstones

    /** Returns the committed tombstones that compaction has not applied, or has just applied. */
    public TombstoneSet pendingTombstones() {
        return store.compactor().pendingTombstones().committedTombstones();
    }

    public TrimHorizon trimHorizon() {
        return store.compactor().trimHorizon();
    }

    /** Returns one more than the highest number of a partition's compacted tombstones. */
    public long endOfCompactedTombstones(int partitionId) {
        return Math.max(
                store.firstUncompactedTombstone(partitionId),
                store.compactor().pendingTombstones().appliedTombstonesEnd(partitionId));
    }

    /** Returns the number below which compaction has completed all of a partition's tombstones. */
    public long firstUncompactedTombstone(int partitionId) {
        return Math.min(
                endOfCompactedTombstones(partitionId),
                store.compactor().pendingTombstones().firstPendingTombstoneNumber(partitionId));
    }

    /** See {@link TombstonedEventLocator#isLastStreamVersion}. */
    public boolean isLastStreamVersion(LostEntries.Versions version) throws IOException {
        return new TombstonedEventLocator(index(), store::corruptionOf)
                .isLastStreamVersion(version.keyHigh(), version.keyLow(), version.firstVersion());
    }

    // ---- Segments

    public SegmentId segmentId(int number) {
        return files().segmentId(store.bucketId(), number);
    }

    public OpenSegment openSegment() {
        while (true) {
            int segments = store.segmentCount();
            long dataEnd = store.writer().writtenEndOffset();
            if (segments == store.segmentCount()) {
                return new OpenSegment(segments - 1, dataEnd);
            }
        }
    }

    public SyncedLogPosition durableEnd() {
        return store.writer().durableEnd();
    }

    public void setRollPolicy(SegmentRollPolicy policy) {
        store.writer().setRollPolicy(policy);
    }

    /**
     * Describes a corrupt uncommitted entry that keeps the open segment from being sealed, or null.
     */
    public @Nullable String describeCorruptUncommittedEntry() {
        return store.writer().describeCorruptUncommittedEntry();
    }

    /** Throws if this store may not delete the segment's file in cold storage. */
    public void requireSegmentReplaceable(int number) throws IOException {
        store.archiver().beforeCompaction(number);
    }

    /** Returns true if a segment has no file. Throws during an outage of cold storage. */
    public boolean isSegmentMissing(int number) throws IOException {
        return !device().exists(segmentId(number).dataFile())
                || store.archiver().isArchivedFileMissing(number);
    }

    /** Returns a segment's header, or null if the header is corrupt or missing. */
    public @Nullable SegmentHeader headerOf(int number) throws IOException {
        try {
            return isSegmentMissing(number)
                    ? null
                    : SegmentHeader.read(device(), segmentId(number), files().storeId());
        } catch (CorruptSegmentException _) {
            return null;
        }
    }

    /** Returns a segment's checkpoint, or null if the checkpoint is corrupt or missing. */
    public @Nullable List<SegmentCheckpoint.Position> checkpointOf(int number) throws IOException {
        try {
            return isSegmentMissing(number)
                    ? null
                    : SegmentEntryIndex.readCheckpointPositions(files(), store.bucketId(), number);
        } catch (CorruptSegmentException _) {
            return null;
        }
    }

    /** Returns true if this many bytes can be written without the disk's reserve. */
    public boolean hasDiskSpace(long lengthBytes) throws IOException {
        var _ =
                store.diskSpaceGate()
                        .decide(lengthBytes); // starts to free space, if space is short
        return SegmentPreallocator.hasDiskSpace(
                device(), lengthBytes + SegmentPreallocator.STEP_BYTES);
    }

    /** Keeps compaction, compression and cold storage away from a segment during the work. */
    public void withSegmentLock(int number, BooleanSupplier isCancelled, IoRunnable work)
            throws IOException {
        try (BucketArchiver.SegmentLock _ = store.archiver().lockSegment(number, isCancelled)) {
            work.run();
        }
    }

    /** Renames a file over a locked, sealed segment. Call {@link #completeReplacement} next. */
    public void replaceSegment(int number, String path) throws IOException {
        store.archiver().replaceSegmentFile(segmentId(number), path);
    }

    /** Makes a replacement durable, and deletes the outdated copies. Idempotent. */
    public void completeReplacement(int number, BooleanSupplier isCancelled) throws IOException {
        SegmentId segment = segmentId(number);
        store.archiver().onReplaced(segment);
        store.compressor().afterCompaction(segment);
        device().syncDirectory(segment.directory());
        device().syncDirectory(SegmentId.bucketDirectory(store.bucketId()));
        try {
            store.archiver().completeDueMoves(segment, isCancelled);
        } catch (IOException e) {
            // The copy's note remains, so the archiver or the next compaction deletes the copy.
            LOG.warn(
                    "cannot delete the corrupt copy of {} from cold storage yet: {}",
                    segment.dataFile(),
                    e.toString());
        }
    }

    public BucketReopener requestReopening(BucketReopener.Changes changes) {
        BucketReopener reopening = new BucketReopener(bucket, store, changes);
        bucket.request(reopening);
        return reopening;
    }
}
