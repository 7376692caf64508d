package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.RespValue.Dictionary;
import java.io.IOException;
import java.util.UUID;

/** An event read from a server. Unless it is erased, its content has been verified. */
record StoredEvent(
        UUID id,
        UUID transactionId,
        String stream,
        int partitionId,
        long partitionSequence,
        long streamVersion) {

    /** UUID version of the transaction ids that compaction assigns after an erasure. */
    private static final int VERSION_OF_NEW_IDS = 8;

    static StoredEvent of(RespValue value) throws IOException {
        Dictionary event = value.asDictionary();
        UUID id = UUID.fromString(event.text("event_id"));
        StoredEvent stored =
                new StoredEvent(
                        id,
                        UUID.fromString(event.text("transaction_id")),
                        event.text("stream_id"),
                        (int) event.number("partition_id"),
                        event.number("partition_sequence"),
                        event.number("stream_version"));
        require(
                isErased(value)
                        || stored.isSystemEvent()
                        || EventContentGenerator.matches(
                                id,
                                event.text("event_name"),
                                event.bytes("metadata"),
                                event.bytes("payload")),
                "%s has different content from what was sent",
                stored);
        return stored;
    }

    /** Returns true if the event's content has been erased. */
    static boolean isErased(RespValue event) throws IOException {
        return event.asDictionary().text("event_name").equals("$erased");
    }

    /** Returns true for a tombstone or a consumer group's state, which the server writes itself. */
    boolean isSystemEvent() {
        return stream.equals("$erased") || stream.startsWith("$group-");
    }

    /**
     * Returns true if both reads returned the same event. If an early release wrote the event, an
     * erasure between the reads may have changed its transaction id.
     */
    boolean isSameAs(StoredEvent other) {
        return id.equals(other.id)
                && stream.equals(other.stream)
                && position().equals(other.position())
                && (transactionId.equals(other.transactionId)
                        || transactionId.version() == VERSION_OF_NEW_IDS
                        || other.transactionId.version() == VERSION_OF_NEW_IDS);
    }

    AppendAttempt.Position position() {
        return new AppendAttempt.Position(partitionId, partitionSequence, streamVersion);
    }
}
