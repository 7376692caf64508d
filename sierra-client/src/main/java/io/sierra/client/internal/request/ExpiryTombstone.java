package io.sierra.client.internal.request;

import io.sierra.client.internal.Utf8;
import io.sierra.client.internal.codec.MetadataJsonCodec;
import io.sierra.client.internal.codec.SystemEventClassifier;
import io.sierra.client.resp.StoredEvent;
import java.time.Instant;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A tombstone that has made events of the application expire: the trim of one stream, or the pass
 * of a retention policy over a prefix. System streams, snapshots and receipts expire routinely, and
 * do not count.
 */
final class ExpiryTombstone {
    private final Map<String, String> fields;
    private final boolean isTrim;

    /** The trimmed stream, or the policy's prefix. */
    private final String streams;

    private ExpiryTombstone(StoredEvent tombstone) {
        this.fields = MetadataJsonCodec.read(Utf8.of(tombstone.payload()));
        this.isTrim = tombstone.name().equals("StreamTrimmed");
        this.streams = fields.getOrDefault(isTrim ? "stream" : "prefix", "");
    }

    /** Parses an event of {@code $erased}. Returns null if it has expired no event that counts. */
    static @Nullable ExpiryTombstone of(StoredEvent tombstone) {
        ExpiryTombstone expiry = new ExpiryTombstone(tombstone);
        boolean counts =
                expiry.isTrim
                        ? expiry.trimsEvents()
                        : tombstone.name().equals("PrefixExpired") && expiry.expiresEvents();
        return counts ? expiry : null;
    }

    /**
     * Deadline records expire only by prefix, so a trimmed stream with theirs is an application's.
     */
    private boolean trimsEvents() {
        return versions() > 0 && SystemEventClassifier.countsIfExpired(streams);
    }

    private boolean expiresEvents() {
        return mayHaveEvents(streams) && firstSequence() <= lastSequence();
    }

    /**
     * No policy covers a stream that begins with {@code $}, and such a prefix in a tombstone
     * removes only deadline records.
     */
    private static boolean mayHaveEvents(String prefix) {
        return !prefix.startsWith("$") && !SystemEventClassifier.isReceiptStream(prefix);
    }

    /** Returns the number of events that a trim has removed. */
    private long versions() {
        return number("last_version") - number("first_version") + 1;
    }

    /** Returns a sequence before which no event has expired. */
    long firstSequence() {
        return number("first_sequence");
    }

    /** Returns the sequence of the last expired event, or a later one if that is not recorded. */
    long lastSequence() {
        long last = number("last_sequence");
        return fields.containsKey("events_end") ? Math.min(last, number("events_end") - 1) : last;
    }

    private long number(String name) {
        return Long.parseLong(fields.getOrDefault(name, "-1"));
    }

    /** Returns true if all expired events are known to be older than this time. */
    boolean isBefore(Instant time) {
        return fields.containsKey("latest_time")
                && Instant.ofEpochMilli(number("latest_time")).isBefore(time);
    }

    /** Returns false if all expired events have another tag. */
    boolean mayCover(ScanTarget target) {
        return isTrim ? target.includes(streams) : target.mayIncludePrefix(streams);
    }

    /** Names the streams for a message. */
    String describeStreams() {
        return isTrim ? "stream " + streams : "streams " + streams + "*";
    }
}
