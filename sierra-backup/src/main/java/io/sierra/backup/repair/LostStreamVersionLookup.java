package io.sierra.backup.repair;

import io.sierra.storage.index.IndexCheck;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.LostEntries.Versions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Recovers the stream versions of the events in corrupt frames from intact index files. */
final class LostStreamVersionLookup {
    private static final Comparator<Versions> BY_STREAM =
            Comparator.comparingLong(Versions::keyHigh)
                    .thenComparingLong(Versions::keyLow)
                    .thenComparingLong(Versions::firstVersion);

    /** The corrupt frames, by partition and by the sequence of their first event. */
    private final Map<Integer, NavigableMap<Long, IndexedFrame>> frames = new HashMap<>();

    private record IndexedFrame(
            int partitionId,
            long firstSequence,
            int segment,
            long fileOffset,
            List<Versions> versions) {}

    /** Reads the index entries that point into a segment's corrupt ranges. */
    void read(IndexCheck indexes, UnrecoverableSegmentRange.Segment corrupted) throws IOException {
        int segment = corrupted.file.id().segmentNumber();
        NavigableMap<Long, ByteRange> holes = new TreeMap<>();
        corrupted.holes.forEach(hole -> holes.put(hole.range.start(), hole.range));
        Map<Long, IndexedFrame> found = new HashMap<>();
        indexes.visitSegmentEntries(
                segment,
                (_, partitionId, sequence, offset) -> {
                    Map.Entry<Long, ByteRange> hole = holes.floorEntry(offset);
                    if (hole != null && hole.getValue().contains(offset)) {
                        found.putIfAbsent(
                                offset,
                                new IndexedFrame(
                                        (int) partitionId,
                                        sequence,
                                        segment,
                                        offset,
                                        new ArrayList<>()));
                    }
                },
                (keyHigh, keyLow, version, offset) -> {
                    IndexedFrame frame = found.get(offset);
                    if (frame != null) {
                        frame.versions().add(new Versions(keyHigh, keyLow, version, 1));
                    }
                });
        for (IndexedFrame frame : found.values()) {
            frames.computeIfAbsent(frame.partitionId(), _ -> new TreeMap<>())
                    .put(frame.firstSequence(), frame);
        }
    }

    private Collection<IndexedFrame> framesOf(LostEntries lost) {
        return frames.getOrDefault(lost.partitionId(), new TreeMap<>())
                .subMap(lost.firstSequence(), lost.endSequence())
                .values();
    }

    /** Returns true if the index places some of the lost entries in this corrupt range. */
    boolean isIn(UnrecoverableSegmentRange hole, LostEntries lost) {
        return framesOf(lost).stream()
                .anyMatch(frame ->
                        frame.segment() == hole.segment.file.id().segmentNumber()
                                && hole.range.contains(frame.fileOffset()));
    }

    /** Returns the known versions in the lost entries, merged into ranges by stream. */
    List<Versions> of(LostEntries lost) {
        List<Versions> versions = new ArrayList<>();
        framesOf(lost).forEach(frame -> versions.addAll(frame.versions()));
        versions.sort(BY_STREAM);
        List<Versions> joined = new ArrayList<>();
        for (Versions next : versions) {
            Versions last = joined.isEmpty() ? null : joined.getLast();
            if (last != null
                    && last.keyHigh() == next.keyHigh()
                    && last.keyLow() == next.keyLow()
                    && last.firstVersion() + last.count() == next.firstVersion()) {
                joined.removeLast();
                joined.add(
                        new Versions(
                                last.keyHigh(),
                                last.keyLow(),
                                last.firstVersion(),
                                last.count() + 1));
            } else {
                joined.add(next);
            }
        }
        return joined;
    }
}
