package io.sierra.client.resp;

import java.io.IOException;
import java.net.ProtocolException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * An undecoded event from the server, without its partition key and transaction id.
 *
 * @param formerName the name of an erased event before its erasure; null if the reply has none
 */
public record StoredEvent(
        UUID id,
        int partition,
        long sequence,
        long version,
        long timestampMillis,
        String stream,
        String name,
        byte[] metadata,
        byte[] payload,
        @Nullable String formerName) {

    /** Fields in the order in which the server sends them. */
    private static final RespKeys FIELDS =
            new RespKeys(
                    "event_id",
                    "partition_key",
                    "partition_id",
                    "transaction_id",
                    "partition_sequence",
                    "stream_version",
                    "timestamp",
                    "stream_id",
                    "event_name",
                    "metadata",
                    "payload",
                    "erased");

    /** The name that the server reports for an erased event. */
    public static final String ERASED_NAME = "$erased";

    private static final UUID NO_ID = new UUID(0, 0);
    private static final byte[] EMPTY = {};

    /** Creates an event without a former name. */
    public StoredEvent(
            UUID id,
            int partition,
            long sequence,
            long version,
            long timestampMillis,
            String stream,
            String name,
            byte[] metadata,
            byte[] payload) {
        this(
                id,
                partition,
                sequence,
                version,
                timestampMillis,
                stream,
                name,
                metadata,
                payload,
                /* formerName= */ null);
    }

    /** Reads an event, skipping any fields that newer servers add. */
    public static StoredEvent read(RespReader in) throws IOException {
        if (in.peek() != '%') {
            throw new ProtocolException("unexpected reply instead of an event: " + in.read());
        }
        UUID id = NO_ID;
        int partition = 0;
        long sequence = 0;
        long version = 0;
        long timestampMillis = 0;
        String stream = "";
        String name = "";
        byte[] metadata = EMPTY;
        byte[] payload = EMPTY;
        String formerName = null;
        long count = in.number();
        for (int i = 0; i < count; i++) {
            switch (FIELDS.next(in, i)) {
                case 0 -> id = in.uuid();
                case 2 -> partition = (int) in.number();
                case 4 -> sequence = in.number();
                case 5 -> version = in.number();
                case 6 -> timestampMillis = in.number();
                case 7 -> stream = in.text();
                case 8 -> name = in.text();
                case 9 -> metadata = bytes(in);
                case 10 -> payload = bytes(in);
                case 11 -> formerName = in.text();
                default -> in.skip();
            }
        }
        return new StoredEvent(
                id,
                partition,
                sequence,
                version,
                timestampMillis,
                stream,
                name,
                metadata,
                payload,
                formerName);
    }

    /** Reads an array of events. */
    public static List<StoredEvent> readAll(RespReader in) throws IOException {
        List<StoredEvent> events = new ArrayList<>();
        for (long left = in.number(); left > 0; left--) {
            events.add(read(in));
        }
        return events;
    }

    /** Returns true if the event's payload and metadata are erased. */
    public boolean isErased() {
        return name.equals(ERASED_NAME);
    }

    /** Returns the name with which the event was appended, even if it is erased. */
    public String originalName() {
        return formerName == null ? name : formerName;
    }

    private static byte[] bytes(RespReader in) throws IOException {
        byte[] bytes = in.bytes();
        return bytes == null ? EMPTY : bytes;
    }
}
