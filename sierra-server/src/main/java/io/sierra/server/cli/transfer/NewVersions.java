package io.sierra.server.cli.transfer;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Versions that imported events got in the place of those in their lines. They differ where events
 * had expired before the export: a stream of the new store has no gaps.
 */
final class NewVersions {
    /** Versions of a stream, both ends inclusive. */
    record Range(long first, long last) {}

    /** Lines with consecutive versions, up to an inclusive one, that have all moved as far. */
    private record Moved(long last, long distance) {}

    /** The lines of each stream, by their first version in the file. */
    private final Map<StreamRef, NavigableMap<Long, Moved>> streams = new HashMap<>();

    /** Notes that the file has a line, even if it will not be stored. */
    void expect(EventLine line) {
        if (line.streamVersion() >= 0) {
            streams.computeIfAbsent(StreamRef.of(line), _ -> new TreeMap<>());
        }
    }

    /** Whether the file has lines of a stream that name their versions. */
    boolean hasLinesOf(StreamRef stream) {
        return streams.containsKey(stream);
    }

    /** Notes the version that an expected line has in the store. */
    void note(EventLine line, long version) {
        long old = line.streamVersion();
        NavigableMap<Long, Moved> parts = streams.get(StreamRef.of(line));
        if (old < 0 || parts == null) {
            return;
        }
        Map.Entry<Long, Moved> before = parts.floorEntry(old);
        long distance = version - old;
        if (before == null || before.getValue().last() < old) {
            boolean goesOn =
                    before != null && before.getValue().equals(new Moved(old - 1, distance));
            parts.put(before != null && goesOn ? before.getKey() : old, new Moved(old, distance));
        }
    }

    /**
     * Translates the version that a snapshot covers. Returns null unless the stored lines continue
     * from that version or end with it.
     */
    @Nullable Long upTo(StreamRef stream, long old) {
        NavigableMap<Long, Moved> parts = streams.get(stream);
        if (parts == null || parts.isEmpty() || old > parts.lastEntry().getValue().last()) {
            return null;
        }
        Map.Entry<Long, Moved> part = parts.floorEntry(old);
        if (part != null) {
            return Math.min(old, part.getValue().last()) + part.getValue().distance();
        }
        Moved next = parts.get(old + 1);
        return next == null ? null : old + next.distance();
    }

    /** Versions in the store of those events that had these versions before. */
    List<Range> of(StreamRef stream, Range old) {
        NavigableMap<Long, Moved> parts = streams.get(stream);
        if (parts == null
                || (!parts.isEmpty()
                        && parts.values().stream().allMatch(part -> part.distance() == 0))) {
            return List.of(old);
        }
        List<Range> ranges = new ArrayList<>();
        parts.forEach((start, part) -> {
            long first = Math.max(start, old.first());
            long last = Math.min(part.last(), old.last());
            if (first <= last) {
                ranges.add(new Range(first + part.distance(), last + part.distance()));
            }
        });
        return ranges;
    }
}
