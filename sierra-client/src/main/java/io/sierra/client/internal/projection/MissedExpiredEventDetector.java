package io.sierra.client.internal.projection;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.client.internal.codec.MetadataJsonCodec;
import io.sierra.client.internal.codec.SystemEventClassifier;
import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.consumer.StreamPrefixes;
import io.sierra.protocol.id.SnapshotStreams;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Detects that a subscription has missed events in one partition because they expired. The server
 * omits expired and filtered events alike, so each gap in the sequences is compared with the
 * partition's tombstones (records of deletions). A tombstone has no event names, so only the stream
 * prefix decides whether it matters. Confined to the subscription's thread.
 */
public final class MissedExpiredEventDetector {
    /** The most tombstones that are kept apart. Further ones are merged. */
    private static final int MAX_AHEAD = 1_000;

    private final Tombstones tombstones;
    private final StreamPrefixes prefixes;
    private final boolean selectsSnapshotStreams;

    /** The expired ranges that the subscription has not reached, by their first sequence. */
    private final NavigableMap<Long, Expiry> ahead = new TreeMap<>();

    /** The sequence from which on tombstones are not yet read. */
    private long unread;

    private long readBatch = -1;
    private long lastExpired = -1;

    /**
     * Expired events, which a subscription has missed if it skips a sequence up to {@code last}.
     *
     * @param events the least number of events
     * @param streams the streams, for messages
     */
    public record Expiry(long last, long events, String streams) {
        Expiry plus(Expiry other) {
            return new Expiry(Math.max(last, other.last), events + other.events, streams);
        }
    }

    /** The tombstones of the partition. */
    public interface Tombstones {
        /** Visits the tombstones from a sequence on. */
        void scan(long start, Consumer<StoredEvent> visitor)
                throws InterruptedException, ExecutionException, TimeoutException;
    }

    MissedExpiredEventDetector(Tombstones tombstones, StreamPrefixes prefixes, long start) {
        this(tombstones, prefixes, /* selectsSnapshotStreams= */ false, start);
    }

    public MissedExpiredEventDetector(
            Tombstones tombstones,
            StreamPrefixes prefixes,
            boolean selectsSnapshotStreams,
            long start) {
        this.tombstones = tombstones;
        this.prefixes = prefixes;
        this.selectsSnapshotStreams = selectsSnapshotStreams;
        this.unread = start;
    }

    /**
     * Reads new tombstones, unless they were read after the arrival of this batch.
     *
     * @param position the first unpassed sequence
     */
    public void refresh(long position, long batch)
            throws InterruptedException, ExecutionException, TimeoutException {
        if (batch == readBatch) {
            return;
        }
        NavigableMap<Long, Expiry> found = new TreeMap<>();
        long[] end = {unread};
        tombstones.scan(
                unread,
                tombstone -> {
                    end[0] = Math.max(end[0], tombstone.sequence() + 1);
                    read(tombstone, position, found);
                });
        readBatch = batch;
        unread = end[0];
        found.forEach((first, expiry) -> add(ahead, first, expiry));
    }

    private void read(StoredEvent tombstone, long position, NavigableMap<Long, Expiry> found) {
        Map<String, String> fields = MetadataJsonCodec.read(new String(tombstone.payload(), UTF_8));
        String stream = fields.getOrDefault("stream", "");
        String streams = fields.getOrDefault("prefix", "");
        long first = number(fields, "first_sequence");
        long last = number(fields, "last_sequence");
        long versions = number(fields, "last_version") - number(fields, "first_version") + 1;
        Expiry expiry;
        if (tombstone.name().equals("StreamTrimmed") && versions > 0 && isSelected(stream)) {
            expiry = new Expiry(last, first >= position ? versions : 1, "stream " + stream);
            first = last; // other streams have events in between
        } else if (tombstone.name().equals("PrefixExpired")
                && prefixes.each().stream()
                        .anyMatch(prefix ->
                                overlaps(prefix, streams, fields.getOrDefault("except", "")))) {
            if (!selectsSnapshotStreams && fields.containsKey("events_end")) {
                last = Math.min(last, number(fields, "events_end") - 1); // the range can be longer
            }
            expiry = new Expiry(last, 1, "streams " + streams + "*");
        } else {
            return;
        }
        lastExpired = Math.max(lastExpired, last);
        if (last >= position) {
            add(found, first, expiry);
        }
    }

    /** Returns true if a tombstone is a gap for a reader of all streams. */
    public static boolean expiresApplicationEvents(StoredEvent tombstone) {
        NavigableMap<Long, Expiry> found = new TreeMap<>();
        new MissedExpiredEventDetector((start, visitor) -> {}, StreamPrefixes.ALL, /* start= */ 0)
                .read(tombstone, /* position= */ 0, found);
        return !found.isEmpty();
    }

    private static long number(Map<String, String> fields, String name) {
        return Long.parseLong(fields.getOrDefault(name, "-1"));
    }

    /**
     * Returns true for a selected stream, except for system streams, snapshots and receipts, which
     * are trimmed routinely. Deadline records expire only by prefix, so a trimmed stream with their
     * prefix is an application's.
     */
    private boolean isSelected(String stream) {
        return prefixes.match(stream)
                && (SystemEventClassifier.isApplicationStream(stream)
                        || (selectsSnapshotStreams && SnapshotStreams.isSnapshotStream(stream)));
    }

    /**
     * Returns true if a retention policy may cover a selected stream other than a receipt's. No
     * policy covers a stream that begins with {@code $}, and such a prefix in a tombstone removes
     * only deadline records.
     */
    private static boolean overlaps(String prefix, String streams, String exceptions) {
        return !streams.startsWith("$")
                && !prefix.startsWith("$")
                && !SystemEventClassifier.isReceiptStream(streams)
                && !SystemEventClassifier.isReceiptStream(prefix)
                && (streams.startsWith(prefix) || prefix.startsWith(streams))
                && IntStream.rangeClosed(0, prefix.length())
                        .noneMatch(length ->
                                exceptions.contains("\"" + prefix.substring(0, length) + "*\""));
    }

    private static void add(NavigableMap<Long, Expiry> ranges, long first, Expiry expiry) {
        ranges.merge(first, expiry, Expiry::plus);
        if (ranges.size() > MAX_AHEAD) {
            Expiry farthest = ranges.pollLastEntry().getValue();
            ranges.merge(ranges.lastKey(), farthest, Expiry::plus);
        }
    }

    /** Returns the expired events that skipping from {@code start} to before {@code end} misses. */
    @Nullable Expiry skip(long start, long end) {
        return skipEach(start, end).stream().reduce(Expiry::plus).orElse(null);
    }

    /** Like {@link #skip}, but keeps the tombstones apart. */
    public List<Expiry> skipEach(long start, long end) {
        List<Expiry> missed = new ArrayList<>();
        while (!ahead.isEmpty() && ahead.firstKey() < end) {
            Expiry next = ahead.pollFirstEntry().getValue();
            if (next.last() >= start) {
                missed.add(next);
            }
        }
        return missed;
    }

    /** Returns the highest sequence at which a selected stream's event has expired, or -1. */
    long lastExpired() {
        return lastExpired;
    }
}
