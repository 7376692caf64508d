package io.sierra.protocol.event.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.OwnStreams;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.internal.SystemStreamKind;
import org.jspecify.annotations.Nullable;

/**
 * The stored reason for a consumer's rejection of an event. The record is in the event's partition,
 * so that the leader erases it together with the event.
 *
 * <p>The record has the form of a canceled {@link Deadline} of a stream that cannot have deadlines.
 * Release 0.5.0 therefore hides it from consumers and exports, and removes it after a downgrade.
 *
 * @param streamVersion the version of the rejected event
 */
public record ReasonRecord(long streamVersion, String text) {
    public static final String PREFIX = SystemStreamKind.REASON_PREFIX;

    /** Keeps a consumer's text from being parsed as a deadline. */
    private static final String PAYLOAD_START = "reason:";

    /** Upper half of the partition keys: "reason" in ASCII, then UUID version 8. */
    private static final long KEY_HIGH = 0x7265_6173_6f6e_8000L;

    /** Returns the stream of a stream's reasons. A hash keeps its id short and free of tags. */
    public static StreamId streamOf(StreamId rejected) {
        return StreamId.of(PREFIX + rejected.defaultPartitionKey());
    }

    public static PartitionKey keyOf(int partitionId) {
        return new PartitionKey(
                KEY_HIGH, OwnStreams.keyOfOrders(partitionId).leastSignificantBits());
    }

    public static boolean isKey(PartitionKey key) {
        return key.mostSignificantBits() == KEY_HIGH;
    }

    public static boolean isStream(StreamId stream) {
        return stream.toString().startsWith(PREFIX);
    }

    /** Parses an event of a stream of reasons. Returns null if the event is erased. */
    public static @Nullable ReasonRecord parse(byte[] payload, byte[] metadata) {
        String stored = new String(payload, UTF_8);
        return stored.startsWith(PAYLOAD_START)
                ? new ReasonRecord(
                        Deadline.streamVersionIn(metadata),
                        stored.substring(PAYLOAD_START.length()))
                : null;
    }

    public NewEvent toEvent(StreamId rejected) {
        NewEvent event =
                NewEvent.of(
                        streamOf(rejected).toString(),
                        Deadline.CANCELLED_NAME,
                        PAYLOAD_START + text);
        return Deadline.withStreamVersion(event, streamVersion, NewEvent.NOW);
    }
}
