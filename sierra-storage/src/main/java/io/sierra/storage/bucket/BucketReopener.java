package io.sierra.storage.bucket;

import io.sierra.storage.catalogue.Catalogue;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.index.OfflineIndexFileManager;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileDescriptorExhaustionBackoff;
import io.sierra.storage.log.PartitionLog;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.write.BucketFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Closes and reopens a bucket after its corrupt segments have been healed from other replicas, and
 * clears its records of corruption in between. Reopening runs recovery, which reloads the
 * tombstones and starts without any cached state.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
public final class BucketReopener {
    private static final int COPY_BYTES = 256 << 10;

    private final Bucket bucket;
    private final Changes changes;

    /** The store that the changes apply to; null once done, to free its caches. */
    private @Nullable BucketStore store;

    /** Why the changes are incomplete, or null. Published through {@link #isDone}. */
    private @Nullable String failure;

    @Published private volatile boolean isDone;

    /**
     * What changes while the bucket is closed.
     *
     * @param healedPartitions the partitions to bring online, with their counts of {@linkplain
     *     PartitionLog#failureCount failures}. If a count has changed, the partition has failed
     *     again, and stays offline
     * @param healedSegments the segments whose selection indexes may lack events
     * @param staleCatalogueFrom the first segment that the catalogue may describe wrongly
     * @param openSegment the healed copy of the open segment, or null
     */
    public record Changes(
            Map<Integer, Integer> healedPartitions,
            List<Integer> healedSegments,
            int staleCatalogueFrom,
            @Nullable HealedCopy openSegment) {}

    /** A file with the frames of the open segment up to {@code dataEnd}. */
    public record HealedCopy(String path, int segmentNumber, long dataEnd) {}

    BucketReopener(Bucket bucket, BucketStore store, Changes changes) {
        this.bucket = bucket;
        this.store = store;
        this.changes = changes;
    }

    /** Any thread. */
    public boolean isDone() {
        return isDone;
    }

    /** Returns why a reopening that {@link #isDone} has to be repeated, or null. Any thread. */
    public @Nullable String failure() {
        return failure;
    }

    /**
     * Tries to reopen the bucket; call between batches until {@link #isDone}. Returns true if the
     * bucket has a new {@link Bucket#store}. A bucket that a failed write has stopped stays stopped
     * (rule D5).
     */
    public boolean tryReopen() {
        BucketStore current = bucket.store();
        try {
            if (!current.equals(store) || bucket.activePartitionRemoval() != null) {
                throw new IOException("partitions are being removed from the bucket");
            }
            requireWritable(current);
            current.write();
            current.sync();
            requireWritable(current);
            return bucket.runWithoutReaders(() -> reopen(current));
        } catch (IOException e) {
            finish(e);
            return false;
        }
    }

    private static void requireWritable(BucketStore current) throws IOException {
        String problem = current.isWaitingForDiskSpace() ? "the disk is full" : current.failure();
        if (problem != null) {
            throw new IOException(problem);
        }
    }

    private boolean reopen(BucketStore current) {
        Exception problem = null;
        try {
            current.close();
            requireWritable(current);
            changeFiles(current);
        } catch (IOException | RuntimeException e) {
            problem = e;
        }
        if (current.failure() == null) {
            recover(current);
        }
        finish(problem);
        return current.failure() == null;
    }

    private void recover(BucketStore closed) {
        FileDescriptorExhaustionBackoff retry = new FileDescriptorExhaustionBackoff();
        while (true) {
            try {
                bucket.reopen(Set.of());
                return;
            } catch (IOException | RuntimeException e) {
                if (!retry.awaitRetry(e)) {
                    closed.fail(e);
                    return;
                }
            }
        }
    }

    private void finish(@Nullable Exception problem) {
        failure = problem == null ? bucket.store().failure() : String.valueOf(problem.getMessage());
        store = null;
        isDone = true;
    }

    private void changeFiles(BucketStore closed) throws IOException {
        BucketFiles files = bucket.recovered().files();
        Device device = files.device();
        device.requireLockHeld();
        Catalogue.deleteFrom(
                device, files.storeId(), bucket.bucketId(), changes.staleCatalogueFrom);
        for (int segment : changes.healedSegments) {
            Catalogue.deleteSelectionIndex(device, bucket.bucketId(), segment);
        }
        if (changes.openSegment != null) {
            replaceOpenSegment(files, closed, changes.openSegment);
        }
        List<Integer> offline = new ArrayList<>();
        for (PartitionLog log : bucket.recovered().logs().values()) {
            String corruption = log.offlineReason();
            if (corruption != null
                    && changes.healedPartitions.getOrDefault(log.partitionId(), -1)
                            != log.failureCount()) {
                offline.add(log.partitionId());
                bucket.corruptionRecord().add(log.partitionId(), corruption);
            }
        }
        bucket.corruptionRecord().retainOnly(offline);
        bucket.corruptionRecord().save();
    }

    /** Completes the copy with the frames that were appended meanwhile, and renames the copy. */
    private void replaceOpenSegment(BucketFiles files, BucketStore closed, HealedCopy copy)
            throws IOException {
        if (closed.segmentCount() - 1 != copy.segmentNumber) {
            throw new IOException("the open segment was sealed meanwhile");
        }
        Device device = files.device();
        SegmentId segment = files.segmentId(bucket.bucketId(), copy.segmentNumber);
        long end = closed.writer().writtenEndOffset();
        try (DeviceFile source = device.openForReading(segment.dataFile());
                DeviceFile target = device.open(copy.path)) {
            ByteBuffer chunk = ByteBuffer.allocate(COPY_BYTES);
            for (long offset = copy.dataEnd; offset < end; offset += COPY_BYTES) {
                source.read(chunk.clear().limit((int) Math.min(COPY_BYTES, end - offset)), offset);
                target.write(chunk.flip(), offset);
            }
            // Recovery would treat a file that ends with an entry as truncated.
            long markerEnd = end + FrameEncoder.lengthOfEmptyFrame();
            target.setSize(Math.max(end, Math.min(markerEnd, files.segmentSizeBytes())));
            target.sync();
        }
        String bucketDirectory = SegmentId.bucketDirectory(bucket.bucketId());
        OfflineIndexFileManager.deletePartIndexes(device, bucketDirectory);
        device.rename(copy.path, segment.dataFile());
        device.syncDirectory(segment.directory());
        device.syncDirectory(bucketDirectory);
    }
}
