package io.sierra.protocol.event;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.protocol.id.SystemStreams;
import org.jspecify.annotations.Nullable;

/**
 * The error text that a consumer gave when it rejected an event, stored as an event of a system
 * stream. The record is in the rejected event's partition, so that the leader erases both together.
 *
 * <p>It is stored in the form of a canceled {@link Deadline} of a stream that cannot have
 * deadlines, which hides it from consumers and exports.
 *
 * @param streamVersion the version of the rejected event
 */
public record RejectionReasonRecord(long streamVersion, String text) {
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
                KEY_HIGH, SystemStreams.keyOfOrders(partitionId).leastSignificantBits());
    }

    public static boolean isKey(PartitionKey key) {
        return key.mostSignificantBits() == KEY_HIGH;
    }

    public static boolean isStream(StreamId stream) {
        return stream.toString().startsWith(PREFIX);
    }

    /** Parses an event of a stream of reasons. Returns null if the event is erased. */
    public static @Nullable RejectionReasonRecord parse(byte[] payload, byte[] metadata) {
        String stored = new String(payload, UTF_8);
        return stored.startsWith(PAYLOAD_START)
                ? new RejectionReasonRecord(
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
