package io.sierra.server.cli.transfer;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.UUID;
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

    private record Stream(String name, @Nullable UUID partitionKey) {}

    /** Only streams in which a line got another version; by the first version in the file. */
    private final Map<Stream, NavigableMap<Long, Moved>> streams = new HashMap<>();

    /** Notes the version that a line's event has in the store. */
    void note(EventLine line, long version) {
        long old = line.streamVersion();
        Stream stream = new Stream(line.stream(), line.partitionKey());
        if (old < 0 || (old == version && !streams.containsKey(stream))) {
            return;
        }
        NavigableMap<Long, Moved> parts = streams.computeIfAbsent(stream, _ -> new TreeMap<>());
        Map.Entry<Long, Moved> before = parts.floorEntry(old);
        long distance = version - old;
        if (before == null || before.getValue().last() < old) {
            boolean goesOn =
                    before != null && before.getValue().equals(new Moved(old - 1, distance));
            parts.put(before != null && goesOn ? before.getKey() : old, new Moved(old, distance));
        }
    }

    /** Versions in the store of those events that had these versions before. */
    List<Range> of(String stream, @Nullable UUID partitionKey, Range old) {
        NavigableMap<Long, Moved> parts = streams.get(new Stream(stream, partitionKey));
        if (parts == null) {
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
