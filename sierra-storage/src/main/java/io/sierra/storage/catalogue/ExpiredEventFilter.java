package io.sierra.storage.catalogue;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.Erasures;
import io.sierra.storage.read.BucketReader;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.StreamRange;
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

/** Takes events off the rows of streams that have expired, but are still in the files. */
final class ExpiredEventFilter {
    /** Most streams with orders that a count looks at: each takes a search among its events. */
    static final int MAX_STREAMS = 250;

    private final BucketReader reader;
    private final Erasures orders;

    /** Watermarks at the start of the request, by partition. */
    private final Map<Integer, Long> ends = new HashMap<>();

    /** Serves one request. Must be created before the rows of the request are read. */
    ExpiredEventFilter(BucketReader reader, Map<Integer, Watermark> watermarks) {
        this.reader = reader;
        watermarks.forEach((partitionId, watermark) -> ends.put(partitionId, watermark.end()));
        this.orders = reader.erasures();
    }

    /** Shows all rows from one on. */
    interface Rows {
        RowCursor from(CatalogueRow first) throws IOException;
    }

    /** Number of the events that readers see, by the row of all of a stream. */
    long eventsLeft(CatalogueRow stream) throws IOException {
        if (!orders.hasExpiries()) return stream.events();
        StreamId id = StreamId.ofUtf8(stream.name());
        if (!orders.mayExpire(id, stream.partitionId())) return stream.events();
        long end = stream.lastVersion() + 1;
        long[] first = {end};
        // Trims up to the row's last event apply, and none that follows an event which the row
        // lacks.
        long watermark =
                Math.max(
                        ends.getOrDefault(stream.partitionId(), 0L),
                        reader.sequenceOf(stream.partitionId(), id, stream.lastVersion()) + 1);

        var _ =
                reader.scanStream(
                        stream.partitionId(),
                        id,
                        new PartitionKey(stream.value(0), stream.value(1)),
                        new ScanRange(
                                Math.max(0, end - stream.events()),
                                end - 1,
                                /* isBackwards= */ false),
                        /* count= */ 1,
                        watermark,
                        event -> {
                            first[0] = event.streamVersion();
                            return false;
                        });
        return end - first[0];
    }

    /**
     * Corrects a count of the streams from one row up to another, exclusive, unless orders concern
     * too many streams. That does not depend on the range, so counts can be subtracted.
     */
    void subtract(Rows rows, CatalogueRow first, CatalogueRow end, RowCountAccumulator tally) throws IOException {
        if (!orders.hasExpiries()) return;
        for (CatalogueRow stream : concerned(rows)) {
            if (stream.compareTo(first) >= 0 && stream.compareTo(end) < 0 && tally.wants(stream)) {
                long left = eventsLeft(stream);
                // After a crash amid a thinning, no row may say that the stream begins.
                tally.subtract(stream.streams() - Math.min(1, left), stream.events() - left);
            }
        }
    }

    /** Rows of the streams that orders may concern; none if they are too many. */
    private Set<CatalogueRow> concerned(Rows rows) throws IOException {
        List<StreamId> trimmed = orders.trimmedStreams(MAX_STREAMS + 1);
        if (trimmed.size() > MAX_STREAMS) return Set.of();
        Set<CatalogueRow> found = new HashSet<>();
        for (String prefix : orders.expiringPrefixes()) {
            byte[] bytes = prefix.getBytes(StandardCharsets.UTF_8);
            add(rows, bytes, new StreamRange(bytes, CatalogueRow.NO_NAME)::hasPrefix, found);
        }
        for (StreamId stream : trimmed) {
            add(rows, stream.utf8(), name -> Arrays.equals(name, stream.utf8()), found);
        }
        return found.size() > MAX_STREAMS ? Set.of() : found;
    }

    private static void add(Rows rows, byte[] first, Predicate<byte[]> isWanted, Set<CatalogueRow> found)
            throws IOException {
        if (found.size() > MAX_STREAMS) return;
        RowCursor cursor = rows.from(CatalogueRow.of(RowKind.STREAM, first, 0));
        CatalogueRow row = cursor.next();
        while (row != null && isWanted.test(row.name()) && found.size() <= MAX_STREAMS) {
            found.add(row.copy());
            row = cursor.next();
        }
    }
}
