package io.sierra.client.internal.request;

import io.sierra.client.internal.Utf8;
import io.sierra.client.internal.codec.MetadataJsonCodec;
import io.sierra.client.internal.codec.SystemEventClassifier;
import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.consumer.StreamPrefixes;
import io.sierra.protocol.id.SnapshotStreams;
import java.time.Instant;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A tombstone that has made events of the application expire: the trim of one stream, or the pass
 * of a retention policy over a prefix. System streams, snapshots and receipts expire routinely, and
 * do not count.
 */
public final class ExpiryTombstone {
    private final Map<String, String> fields;
    private final boolean isTrim;
    private final boolean countsSnapshots;

    /** The trimmed stream, or the policy's prefix. */
    private final String streams;

    private ExpiryTombstone(StoredEvent tombstone, boolean countsSnapshots) {
        this.fields = MetadataJsonCodec.read(Utf8.of(tombstone.payload()));
        this.isTrim = tombstone.name().equals("StreamTrimmed");
        this.countsSnapshots = countsSnapshots;
        this.streams = fields.getOrDefault(isTrim ? "stream" : "prefix", "");
    }

    /**
     * Parses an event of {@code $erased}. Returns null if it has expired no event that counts.
     *
     * @param countsSnapshots true for a consumer that also needs the snapshot streams
     */
    public static @Nullable ExpiryTombstone of(StoredEvent tombstone, boolean countsSnapshots) {
        ExpiryTombstone expiry = new ExpiryTombstone(tombstone, countsSnapshots);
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
        return versions() > 0
                && (SystemEventClassifier.countsIfExpired(streams)
                        || (countsSnapshots && SnapshotStreams.isSnapshotStream(streams)));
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

    /** Returns true for the trim of one stream. */
    public boolean isTrim() {
        return isTrim;
    }

    /** Returns the number of events that a trim has removed. */
    public long versions() {
        return number("last_version") - number("first_version") + 1;
    }

    /** Returns a sequence before which no event has expired. */
    public long firstSequence() {
        return number("first_sequence");
    }

    /** Returns the sequence of the last expired event, or a later one if that is not recorded. */
    public long lastSequence() {
        long last = number("last_sequence");
        return countsSnapshots || !fields.containsKey("events_end")
                ? last
                : Math.min(last, number("events_end") - 1);
    }

    private long number(String name) {
        return Long.parseLong(fields.getOrDefault(name, "-1"));
    }

    /** Returns true if all expired events are known to be older than this time. */
    boolean isBefore(Instant time) {
        return fields.containsKey("latest_time")
                && Instant.ofEpochMilli(number("latest_time")).isBefore(time);
    }

    /** Returns true if the expired events may belong to a stream with one of these prefixes. */
    public boolean mayCover(StreamPrefixes prefixes) {
        return isTrim ? prefixes.match(streams) : prefixes.each().stream().anyMatch(this::overlaps);
    }

    /** Returns false if all expired events have another tag. */
    public boolean mayCover(ScanTarget target) {
        return isTrim ? target.includes(streams) : target.mayIncludePrefix(streams);
    }

    private boolean overlaps(String prefix) {
        String exceptions = fields.getOrDefault("except", "");
        return mayHaveEvents(prefix)
                && (streams.startsWith(prefix) || prefix.startsWith(streams))
                && IntStream.rangeClosed(0, prefix.length())
                        .noneMatch(length ->
                                exceptions.contains("\"" + prefix.substring(0, length) + "*\""));
    }

    /** Names the streams for a message. */
    public String describeStreams() {
        return isTrim ? "stream " + streams : "streams " + streams + "*";
    }
}
