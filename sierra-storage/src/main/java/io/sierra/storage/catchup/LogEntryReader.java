package io.sierra.storage.catchup;

import io.sierra.storage.archive.ArchiveFrameFetcher;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.io.FrameLayout;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.log.PartitionLog;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.write.BucketFiles;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads entries by log index for replicas that lag. No index file maps log indexes, so checkpoints
 * identify the segment, and one scan of that segment locates all its entries.
 *
 * <p>A whole scan would block the bucket thread for seconds. Callers therefore check {@link
 * #isLocated} first, which starts a {@link SegmentEntryScan}. Only one scan runs at a time, because
 * concurrent scans could keep evicting each other.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class LogEntryReader implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LogEntryReader.class);

    /** Maximum number of cached segments. Lagging replicas may each need a different one. */
    private static final int MAX_SEGMENTS = 16;

    /** Heap limit of the cache. A segment with a million entries takes 2 to 3 MB. */
    private static final long MAX_HEAP_BYTES = 14 << 20;

    /** Maximum bytes per scan step; large enough for the scan to outpace new appends. */
    private static final long MAX_STEP_BYTES = 4 << 20;

    private final int bucketId;
    private final BucketFiles files;
    private final ArchiveFrameFetcher archive;
    private final ReplicaCatchUpExecutor thread;
    private final long stepBytes;
    private final SegmentLocator locator;
    private final IntFunction<PartitionLog> logs;

    /** Cached segments by number, least recently used first. */
    private final Map<Integer, SegmentEntryIndex> segments =
            new LinkedHashMap<>(MAX_SEGMENTS, 0.75f, /* accessOrder= */ true);

    /** The scan of a local segment, which is not in {@link #segments} meanwhile. */
    private @Nullable SegmentEntryScan scan;

    /** True while no replica waits for {@link #scan}. */
    private boolean isScanningAhead;

    /** The background scan of an archived segment, or null. */
    private @Nullable ArchiveScan fetch;

    /** True once the current outage of cold storage has been logged. */
    private boolean hasWarned;

    private record ArchiveScan(
            int partitionId, long logIndex, CompletableFuture<SegmentEntryIndex> result) {}

    LogEntryReader(
            int bucketId,
            BucketFiles files,
            IntFunction<PartitionLog> logs,
            ArchiveFrameFetcher archive,
            ReplicaCatchUpExecutor thread) {
        this.logs = logs;
        this.bucketId = bucketId;
        this.files = files;
        this.archive = archive;
        this.thread = thread;
        this.locator = new SegmentLocator(bucketId, files, archive::reportUnreadable);
        this.stepBytes =
                FrameLayout.align(
                        Math.min(
                                MAX_STEP_BYTES,
                                files.segmentSizeBytes() / SegmentEntryIndex.MIN_STEPS));
    }

    /** Returns true if {@link #read} needs no long scan. Otherwise starts a scan if none runs. */
    boolean isLocated(int partitionId, long logIndex, int lastSegment, long writtenEnd) {
        try {
            SegmentEntryIndex segment = knownSegmentWith(partitionId, logIndex, lastSegment);
            if (segment == null) {
                if (mayBeArchived(partitionId, logIndex)) {
                    return isFetched(partitionId, logIndex);
                }
                int number =
                        locator.find(
                                partitionId, logIndex, archive.archivedSegmentsEnd(), lastSegment);
                if (!segments.containsKey(number) && !claimScan(number)) {
                    return false;
                }
                segment = segment(number, lastSegment);
            }
            if (segment.isNear(endOf(segment, writtenEnd), stepBytes)) {
                return true;
            }
            if (claimScan(segment.number())) {
                startScan(segment, endOf(segment, writtenEnd));
            }
            return false;
        } catch (StorageUnavailableException _) {
            return false;
        } catch (IOException e) {
            LOG.debug("failed to locate log entry {} of partition {}", logIndex, partitionId, e);
            return true;
        }
    }

    private boolean mayBeArchived(int partitionId, long logIndex) throws IOException {
        int end = archive.archivedSegmentsEnd();
        return end > 0 && locator.isBefore(end, partitionId, logIndex);
    }

    /** Starts or polls the background scan of an archived segment. Returns true once it is done. */
    private boolean isFetched(int partitionId, long logIndex) {
        ArchiveScan last = fetch;
        if (last == null) {
            int end = archive.archivedSegmentsEnd();
            fetch =
                    new ArchiveScan(
                            partitionId,
                            logIndex,
                            archive.submit(() -> readArchived(partitionId, logIndex, end)));
            return false;
        }
        if (!last.result.isDone()) {
            return false;
        }
        fetch = null;
        boolean isForThis = last.partitionId == partitionId && last.logIndex == logIndex;
        if (last.result.isCompletedExceptionally()) {
            if (!(last.result.exceptionNow() instanceof StorageUnavailableException outage)) {
                return isForThis; // read() reports the error
            }
            if (!hasWarned) {
                LOG.warn(
                        "bucket {}: cannot read the entries that a replica needs: {}",
                        bucketId,
                        outage.getMessage());
            }
            hasWarned = true;
            return false;
        }
        hasWarned = false;
        SegmentEntryIndex segment = last.result.resultNow();
        add(segment);
        return isForThis || segment.has(partitionId, logIndex);
    }

    /** Runs on a background thread, so it must not touch the bucket thread's state. */
    private SegmentEntryIndex readArchived(int partitionId, long logIndex, int end)
            throws IOException {
        int number = locator.find(partitionId, logIndex, 0, end - 1);
        SegmentEntryIndex segment = open(number, /* isSealed= */ true);
        try {
            segment.readUpTo(Long.MAX_VALUE);
            return segment;
        } catch (IOException e) {
            segment.close();
            throw e;
        }
    }

    /** Returns true if a scan can start. Cancels another segment's scan that no replica awaits. */
    private boolean claimScan(int number) {
        if (scan != null && isScanningAhead && scan.segmentNumber() != number) {
            scan.cancel();
            scan = null;
        }
        isScanningAhead = false;
        return scan == null;
    }

    private void startScan(SegmentEntryIndex segment, long end) {
        segments.remove(segment.number());
        scan = new SegmentEntryScan(segment, end, stepBytes, thread);
        scan.start();
    }

    /** Starts to scan the next segment, if it is local and sealed, while this segment is sent. */
    void scanAfter(SegmentEntryIndex segment, int lastSegment) {
        int next = segment.number() + 1;
        if (segment.isSuccessorChecked || scan != null || next >= lastSegment) {
            return;
        }
        segment.isSuccessorChecked = true;
        try {
            boolean fitsInCache = segment.heapBytes() < MAX_HEAP_BYTES / 4;
            if (fitsInCache
                    && next >= archive.archivedSegmentsEnd()
                    && !segments.containsKey(next)) {
                startScan(segment(next, lastSegment), Long.MAX_VALUE);
                isScanningAhead = true;
            }
        } catch (IOException e) {
            LOG.debug("failed to open segment {} ahead of its readers", next, e);
        }
    }

    boolean isScanning() {
        return scan != null;
    }

    /** Takes over the index of a finished scan; returns false if no scan has finished. */
    boolean collectScan(int lastSegment) {
        if (scan == null || !scan.isDone()) {
            return false;
        }
        SegmentEntryIndex segment = scan.result();
        scan = null;
        if (isCurrent(segment, lastSegment)) {
            add(segment);
        } else {
            segment.closeQuietly();
        }
        return true;
    }

    /** Returns the index of an entry's segment. Quick if {@link #isLocated} is true. */
    SegmentEntryIndex segmentWith(int partitionId, long logIndex, int lastSegment, long writtenEnd)
            throws IOException {
        SegmentEntryIndex segment = knownSegmentWith(partitionId, logIndex, lastSegment);
        if (segment == null) {
            segment = findSegmentWith(partitionId, logIndex, lastSegment);
        }
        readUpTo(segment, endOf(segment, writtenEnd));
        return segment;
    }

    private static long endOf(SegmentEntryIndex segment, long writtenEnd) {
        return segment.isSealed() ? Long.MAX_VALUE : writtenEnd;
    }

    /** Scans up to {@code end}, evicting old segments to stay within {@link #MAX_HEAP_BYTES}. */
    private void readUpTo(SegmentEntryIndex segment, long end) throws IOException {
        segments.put(segment.number(), segment); // marks it as most recently used
        segment.readUpTo(end);
        if (segment.corruptOffset() >= 0) {
            archive.reportUnreadable(FrameLocation.pack(segment.number(), segment.corruptOffset()));
            if (!segment.isSealed()) {
                segment.compareWith(logs);
            }
        }
        evictOldest();
    }

    private void evictOldest() {
        while (segments.size() > MAX_SEGMENTS
                || (segments.size() > 1 && heapBytes() > MAX_HEAP_BYTES)) {
            evict(segments.values().iterator().next());
        }
    }

    private long heapBytes() {
        return segments.values().stream().mapToLong(SegmentEntryIndex::heapBytes).sum();
    }

    /**
     * Reads entries from an index on, up to the end of their segment.
     *
     * @param lastSegment number of the open segment
     * @param writtenEnd end of the frames in the open segment
     * @throws StorageUnavailableException if cold storage has become unavailable since {@link
     *     #isLocated}
     */
    List<EncodedEntry> read(
            int partitionId, long logIndex, int maxBytes, int lastSegment, long writtenEnd)
            throws IOException {
        SegmentEntryIndex segment = knownSegmentWith(partitionId, logIndex, lastSegment);
        if (segment == null) {
            segment = findSegmentWith(partitionId, logIndex, lastSegment);
            return read(segment, partitionId, logIndex, maxBytes, writtenEnd);
        }
        try {
            return read(segment, partitionId, logIndex, maxBytes, writtenEnd);
        } catch (IOException e) {
            if (!archive.isArchived(segment.number())) {
                throw e;
            }
            // Handles stay stale after a remount. A new scan distinguishes that from corruption.
            evict(segment);
            throw new StorageUnavailableException(String.valueOf(e.getMessage()));
        }
    }

    private List<EncodedEntry> read(
            SegmentEntryIndex segment,
            int partitionId,
            long logIndex,
            int maxBytes,
            long writtenEnd)
            throws IOException {
        readUpTo(segment, endOf(segment, writtenEnd));
        List<EncodedEntry> entries = new ArrayList<>();
        long bytes = 0;
        long index = logIndex;
        while (segment.has(partitionId, index)) {
            EncodedEntry entry;
            try {
                entry = segment.entry(partitionId, index);
            } catch (CorruptSegmentException e) {
                archive.reportUnreadable(FrameLocation.pack(segment.number(), 0));
                throw e;
            }
            bytes += entry.lengthBytes();
            if (!entries.isEmpty() && bytes > maxBytes) {
                break;
            }
            entries.add(entry);
            index = entry.lastLogIndex() + 1;
        }
        return entries;
    }

    private @Nullable SegmentEntryIndex knownSegmentWith(
            int partitionId, long logIndex, int lastSegment) throws IOException {
        for (SegmentEntryIndex segment : segments.values()) {
            if (isCurrent(segment, lastSegment) && segment.has(partitionId, logIndex)) {
                return segment(segment.number(), lastSegment);
            }
        }
        return null;
    }

    private SegmentEntryIndex findSegmentWith(int partitionId, long logIndex, int lastSegment)
            throws IOException {
        int first = mayBeArchived(partitionId, logIndex) ? 0 : archive.archivedSegmentsEnd();
        return segment(locator.find(partitionId, logIndex, first, lastSegment), lastSegment);
    }

    /** Returns the entry's segment, or a lower bound if that would need cold storage. */
    int segmentOf(int partitionId, long logIndex, int lastSegment) {
        try {
            return mayBeArchived(partitionId, logIndex)
                    ? locator.estimate(partitionId, logIndex)
                    : locator.find(
                            partitionId, logIndex, archive.archivedSegmentsEnd(), lastSegment);
        } catch (IOException _) {
            return lastSegment; // read() reports the error
        }
    }

    /** Returns true if the cached index is valid; false if its segment was sealed later. */
    private static boolean isCurrent(SegmentEntryIndex segment, int lastSegment) {
        return segment.isSealed() == segment.number() < lastSegment;
    }

    private SegmentEntryIndex segment(int number, int lastSegment) throws IOException {
        SegmentEntryIndex known = segments.get(number);
        if (known != null && isCurrent(known, lastSegment)) {
            return known;
        }

        SegmentEntryIndex opened = open(number, /* isSealed= */ number < lastSegment);
        add(opened);
        return opened;
    }

    private SegmentEntryIndex open(int number, boolean isSealed) throws IOException {
        try {
            return new SegmentEntryIndex(files, bucketId, number, isSealed);
        } catch (IOException e) {
            archive.reportUnreadable(FrameLocation.pack(number, 0));
            throw e;
        }
    }

    private void add(SegmentEntryIndex segment) {
        SegmentEntryIndex known = segments.get(segment.number());
        if (known != null) {
            evict(known); // the segment may have been sealed after its scan
        }
        segments.put(segment.number(), segment);
        evictOldest();
    }

    void evictArchived() {
        for (SegmentEntryIndex segment : List.copyOf(segments.values())) {
            if (archive.isArchived(segment.number())) {
                evict(segment);
            }
        }
    }

    private void evict(SegmentEntryIndex segment) {
        segments.remove(segment.number());
        segment.closeQuietly();
    }

    @Override
    public void close() throws IOException {
        if (scan != null) {
            scan.cancel();
            scan = null;
        }
        if (fetch != null) {
            var _ = fetch.result.thenAccept(SegmentEntryIndex::closeQuietly);
            fetch = null;
        }
        for (SegmentEntryIndex segment : segments.values()) {
            segment.close();
        }
        segments.clear();
    }
}
