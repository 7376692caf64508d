package io.sierra.tools.imports;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.tools.format.ChunkedBuffer;
import io.sierra.tools.format.EventLine;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.SplittableRandom;
import java.util.UUID;
import org.agrona.collections.Long2LongHashMap;
import org.agrona.collections.LongHashSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds lines of an import file that contradict earlier lines: a stream version that does not
 * increase, or a reused event id. Exact repetitions are allowed. A first pass finds suspects by
 * their hashes, and only then does a second pass compare their contents. An instance covers one
 * slice of all hashes, which bounds its memory.
 */
final class LineConflictDetector {
    private static final String REMEDY =
            "sort the lines of each stream by version, and give different streams different ids; to"
                    + " append in the order of the file, add --ignore-versions";

    private static final long NONE = -2;

    /** Replaces the version of a spilled hash that belongs to an event id. */
    private static final long ID = -3;

    private final ImportOptions options;
    private final PartitionKeyRule keyRule;
    private final Slice slice;
    private final MessageDigest sha256 = EventIdGenerator.newSha256();

    /** By stream, the highest version so far. In the second pass also the contents of each id. */
    private final Long2LongHashMap known = new Long2LongHashMap(NONE);

    private final LongHashSet ids = new LongHashSet();
    private final LongHashSet suspects = new LongHashSet();

    /** In the second pass, the line from which each entry of {@link #known} stems. */
    private final Long2LongHashMap lines = new Long2LongHashMap(NONE);

    private long gaps;
    private long highestFirstVersion;
    private boolean hasSpilled;

    LineConflictDetector(ImportOptions options, PartitionKeyRule keyRule, Slice slice) {
        this.options = options;
        this.keyRule = keyRule;
        this.slice = slice;
    }

    /** Notes a line's stream and version; returns false if the version does not increase. */
    private boolean advances(EventLine event) {
        return advances(streamOf(event), versionOf(event));
    }

    private boolean advances(long stream, long version) {
        if (!slice.contains(stream)) {
            return true;
        }
        long highest = known.get(stream);
        gaps += highest >= 0 && version > highest + 1 ? 1 : 0;
        if (highest == NONE) {
            highestFirstVersion = Math.max(highestFirstVersion, version);
        }
        known.put(stream, Math.max(highest, version));
        return version < 0 || version > highest;
    }

    /** Takes a line of the first pass. */
    void add(EventLine event, ChunkedBuffer text, int partitions) {
        if (!advances(event)) {
            suspects.add(streamOf(event));
            suspects.add(repeatOf(event, text));
        }
        addId(idOf(event, partitions));
    }

    private void addId(long id) {
        if (id != NONE && slice.contains(id) && !ids.add(id)) {
            suspects.add(id);
        }
    }

    /** Replaces {@link #add} once the tables are full. The first call also writes the tables. */
    void spill(EventLine event, int partitions, HashSpillFile spilled) {
        if (!hasSpilled) {
            hasSpilled = true;
            known.forEachLong((stream, highest) -> {
                spilled.add(stream, -1); // the highest version is not the stream's first
                spilled.add(stream, highest);
            });
            ids.forEach(id -> spilled.add(id, ID));
        }
        spilled.add(streamOf(event), versionOf(event));
        long id = idOf(event, partitions);
        if (id != NONE) {
            spilled.add(id, ID);
        }
    }

    /** Takes a spilled entry, which can reveal a suspect but does not prepare a second pass. */
    void addSpilled(long hash, long version) {
        if (version == ID) {
            addId(hash);
        } else if (!advances(hash, version)) {
            suspects.add(hash);
        }
    }

    private long versionOf(EventLine event) {
        return options.checksVersionOf(event) ? event.streamVersion() : -1;
    }

    /** Takes a line of the second pass; returns its conflict, or null if it has none. */
    @Nullable String conflictOf(EventLine event, ChunkedBuffer text, int partitions, long line) {
        long stream = streamOf(event);
        if (options.checksVersionOf(event) && suspects.contains(stream)) {
            if (!lines.containsKey(stream) || event.streamVersion() > known.get(stream)) {
                known.put(stream, event.streamVersion());
                lines.put(stream, line);
                suspects.remove(repeatOf(event, text));
            } else if (suspects.contains(repeatOf(event, text))) {
                return "version %d of stream %s follows version %d in line %d, and repeats no earlier line: %s"
                        .formatted(
                                event.streamVersion(),
                                event.stream(),
                                known.get(stream),
                                lines.get(stream),
                                REMEDY);
            }
        }
        long id = idOf(event, partitions);
        if (suspects.contains(id)) {
            if (lines.putIfAbsent(id, line) == NONE) {
                known.put(id, contentsOf(event));
            } else if (known.get(id) != contentsOf(event)) {
                return "line %d has the same event_id, but other contents: give each event its own id, and omit links to events"
                        .formatted(lines.get(id));
            }
        }
        return null;
    }

    private long streamOf(EventLine event) {
        StreamId stream = event.streamId();
        UUID key =
                event.partitionKey() == null
                        ? keyRule.keyOf(stream).toUuid()
                        : event.partitionKey();
        return mix(stream.defaultPartitionKey().mostSignificantBits(), key);
    }

    /** Hashes the id with its partition, because the server compares ids only within one. */
    private long idOf(EventLine event, int partitions) {
        UUID id = event.eventId();
        return id == null || event.isExported() || event.isErased() || options.skipsBad()
                ? NONE
                : mix(new Partitioning(partitions, 1).partitionOf(event.keyBy(keyRule)), id);
    }

    /** Adds a UUID to a hash. The result depends on the order of the calls. */
    static long mix(long hash, UUID value) {
        return scramble(
                scramble(scramble(hash) + value.getMostSignificantBits())
                        + value.getLeastSignificantBits());
    }

    private static long scramble(long value) {
        return new SplittableRandom(value).nextLong();
    }

    /** Hashes everything that two lines must share to be stored as one event. */
    private long repeatOf(EventLine event, ChunkedBuffer text) {
        UUID id = event.eventId();
        if (id != null) {
            // A later export may have the event without its contents, which were erased.
            return mix((event.isExported() ? 0 : contentsOf(event)) + event.streamVersion(), id);
        }
        text.addTo(sha256);
        return ByteBuffer.wrap(sha256.digest()).getLong();
    }

    private long contentsOf(EventLine event) {
        sha256.update((event.name() + " " + event.payload().length + " ").getBytes(UTF_8));
        sha256.update(event.payload());
        return ByteBuffer.wrap(sha256.digest(event.metadata())).getLong() + streamOf(event);
    }

    /** Returns the memory of the tables, including what the second pass will add. */
    long sizeBytes() {
        return Long.BYTES * (2L * known.capacity() + ids.capacity() + 5L * suspects.capacity());
    }

    boolean hasSuspects() {
        return !suspects.isEmpty();
    }

    /** Returns the number of streams; valid until the second pass. */
    long streams() {
        return known.size();
    }

    /** Returns the highest version with which a stream begins. */
    long highestFirstVersion() {
        return highestFirstVersion;
    }

    /** Returns the number of lines before which versions of their stream are missing. */
    long gaps() {
        return gaps;
    }
}
