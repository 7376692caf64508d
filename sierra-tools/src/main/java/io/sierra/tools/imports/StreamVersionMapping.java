package io.sierra.tools.imports;

import io.sierra.tools.format.EventLine;
import io.sierra.tools.imports.VersionSet.Range;
import io.sierra.tools.remote.StreamRef;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Maps the stream versions in an import file to the versions in the target store. They differ if
 * events expired before the export, because the imported stream has no gaps.
 */
final class StreamVersionMapping {
    /** A run of consecutive versions up to {@code last} (inclusive), all shifted equally. */
    private record ShiftedRun(long last, long shift) {}

    /** The runs of each stream, keyed by their first version in the file. */
    private final Map<StreamRef, NavigableMap<Long, ShiftedRun>> streams = new HashMap<>();

    /** By stream, a range that includes every version that different events have in the file. */
    private final Map<StreamRef, Range> ambiguous = new HashMap<>();

    /** Records that the file has this line, even if it will not be stored. */
    void expect(EventLine line) {
        if (line.streamVersion() >= 0) {
            streams.computeIfAbsent(line.streamRef(), _ -> new TreeMap<>());
        }
    }

    /** Returns true if the file has lines of the stream that carry a version. */
    boolean hasLinesOf(StreamRef stream) {
        return streams.containsKey(stream);
    }

    /** Records the version in the target store of a line passed to {@link #expect}. */
    void record(EventLine line, long version) {
        long old = line.streamVersion();
        NavigableMap<Long, ShiftedRun> runs = streams.get(line.streamRef());
        if (old < 0 || runs == null) {
            return;
        }
        Map.Entry<Long, ShiftedRun> before = runs.floorEntry(old);
        long shift = version - old;
        if (before == null || before.getValue().last() < old) {
            boolean extendsRun =
                    before != null && before.getValue().equals(new ShiftedRun(old - 1, shift));
            // Lines that are recognized by their contents are recorded before the rest of a batch.
            ShiftedRun after = runs.get(old + 1);
            boolean joinsNext = after != null && after.shift() == shift;
            runs.put(
                    before != null && extendsRun ? before.getKey() : old,
                    joinsNext ? runs.remove(old + 1) : new ShiftedRun(old, shift));
        } else if (before.getValue().shift() != shift) {
            ambiguous.merge(
                    line.streamRef(),
                    new Range(old, old),
                    (range, _) ->
                            new Range(Math.min(range.first(), old), Math.max(range.last(), old)));
        }
    }

    /** Returns true if the version may refer to several events, as in merged streams. */
    private boolean isAmbiguous(StreamRef stream, long old) {
        Range range = ambiguous.get(stream);
        return range != null && range.contains(old);
    }

    /**
     * Maps the last version that a snapshot covers to the target store. Returns null if the
     * imported events neither include that version nor directly follow it, or if the version is
     * ambiguous.
     */
    @Nullable Long upTo(StreamRef stream, long old) {
        NavigableMap<Long, ShiftedRun> runs = streams.get(stream);
        if (runs == null
                || runs.isEmpty()
                || old > runs.lastEntry().getValue().last()
                || isAmbiguous(stream, old)) {
            return null;
        }
        Map.Entry<Long, ShiftedRun> run = runs.floorEntry(old);
        if (run != null) {
            return Math.min(old, run.getValue().last()) + run.getValue().shift();
        }
        ShiftedRun next = runs.get(old + 1);
        return next == null ? null : old + next.shift();
    }
}
