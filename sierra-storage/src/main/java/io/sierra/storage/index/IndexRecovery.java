package io.sierra.storage.index;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.segment.Bookmark;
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
 * Opens the indexes of a bucket in two steps. The first opens existing ones, which is quick; the
 * second rebuilds missing or bad ones, which takes as long as reading those segments.
 *
 * <p>Nothing can be looked up before both are done: a segment whose index is missing may have lost
 * entries, and only reading it tells. For one thread at a time.
 */
public final class IndexRecovery implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(IndexRecovery.class);

    private final BucketIndex index;
    private final IndexTableRecovery tables;
    private final SegmentEvents frames;
    private final int openSegment;

    /** Tables of the open segment that this start has written, and that have no bookmark yet. */
    private final List<IndexTable> unmarked = new ArrayList<>();

    private boolean canCut = true;
    private boolean finished;

    private IndexRecovery(
            BucketIndex index, IndexTableRecovery tables, SegmentEvents frames, int openSegment) {
        this.openSegment = openSegment;
        this.index = index;
        this.tables = tables;
        this.frames = frames;
    }

    /**
     * Takes the first step.
     *
     * @param bucketDirectory on the device, holds {@code segments/} and {@code runs/}
     * @param sealedSegments segments 0 to this, exclusive, have been sealed: their data is complete
     * @param frames source for indexes that are missing or bad
     * @throws IOException if a file cannot be read, which does not prove it bad
     */
    public static IndexRecovery begin(
            Device device,
            MappingCache mappings,
            String bucketDirectory,
            int sealedSegments,
            SegmentEvents frames,
            IndexOptions options)
            throws IOException {
        BucketIndex index = new BucketIndex(device, mappings, bucketDirectory, frames, options);
        IndexTableRecovery tables = IndexTableRecovery.begin(index.store(), sealedSegments);
        return new IndexRecovery(index, tables, frames, sealedSegments);
    }

    /** An empty index for the rest of the open segment after the parts that have tables. */
    public OpenIndex beginOpenPart() {
        return new OpenIndex(openSegment, tables.openPart());
    }

    /**
     * Writes the index of the open segment so far, which is too much for the heap: its tables were
     * lost, or it is of an older release or a backup.
     *
     * @param bookmark from which on the frames are yet to be read
     * @return the index that takes further events: the same one if the disk refuses
     */
    public OpenIndex cut(OpenIndex open, Supplier<Bookmark> bookmark) {
        if (!canCut) return open;
        try {
            IndexTable table = index.store().writeUnmarked(open, bookmark.get());
            tables.addOpenPart(table);
            unmarked.add(table);
            return beginOpenPart();
        } catch (IOException e) {
            log.warn(
                    "cannot write the index of segment {}; keeping it in memory: {}",
                    openSegment,
                    e.toString());
            canCut = false;
            return open;
        }
    }

    /** Deletes the bookmarks after the parts that have tables, so that no start goes on there. */
    public void forgetLaterParts() throws IOException {
        index.store().forgetPartsFrom(openSegment, tables.openPart());
    }

    /** Notes that all frames of the open segment are durable, so that they may have bookmarks. */
    public void onDurable() {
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

    /** Approximate number of bytes that the second step reads; 0 if there is nothing to do. */
    public long plannedBytes() throws IOException {
        long bytes = 0;
        for (IndexTableRecovery.Unindexed unindexed : toRead()) {
            // A segment without anything to read is work, too.
            bytes += Math.max(1, endOf(unindexed) - unindexed.part().startOffset());
        }
        return bytes;
    }

    private long endOf(IndexTableRecovery.Unindexed unindexed) throws IOException {
        Part part = unindexed.part();
        Bookmark to = part.to();
        if (to != null) return to.fileOffset();
        int segment = unindexed.segment();
        return part.isWhole() ? frames.replayBytes(segment) : frames.dataLengthBytes(segment);
    }

    /** Segments that the second step has to read. */
    public List<Integer> segmentsToRead() {
        return toRead().stream().map(IndexTableRecovery.Unindexed::segment).distinct().toList();
    }

    private List<IndexTableRecovery.Unindexed> toRead() {
        return Stream.of(tables.missing(), tables.waiting()).flatMap(List::stream).toList();
    }

    /**
     * Takes the second step. After a failure another call continues it; after a success it returns
     * the same index again.
     *
     * @param newest index of the segment that is not sealed, if it has been made already
     * @param readBytes takes the number of bytes read since its last call; less than 0 if so many
     *     have to be read again
     * @throws IOException if a segment cannot be read or an index not be written, or if it was
     *     cancelled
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
        List<OpenIndex> inMemory = readWaiting(new ReadProgressCounter(readBytes));
        if (newest != null) {
            inMemory.add(newest);
        }
        index.start(tables.handOver(), inMemory);
        finished = true;
        return index;
    }

    private List<OpenIndex> readWaiting(ReadProgressCounter read) throws IOException {
        List<OpenIndex> inMemory = new ArrayList<>();
        boolean areMade = false;
        try {
            for (IndexTableRecovery.Unindexed next : tables.waiting()) {
                OpenIndex waiting = new OpenIndex(next.segment(), next.part());
                waiting.seal(index.store().replay(next.segment(), next.part(), waiting, read));
                inMemory.add(waiting);
            }
            areMade = true;
            return inMemory;
        } finally {
            if (!areMade) {
                read.takeBack();
            }
        }
    }

    /** Cancels the second step, whether or not it has begun. Any thread. */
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
