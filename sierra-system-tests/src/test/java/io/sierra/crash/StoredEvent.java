package io.sierra.crash;

import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.RespValue.Dictionary;
import java.io.IOException;
import java.util.UUID;

/** An event from a server. Its content has been compared with its id, unless it is erased. */
record StoredEvent(
        UUID id,
        UUID transactionId,
        String stream,
        int partitionId,
        long partitionSequence,
        long streamVersion) {

    /** Version of the UUIDs that an erasure gives to transactions. */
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
        Violation.unless(
                isErased(value)
                        || stored.isOfServer()
                        || Content.isOf(
                                id,
                                event.text("event_name"),
                                event.bytes("metadata"),
                                event.bytes("payload")),
                "%s has other content than was sent",
                stored);
        return stored;
    }

    /** Whether it is shown without contents. */
    static boolean isErased(RespValue event) throws IOException {
        return event.asDictionary().text("event_name").equals("$erased");
    }

    /** Whether it is no event of a writer, but an order to erase or the state of a group. */
    boolean isOfServer() {
        return stream.equals("$erased") || stream.startsWith("$group-");
    }

    /**
     * Whether it is the event that was read at another time. An erasure in between may have given
     * the transaction a new id, if an early release has written it.
     */
    boolean isSameAs(StoredEvent other) {
        return id.equals(other.id)
                && stream.equals(other.stream)
                && position().equals(other.position())
                && (transactionId.equals(other.transactionId)
                        || transactionId.version() == VERSION_OF_NEW_IDS
                        || other.transactionId.version() == VERSION_OF_NEW_IDS);
    }

    Attempt.Position position() {
        return new Attempt.Position(partitionId, partitionSequence, streamVersion);
    }
}
