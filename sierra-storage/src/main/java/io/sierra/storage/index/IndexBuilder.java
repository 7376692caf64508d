package io.sierra.storage.index;

import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.function.Supplier;

/**
 * Turns sorted entries into index files. Nothing of them is held in memory, however many there are.
 */
final class IndexBuilder {
    private static final int CANCEL_CHECK_MASK = 0xFFF;

    private final Device device;
    private final BooleanSupplier cancelled;
    private final Supplier<WritePace> pace;

    /** Writes to a device until {@code cancelled}, which is asked now and then. */
    IndexBuilder(Device device, BooleanSupplier cancelled) {
        this(device, cancelled, () -> WritePace.PROMPT);
    }

    /** Writes at a pace that may change meanwhile. */
    IndexBuilder(Device device, BooleanSupplier cancelled, Supplier<WritePace> pace) {
        this.device = device;
        this.cancelled = cancelled;
        this.pace = pace;
    }

    void writeEvents(IndexFileHeader header, EventCursor cursor) throws IOException {
        try (IndexFileWriter writer = IndexFileWriter.create(device, header, pace)) {
            FilterSection filter = new FilterSection(writer);
            for (long n = 0; cursor.next(); n++) {
                checkCancelled(n);
                long hash = cursor.hash();
                filter.add(hash);
                EventEntry.encode(writer.entries(), hash, cursor.location());
            }
            filter.end();
            writer.commit();
        }
    }

    /** Writes a stream or partition index. */
    void writeSeries(IndexFileHeader header, SeriesCursor cursor) throws IOException {
        try (IndexFileWriter writer = IndexFileWriter.create(device, header, pace)) {
            FilterSection filter = new FilterSection(writer);
            long posting = 0;
            for (long n = 0; cursor.next(); n++) {
                checkCancelled(n);
                filter.add(cursor.keyHigh());
                SeriesEntry.encode(writer.entries(), cursor, posting);
                int postings = cursor.count() - 1; // the entry itself has the last number
                for (int i = 0; i < postings; i++) {
                    checkCancelled(posting++);
                    writer.postings().putInt(cursor.units(i));
                }
            }
            filter.end();
            writer.commit();
        }
    }

    /** Writes one file of an index that is in memory. */
    void write(IndexFileId id, OpenIndex index, long dataLengthBytes) throws IOException {
        int segment = index.segmentNumber();
        if (id.kind() == IndexKind.EVENT) {
            writeEvents(
                    IndexFileHeader.of(id, dataLengthBytes, index.eventCount(), 0),
                    index.events().cursor(segment));
        } else {
            MemorySeriesIndex series = index.series(id.kind());
            writeSeries(
                    IndexFileHeader.of(id, dataLengthBytes, series.count(), series.postingCount()),
                    series.cursor(segment));
        }
    }

    /**
     * Writes one file from those of other tables: a run from whole segments, or a segment from its
     * parts.
     *
     * @param dataLengthBytes 0 for a run
     */
    void write(IndexFileId id, List<IndexFile> inputs, long dataLengthBytes) throws IOException {
        long entries = inputs.stream().mapToLong(file -> file.header().entryCount()).sum();
        long postings = inputs.stream().mapToLong(file -> file.header().postingCount()).sum();
        if (id.kind() == IndexKind.EVENT) {
            var cursors = inputs.stream().map(file -> new EventIndexFile(file).copyingCursor());
            writeEvents(
                    IndexFileHeader.of(id, dataLengthBytes, entries, 0),
                    new MergingEventCursor(cursors.toList()));
        } else if (id.isOfOneSegment()) {
            long joined = CoalescingSeriesCursor.count(merged(inputs));
            writeSeries(
                    IndexFileHeader.of(id, dataLengthBytes, joined, postings + entries - joined),
                    new CoalescingSeriesCursor(merged(inputs)));
        } else {
            writeSeries(IndexFileHeader.of(id, dataLengthBytes, entries, postings), merged(inputs));
        }
    }

    /**
     * Writes one file of a run from those of other tables, of which some are stale.
     *
     * @param renewed files of single segments, which count in the place of what the inputs have
     */
    void writeRun(IndexFileId id, List<IndexFile> inputs, List<IndexFile> renewed)
            throws IOException {
        if (renewed.isEmpty()) {
            write(id, inputs, 0);
            return;
        }
        BitSet stale = new BitSet();
        renewed.forEach(file -> stale.set(file.header().id().firstSegment()));
        IntPredicate isKept = segment -> !stale.get(segment);
        long entries = 0;
        if (id.kind() == IndexKind.EVENT) {
            for (EventCursor all = events(inputs, isKept, renewed); all.next(); )
                checkCancelled(entries++);
            writeEvents(IndexFileHeader.of(id, 0, entries, 0), events(inputs, isKept, renewed));
        } else {
            long postings = 0;
            for (SeriesCursor all = series(inputs, isKept, renewed); all.next(); ) {
                checkCancelled(entries++);
                postings += all.count() - 1;
            }
            writeSeries(
                    IndexFileHeader.of(id, 0, entries, postings), series(inputs, isKept, renewed));
        }
    }

    private static EventCursor events(
            List<IndexFile> inputs, IntPredicate isKept, List<IndexFile> renewed) {
        List<EventCursor> cursors = new ArrayList<>();
        for (IndexFile file : inputs)
            cursors.add(new FilteredEventCursor(new EventIndexFile(file).copyingCursor(), isKept));
        for (IndexFile file : renewed) cursors.add(new EventIndexFile(file).copyingCursor());
        return new MergingEventCursor(cursors);
    }

    private static SeriesCursor series(
            List<IndexFile> inputs, IntPredicate isKept, List<IndexFile> renewed) {
        return new MergingSeriesCursor(List.of(new FilteredSeriesCursor(merged(inputs), isKept), merged(renewed)));
    }

    private static SeriesCursor merged(List<IndexFile> inputs) {
        return new MergingSeriesCursor(
                inputs.stream().map(file -> new SeriesIndexFile(file).copyingCursor()).toList());
    }

    private void checkCancelled(long entry) throws IOException {
        if ((entry & CANCEL_CHECK_MASK) == 0 && cancelled.getAsBoolean()) {
            throw new IOException("writing the index was canceled");
        }
    }

    /** Fills the filter's lines one after the other, as the sorted keys ask for them. */
    private static final class FilterSection {
        private final IndexFileWriter writer;
        private final BloomFilterLine line = new BloomFilterLine();
        private final long lineCount;
        private long number;
        private long entries;
        private long firstEntry;

        FilterSection(IndexFileWriter writer) {
            this.writer = writer;
            this.lineCount = writer.header().filterLineCount();
        }

        void add(long hash) throws IOException {
            writeUpTo(BloomFilterLine.number(hash, lineCount));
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
