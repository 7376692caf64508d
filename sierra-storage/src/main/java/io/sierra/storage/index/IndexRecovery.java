package io.sierra.storage.index;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.segment.RecoveryBookmark;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens a bucket's indexes in two phases. {@link #begin} quickly opens the existing indexes, and
 * {@link #finish} rebuilds missing or corrupt indexes by scanning their segments.
 *
 * <p>No lookup is possible before both phases end, because only a scan shows whether an unindexed
 * segment has lost entries. Not thread-safe.
 */
public final class IndexRecovery implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(IndexRecovery.class);

    private final BucketIndex index;
    private final IndexTableRecovery tables;
    private final SegmentEventSource frames;
    private final int openSegment;

    /** Tables of the open segment that were written during this startup and lack a bookmark. */
    private final List<IndexTable> unmarked = new ArrayList<>();

    private boolean canFlush = true;
    private boolean finished;

    private IndexRecovery(
            BucketIndex index,
            IndexTableRecovery tables,
            SegmentEventSource frames,
            int openSegment) {
        this.openSegment = openSegment;
        this.index = index;
        this.tables = tables;
        this.frames = frames;
    }

    /**
     * Opens the existing indexes, which is the first phase of recovery.
     *
     * @param sealedSegments the number of sealed segments, whose data is complete
     * @param frames source from which missing or corrupt indexes are rebuilt
     * @throws IOException if a file cannot be read, which does not imply corruption
     */
    public static IndexRecovery begin(
            Device device,
            MappingCache mappings,
            String bucketDirectory,
            int sealedSegments,
            SegmentEventSource frames,
            IndexOptions options)
            throws IOException {
        BucketIndex index = new BucketIndex(device, mappings, bucketDirectory, frames, options);
        IndexTableRecovery tables = IndexTableRecovery.begin(index.store(), sealedSegments);
        return new IndexRecovery(index, tables, frames, sealedSegments);
    }

    /** Creates an empty index for the remainder of the open segment, after its flushed parts. */
    public OpenIndex createOpenSegmentIndex() {
        return new OpenIndex(openSegment, tables.openPart());
    }

    /**
     * Flushes the open segment's index during a scan, to bound heap use. This is needed if the part
     * tables were lost, or the segment comes from an older release or a backup.
     *
     * @param bookmark supplies the position of the first frame not yet scanned
     * @return the index for subsequent events; {@code open} itself if the write fails
     */
    public OpenIndex splitAtBookmark(OpenIndex open, Supplier<RecoveryBookmark> bookmark) {
        if (!canFlush) return open;
        try {
            IndexTable table = index.store().writeUnmarked(open, bookmark.get());
            tables.addOpenPart(table);
            unmarked.add(table);
            return createOpenSegmentIndex();
        } catch (IOException e) {
            log.warn(
                    "cannot write the index of segment {}; keeping it in memory: {}",
                    openSegment,
                    e.toString());
            canFlush = false;
            return open;
        }
    }

    /** Deletes the bookmarks beyond the flushed parts, so that no startup resumes from them. */
    public void deleteUnflushedBookmarks() throws IOException {
        index.store().deleteBookmarksFrom(openSegment, tables.openPart());
    }

    /** Writes the pending bookmarks. Call once all frames of the open segment are durable. */
    public void writePendingBookmarks() {
        try {
            for (IndexTable table : unmarked) index.store().mark(table);
        } catch (IOException e) {
            log.warn(
                    "cannot mark the index of segment {} as complete; the next startup will scan"
                            + " the segment again: {}",
                    openSegment,
                    e.toString());
        }
        unmarked.clear();
    }

    /** Estimates the number of bytes that {@link #finish} reads; 0 if it has nothing to rebuild. */
    public long plannedBytes() throws IOException {
        long bytes = 0;
        for (IndexTableRecovery.UnindexedPart unindexed : toRead()) {
            // Count at least one byte, because an empty segment also needs an index.
            bytes += Math.max(1, endOf(unindexed) - unindexed.part().startOffset());
        }
        return bytes;
    }

    private long endOf(IndexTableRecovery.UnindexedPart unindexed) throws IOException {
        SegmentPart part = unindexed.part();
        RecoveryBookmark to = part.to();
        if (to != null) return to.fileOffset();
        int segment = unindexed.segment();
        return part.isWhole()
                ? frames.estimateReplayBytes(segment)
                : frames.dataLengthBytes(segment);
    }

    public List<Integer> segmentsToRead() {
        return toRead().stream().map(IndexTableRecovery.UnindexedPart::segment).distinct().toList();
    }

    private List<IndexTableRecovery.UnindexedPart> toRead() {
        return Stream.of(tables.missing(), tables.deferred()).flatMap(List::stream).toList();
    }

    /**
     * Rebuilds the missing indexes. After a failure, another call resumes the work; after success,
     * it returns the same index.
     *
     * @param newest index of the open segment, if it has been built already
     * @param readBytes receives progress in bytes; negative if bytes must be read again
     * @throws IOException if reading a segment or writing an index fails, or on cancellation
     */
    public BucketIndex finish(@Nullable OpenIndex newest, LongConsumer readBytes)
            throws IOException {
        if (finished) {
            return index;
        }
        boolean more = true;
        while (more) {
            more = tables.rebuildNext(readBytes);
        }
        List<OpenIndex> inMemory = buildDeferredIndexes(new ReadProgressCounter(readBytes));
        if (newest != null) {
            inMemory.add(newest);
        }
        index.start(tables.takeTables(), inMemory);
        finished = true;
        return index;
    }

    private List<OpenIndex> buildDeferredIndexes(ReadProgressCounter read) throws IOException {
        List<OpenIndex> inMemory = new ArrayList<>();
        boolean succeeded = false;
        try {
            for (IndexTableRecovery.UnindexedPart next : tables.deferred()) {
                OpenIndex waiting = new OpenIndex(next.segment(), next.part());
                waiting.seal(index.store().replay(next.segment(), next.part(), waiting, read));
                inMemory.add(waiting);
            }
            succeeded = true;
            return inMemory;
        } finally {
            if (!succeeded) {
                read.retract();
            }
        }
    }

    /** Cancels {@link #finish}, whether or not it has started. Thread-safe. */
    public void cancel() {
        index.stopWriting();
    }

    /** Releases the files. Must not be called once the index is in use. */
    @Override
    public void close() {
        tables.discard();
        index.close();
    }
}
