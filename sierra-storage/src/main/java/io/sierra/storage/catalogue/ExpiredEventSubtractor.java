package io.sierra.storage.catalogue;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.TombstoneSet;
import io.sierra.storage.read.BucketReader;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.StreamNameRange;
import io.sierra.storage.read.Watermark;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Corrects stream listings and event counts for the events that have expired, but that the
 * catalogue files still count.
 */
final class ExpiredEventSubtractor {
    /** Maximum number of trimmed streams that a count adjusts for; each needs a search. */
    static final int MAX_STREAMS = 250;

    private final BucketReader reader;
    private final TombstoneSet tombstones;

    /** Watermarks at the start of the request, by partition. */
    private final Map<Integer, Long> ends = new HashMap<>();

    /** Creates a filter for one request. Must be called before the request reads any rows. */
    ExpiredEventSubtractor(BucketReader reader, Map<Integer, Watermark> watermarks) {
        this.reader = reader;
        watermarks.forEach(
                (partitionId, watermark) -> ends.put(partitionId, watermark.endSequence()));
        this.tombstones = reader.pendingTombstones();
    }

    /** Opens a cursor over all rows, starting at a given key. */
    interface RowSource {
        RowCursor openCursorAt(CatalogueRow first) throws IOException;
    }

    /** Returns the number of unexpired events, given a stream's fully merged row. */
    long eventsLeft(CatalogueRow stream) throws IOException {
        if (!tombstones.hasExpiryTombstones()) return stream.events();
        StreamId id = StreamId.ofUtf8(stream.name());
        if (!tombstones.mayHaveExpiredEvents(id, stream.partitionId())) return stream.events();
        long end = stream.lastVersion() + 1;
        long[] first = {end};
        // Apply all trims up to the row's last event, but none after an event that the row lacks.
        long watermark =
                Math.max(
                        ends.getOrDefault(stream.partitionId(), 0L),
                        reader.sequenceOf(stream.partitionId(), id, stream.lastVersion()) + 1);

        var _ =
                reader.scanStream(
                        stream.partitionId(),
                        id,
                        new PartitionKey(stream.value(0), stream.value(1)),
                        ScanRange.ascending(Math.max(0, end - stream.events()), end - 1),
                        /* count= */ 1,
                        watermark,
                        event -> {
                            first[0] = event.streamVersion();
                            return false;
                        });
        return end - first[0];
    }

    /**
     * Corrects a count of the streams in [first, end), unless tombstones affect too many streams.
     * That limit ignores the range, so that counts of different ranges can be subtracted.
     */
    void subtract(RowSource rows, CatalogueRow first, CatalogueRow end, RowCountAccumulator tally)
            throws IOException {
        if (!tombstones.hasExpiryTombstones()) return;
        for (CatalogueRow stream : affectedStreams(rows)) {
            if (stream.compareTo(first) >= 0
                    && stream.compareTo(end) < 0
                    && tally.includes(stream)) {
                long left = eventsLeft(stream);
                // After a crash during catalogue compaction, no row may have the start flag.
                tally.subtract(stream.streams() - Math.min(1, left), stream.events() - left);
            }
        }
    }

    /** Returns the rows of the streams that tombstones may affect; empty if there are too many. */
    private Set<CatalogueRow> affectedStreams(RowSource rows) throws IOException {
        List<StreamId> trimmed = tombstones.trimmedStreams(MAX_STREAMS + 1);
        if (trimmed.size() > MAX_STREAMS) return Set.of();
        Set<CatalogueRow> found = new HashSet<>();
        for (String prefix : tombstones.expiringPrefixes()) {
            byte[] bytes = prefix.getBytes(StandardCharsets.UTF_8);
            add(rows, bytes, new StreamNameRange(bytes, CatalogueRow.NO_NAME)::hasPrefix, found);
        }
        for (StreamId stream : trimmed) {
            add(rows, stream.utf8(), name -> Arrays.equals(name, stream.utf8()), found);
        }
        return found.size() > MAX_STREAMS ? Set.of() : found;
    }

    private static void add(
            RowSource rows, byte[] first, Predicate<byte[]> matches, Set<CatalogueRow> found)
            throws IOException {
        if (found.size() > MAX_STREAMS) return;
        RowCursor cursor = rows.openCursorAt(CatalogueRow.of(CatalogueRowKind.STREAM, first, 0));
        CatalogueRow row = cursor.next();
        while (row != null && matches.test(row.name()) && found.size() <= MAX_STREAMS) {
            found.add(row.copy());
            row = cursor.next();
        }
    }
}
