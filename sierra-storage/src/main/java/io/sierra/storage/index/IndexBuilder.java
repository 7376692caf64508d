package io.sierra.storage.index;

import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.function.Supplier;

/** Streams sorted entries into index files, using constant memory. */
final class IndexBuilder {
    private static final int CANCEL_CHECK_MASK = 0xFFF;

    private final Device device;
    private final BooleanSupplier cancelled;
    private final Supplier<WritePace> pace;
    private final boolean recordsIdTimes;

    /** Creates an unthrottled builder that polls {@code cancelled} periodically. */
    IndexBuilder(Device device, BooleanSupplier cancelled) {
        this(device, cancelled, () -> WritePace.PROMPT);
    }

    IndexBuilder(Device device, BooleanSupplier cancelled, Supplier<WritePace> pace) {
        this(device, cancelled, pace, /* recordsIdTimes= */ true);
    }

    private IndexBuilder(
            Device device,
            BooleanSupplier cancelled,
            Supplier<WritePace> pace,
            boolean recordsIdTimes) {
        this.device = device;
        this.cancelled = cancelled;
        this.pace = pace;
        this.recordsIdTimes = recordsIdTimes;
    }

    /** Returns a builder whose files equal those of the releases before 0.9.0. */
    IndexBuilder withoutIdTimes() {
        return new IndexBuilder(device, cancelled, pace, /* recordsIdTimes= */ false);
    }

    private IndexFileHeader eventHeader(
            IndexFileId id, long dataLengthBytes, long entries, long newestIdTime) {
        return IndexFileHeader.of(id, dataLengthBytes, entries, /* postingCount= */ 0)
                .withNewestIdTime(recordsIdTimes ? newestIdTime : EventIdTimestamp.UNKNOWN);
    }

    private static long newestIdTimeOf(List<IndexFile> files) {
        return files.stream()
                .mapToLong(file -> file.header().newestIdTime())
                .reduce(EventIdTimestamp.NONE, EventIdTimestamp::merge);
    }

    void writeEvents(IndexFileHeader header, EventIdIndexCursor cursor) throws IOException {
        try (IndexFileWriter writer = IndexFileWriter.create(device, header, pace)) {
            FilterSection filter = new FilterSection(writer);
            for (long n = 0; cursor.next(); n++) {
                checkCancelled(n);
                long hash = cursor.hash();
                filter.add(hash);
                EventIdIndexEntryLayout.encode(writer.entries(), hash, cursor.location());
            }
            filter.end();
            writer.commit();
        }
    }

    void writeSeries(IndexFileHeader header, PositionIndexCursor cursor) throws IOException {
        try (IndexFileWriter writer = IndexFileWriter.create(device, header, pace)) {
            FilterSection filter = new FilterSection(writer);
            long posting = 0;
            for (long n = 0; cursor.next(); n++) {
                checkCancelled(n);
                filter.add(cursor.keyHigh());
                PositionIndexEntryLayout.encode(writer.entries(), cursor, posting);
                int postings = cursor.eventCount() - 1; // the last location is stored in the entry
                for (int i = 0; i < postings; i++) {
                    checkCancelled(posting++);
                    writer.postings().putInt(cursor.frameOffsetUnits(i));
                }
            }
            filter.end();
            writer.commit();
        }
    }

    /** Writes one file of an in-memory index. */
    void write(IndexFileId id, OpenIndex index, long dataLengthBytes) throws IOException {
        int segment = index.segmentNumber();
        if (id.kind() == IndexKind.EVENT) {
            writeEvents(
                    eventHeader(id, dataLengthBytes, index.eventCount(), index.newestIdTime()),
                    index.events().cursor(segment));
        } else {
            MemoryPositionIndex series = index.series(id.kind());
            writeSeries(
                    IndexFileHeader.of(id, dataLengthBytes, series.count(), series.postingCount()),
                    series.cursor(segment));
        }
    }

    /** Merges files into a run ({@code dataLengthBytes} 0), or joins parts into a segment index. */
    void write(IndexFileId id, List<IndexFile> inputs, long dataLengthBytes) throws IOException {
        long entries = inputs.stream().mapToLong(file -> file.header().entryCount()).sum();
        long postings = inputs.stream().mapToLong(file -> file.header().postingCount()).sum();
        if (id.kind() == IndexKind.EVENT) {
            var cursors = inputs.stream().map(file -> new EventIdIndexFile(file).copyingCursor());
            writeEvents(
                    eventHeader(id, dataLengthBytes, entries, newestIdTimeOf(inputs)),
                    new MergingEventIdIndexCursor(cursors.toList()));
        } else if (id.isSingleSegment()) {
            long joined = CoalescingPositionIndexCursor.count(merged(inputs));
            writeSeries(
                    IndexFileHeader.of(id, dataLengthBytes, joined, postings + entries - joined),
                    new CoalescingPositionIndexCursor(merged(inputs)));
        } else {
            writeSeries(IndexFileHeader.of(id, dataLengthBytes, entries, postings), merged(inputs));
        }
    }

    /** Merges files into a run; {@code reindexed} files override their segments' stale entries. */
    void writeRun(IndexFileId id, List<IndexFile> inputs, List<IndexFile> reindexed)
            throws IOException {
        if (reindexed.isEmpty()) {
            write(id, inputs, 0);
            return;
        }
        BitSet stale = new BitSet();
        reindexed.forEach(file -> stale.set(file.header().id().firstSegment()));
        IntPredicate isKept = segment -> !stale.get(segment);
        long entries = 0;
        if (id.kind() == IndexKind.EVENT) {
            for (EventIdIndexCursor all = events(inputs, isKept, reindexed); all.next(); )
                checkCancelled(entries++);
            long newest = EventIdTimestamp.merge(newestIdTimeOf(inputs), newestIdTimeOf(reindexed));
            writeEvents(eventHeader(id, 0, entries, newest), events(inputs, isKept, reindexed));
        } else {
            long postings = 0;
            for (PositionIndexCursor all = series(inputs, isKept, reindexed); all.next(); ) {
                checkCancelled(entries++);
                postings += all.eventCount() - 1;
            }
            writeSeries(
                    IndexFileHeader.of(id, 0, entries, postings),
                    series(inputs, isKept, reindexed));
        }
    }

    private static EventIdIndexCursor events(
            List<IndexFile> inputs, IntPredicate isKept, List<IndexFile> reindexed) {
        List<EventIdIndexCursor> cursors = new ArrayList<>();
        for (IndexFile file : inputs)
            cursors.add(
                    new FilteredEventIdIndexCursor(
                            new EventIdIndexFile(file).copyingCursor(), isKept));
        for (IndexFile file : reindexed) cursors.add(new EventIdIndexFile(file).copyingCursor());
        return new MergingEventIdIndexCursor(cursors);
    }

    private static PositionIndexCursor series(
            List<IndexFile> inputs, IntPredicate isKept, List<IndexFile> reindexed) {
        return new MergingPositionIndexCursor(
                List.of(
                        new FilteredPositionIndexCursor(merged(inputs), isKept),
                        merged(reindexed)));
    }

    private static PositionIndexCursor merged(List<IndexFile> inputs) {
        return new MergingPositionIndexCursor(
                inputs.stream().map(file -> new PositionIndexFile(file).copyingCursor()).toList());
    }

    private void checkCancelled(long entry) throws IOException {
        if ((entry & CANCEL_CHECK_MASK) == 0 && cancelled.getAsBoolean()) {
            throw new IOException("writing the index was canceled");
        }
    }

    /** Writes the Bloom filter line by line, as keys arrive in sorted order. */
    private static final class FilterSection {
        private final IndexFileWriter writer;
        private final BloomFilterCacheLine line = new BloomFilterCacheLine();
        private final long lineCount;
        private long number;
        private long entries;
        private long firstEntry;

        FilterSection(IndexFileWriter writer) {
            this.writer = writer;
            this.lineCount = writer.header().filterLineCount();
        }

        void add(long hash) throws IOException {
            writeUpTo(BloomFilterCacheLine.number(hash, lineCount));
            line.add(hash);
            entries++;
        }

        void end() throws IOException {
            writeUpTo(lineCount);
        }

        private void writeUpTo(long next) throws IOException {
            for (; number < next; number++) {
                line.drainTo(writer.filter(), firstEntry);
                firstEntry = entries;
            }
        }
    }
}
