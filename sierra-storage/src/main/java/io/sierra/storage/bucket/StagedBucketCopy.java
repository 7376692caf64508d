package io.sierra.storage.bucket;

import io.sierra.storage.catalogue.Catalogue;
import io.sierra.storage.erase.GoneFramePlanner;
import io.sierra.storage.erase.SegmentEraser;
import io.sierra.storage.erase.TombstoneSet;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.IndexOptions;
import io.sierra.storage.index.IndexStatus;
import io.sierra.storage.index.OfflineIndexFileManager;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.log.PartitionLog;
import io.sierra.storage.read.BucketReader;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.write.BucketFiles;
import io.sierra.storage.write.SegmentPreallocator;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Writes a copy of a bucket's files without the partitions that are being removed, which then
 * replaces the original. The frames of all other partitions keep their offsets. Not thread-safe.
 */
final class StagedBucketCopy implements AutoCloseable {
    /** The copy leaves this fraction of the disk free for appends. */
    private static final int FREE_SPACE_DIVISOR = 50;

    private static final int MAX_MAPPINGS = 64;

    private final int bucketId;
    private final BucketFiles source;
    private final BucketFiles staged;
    private final Set<Integer> removed;
    private final Map<Integer, PartitionLog> logs = new HashMap<>();
    private int copiedSegments;
    private int indexedSegments;
    private @Nullable BucketIndex index;
    private @Nullable Catalogue catalogue;

    StagedBucketCopy(
            BucketDirectorySwap swap,
            BucketFiles source,
            Set<Integer> partitionIds,
            Set<Integer> removed) {
        this.bucketId = swap.bucketId();
        this.source = source;
        this.staged = source.withDevice(swap.stagingDevice(), MAX_MAPPINGS);
        this.removed = removed;
        partitionIds.forEach(id -> logs.put(id, new PartitionLog(id, _ -> {})));
    }

    /** Copies or indexes one segment. Returns false once the copy has reached the given end. */
    boolean copyNext(int openSegment, long openEnd, boolean isUrgent) throws IOException {
        if (copiedSegments <= openSegment) {
            SegmentId segment = source.segmentId(bucketId, copiedSegments);
            boolean isOpen = copiedSegments == openSegment;
            copy(
                    segment,
                    isOpen
                            ? openEnd
                            : SegmentHeader.read(source.device(), segment.next(), source.storeId())
                                    .previousDataEnd(),
                    isOpen,
                    isUrgent);
            copiedSegments++;
        } else if (indexedSegments < openSegment) {
            new OfflineIndexFileManager(
                            staged.device(),
                            staged.mappings(),
                            SegmentId.bucketDirectory(bucketId),
                            replayer())
                    .rebuild(indexedSegments++);
            for (PartitionLog log : logs.values()) {
                if (log.offlineReason() != null) {
                    throw new IOException(log.offlineReason());
                }
            }
        } else {
            return false;
        }
        return true;
    }

    /** Makes {@link #copyNext} continue with the segment that was open, which may have grown. */
    void rewind() {
        copiedSegments = indexedSegments;
    }

    private SealedSegmentReplayer replayer() throws IOException {
        return new SealedSegmentReplayer(
                staged,
                bucketId,
                logs,
                CorruptionRecord.read(staged.device(), bucketId, logs.keySet()),
                /* observer= */ _ -> {});
    }

    private void copy(SegmentId segment, long end, boolean isOpen, boolean isUrgent)
            throws IOException {
        Device from = source.device();
        Device to = staged.device();
        String path = segment.dataFile();
        if (!SegmentPreallocator.hasDiskSpace(from, end + from.totalBytes() / FREE_SPACE_DIVISOR)) {
            throw new IOException("the disk lacks space for a copy of the remaining partitions");
        }
        long now = source.clock().millis() * BucketStore.NANOS_PER_MILLI;
        SegmentEraser eraser =
                new SegmentEraser(segment, _ -> false, _ -> false)
                        .withPartitionsRemoved(removed)
                        .withThrottlingUnless(() -> isUrgent);
        to.createDirectories(segment.directory());
        if (!isOpen) {
            GoneFramePlanner mergedFillers = new GoneFramePlanner(_ -> false, (_, _, _) -> false);
            var _ =
                    eraser.withExpiry(_ -> false, mergedFillers)
                            .needsRewrite(from.openForReading(path), end);
        }
        eraser.rewrite(from.openForReading(path), end, now, /* packs= */ !isOpen, to, path);
        if (isOpen) {
            try (DeviceFile file = to.open(path)) { // a file must not end with an entry
                file.setSize(
                        Math.min(
                                end + FrameEncoder.lengthOfEmptyFrame(),
                                source.segmentSizeBytes()));
                file.sync();
            }
            eraser.verify(to.openForReading(path), end); // the resize could have truncated the log
        }
        to.syncDirectory(segment.directory());
        staged.mappings().invalidate(path);
    }

    /**
     * Starts merging the indexes and building the catalogue. Returns true once both have caught up.
     */
    boolean isCatalogued(IndexOptions options) throws IOException {
        if (index == null || catalogue == null) {
            index =
                    BucketIndex.open(
                            staged.device(),
                            staged.mappings(),
                            SegmentId.bucketDirectory(bucketId),
                            indexedSegments,
                            replayer(),
                            options);
            BucketReader reader =
                    new BucketReader(
                            staged.device(),
                            staged.mappings(),
                            number -> staged.segmentId(bucketId, number),
                            index,
                            new TombstoneSet(),
                            _ -> null,
                            _ -> {});
            catalogue =
                    new Catalogue(
                            staged.device(), staged.storeId(), bucketId, index, reader, Map.of());
        }
        IndexStatus status = index.status();
        String error = status.lastError() == null ? catalogue.lastError() : status.lastError();
        if (error != null) {
            throw new IOException(error);
        }
        return catalogue.coveredSegmentCount() >= indexedSegments && !status.areMergesLate();
    }

    /** Stops the background work and releases the files. The copy can be continued afterwards. */
    @Override
    public void close() {
        try (BucketIndex _ = index;
                Catalogue _ = catalogue) {
            index = null;
            catalogue = null;
        }
        staged.mappings().invalidateAll(SegmentId.bucketDirectory(bucketId));
    }
}
