package io.sierra.storage.index;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.io.ScratchDirectory;
import io.sierra.storage.segment.SequenceJump;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Counts the events of each stream from a bucket's index files, even while a server is running. The
 * files are merged in key order, so memory use does not grow with the number of streams.
 */
public final class StreamEventCountReader implements AutoCloseable {
    private final Device device;
    private final MappingCache mappings;
    private final String bucketDirectory;
    private final int sealedSegments;
    private final List<IndexTable> tables = new ArrayList<>();
    private final List<Integer> withoutIndex = new ArrayList<>();
    private final ScratchDirectory scratch = new ScratchDirectory();
    private final TemporarySegmentIndex open;

    @FunctionalInterface
    public interface Visitor {
        /** Receives a stream's event count, and the segment and version of its last event. */
        void onStream(long keyHigh, long keyLow, long events, int lastSegment, long lastVersion);
    }

    /** Opens the index files of a bucket's first {@code sealedSegments} segments. */
    public StreamEventCountReader(Device device, String bucketDirectory, int sealedSegments)
            throws IOException {
        this.mappings =
                new MappingCache(device, Math.max(1, IndexKind.values().length * sealedSegments));
        this.device = device;
        this.bucketDirectory = bucketDirectory;
        this.sealedSegments = sealedSegments;
        this.open =
                new TemporarySegmentIndex(
                        new IndexCheck(device, bucketDirectory),
                        sealedSegments,
                        scratch,
                        TemporarySegmentIndex.defaultHeapBytes());
        try {
            openSegments();
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Returns a sink for the events of the open segment, which has no index files. */
    public IndexInputSink openSegmentSink() {
        return item -> open.writableIndex().accept(item);
    }

    /** Returns the sealed segments whose index is missing or corrupt, and so are not counted. */
    public List<Integer> unindexedSegments() {
        return List.copyOf(withoutIndex);
    }

    public void forEach(Visitor visitor) throws IOException {
        List<PositionIndexCursor> cursors = new ArrayList<>();
        for (IndexTable table : tables) {
            // A running server may have sealed and merged the open segment in the meantime.
            cursors.add(
                    new FilteredPositionIndexCursor(
                            table.series(IndexKind.STREAM).cursor(),
                            segment -> segment < sealedSegments));
        }
        cursors.add(open.series(IndexKind.STREAM));
        MergingPositionIndexCursor all = new MergingPositionIndexCursor(cursors);
        boolean more = all.next();
        while (more) {
            long keyHigh = all.keyHigh();
            long keyLow = all.keyLow();
            long events = 0;
            long lastVersion;
            int lastSegment;
            do {
                events += all.eventCount();
                lastVersion = all.firstVersionOrSequence() + all.eventCount() - 1;
                lastSegment = all.segmentNumber();
                more = all.next();
            } while (more && all.keyHigh() == keyHigh && all.keyLow() == keyLow);
            if (!SequenceJump.isMarkerKey(keyLow)) {
                visitor.onStream(keyHigh, keyLow, events, lastSegment, lastVersion);
            }
        }
    }

    /** Returns the first segment that may contain a stream version; at most the open segment. */
    public int earliestSegmentOf(long keyHigh, long keyLow, long version) throws IOException {
        int first = withoutIndex.stream().reduce(sealedSegments, Math::min);
        long[] location = {FrameLocation.NONE};
        try {
            for (IndexTable table : tables) {
                table.series(IndexKind.STREAM)
                        .locate(keyHigh, keyLow, version, version + 1, location);
                if (location[0] != FrameLocation.NONE) {
                    first = Math.min(first, FrameLocation.segmentNumber(location[0]));
                }
            }
            return first;
        } catch (CorruptIndexException _) {
            return 0;
        }
    }

    /** Returns the frame offset of a stream version, if the segment's index contains it. */
    public Optional<Long> frameOffset(long keyHigh, long keyLow, int segment, long version)
            throws IOException {
        long[] location = new long[1];
        location[0] = FrameLocation.NONE;
        if (segment == sealedSegments) {
            location[0] = open.locate(keyHigh, keyLow, version);
        } else {
            locate(keyHigh, keyLow, segment, version, location);
        }
        return location[0] == FrameLocation.NONE
                ? Optional.empty()
                : Optional.of(FrameLocation.fileOffset(location[0]));
    }

    private void locate(long keyHigh, long keyLow, int segment, long version, long[] location)
            throws IOException {
        try {
            for (IndexTable table : tables) {
                if (table.segments().contains(segment)) {
                    table.series(IndexKind.STREAM)
                            .locate(keyHigh, keyLow, version, version + 1, location);
                }
            }
        } catch (CorruptIndexException _) {
            // treat a corrupt index as missing
        }
    }

    private void openSegments() throws IOException {
        int segment = 0;
        while (segment < sealedSegments) {
            List<IndexTable> found =
                    IndexTableLocator.openWholeOrParts(device, mappings, bucketDirectory, segment);
            if (found.isEmpty()) {
                withoutIndex.add(segment++); // the index may still be being written
            } else {
                SegmentRange range = found.getFirst().segments();
                dropWithin(range);
                tables.addAll(found);
                segment = range.last() + 1;
            }
        }
    }

    /** Drops the already opened tables that are covered by a run completed in the meantime. */
    private void dropWithin(SegmentRange run) {
        while (!tables.isEmpty() && run.overlaps(tables.getLast().segments())) {
            tables.removeLast().discard();
        }
        withoutIndex.removeIf(run::contains);
    }

    @Override
    public void close() {
        tables.forEach(IndexTable::discard);
        tables.clear();
        mappings.close();
        open.close();
        try {
            scratch.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
