package io.sierra.server.resp;

import static io.sierra.storage.read.EventFieldCopier.nameOf;

import io.sierra.storage.read.EventView;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** Writes events in the format of Redis Streams entries: an id and a list of fields. */
public final class RedisEntryReplies {
    private static final int FIELDS = 4;

    private RedisEntryReplies() {}

    /** Returns the entry id {@code <millis>-<version>}. The version alone identifies the event. */
    public static String entryId(EventView event) {
        return TimeUnit.NANOSECONDS.toMillis(event.timestampNanos()) + "-" + event.streamVersion();
    }

    /**
     * Writes a pair of the id and an array of alternating field names and values. The fields are
     * the event's {@link EntryFieldsCodec} if it has any, or else its name, payload, metadata and
     * id.
     */
    public static void writeEntry(EventView event, RespWriter writer) {
        writer.writeArrayHeader(2);
        writer.writeBulkString(entryId(event));
        writeFields(event, writer);
    }

    /** Writes only the field array of an {@link #writeEntry}. */
    public static void writeFields(EventView event, RespWriter writer) {
        if (!EntryFieldsCodec.write(event, writer)) {
            namedEvent(event, writer);
        }
    }

    private static void namedEvent(EventView event, RespWriter writer) {
        writer.writeArrayHeader(2 * (event.isErased() ? FIELDS + 1 : FIELDS));
        writer.writeBulkString("name");
        writer.writeBulkString(nameOf(event));
        writer.writeBulkString("payload");
        writer.writeBulkString(event.payloadLengthBytes(), event::copyPayload, event::keepPayload);
        writer.writeBulkString("metadata");
        writer.writeBulkString(
                event.metadataLengthBytes(), event::copyMetadata, event::keepMetadata);
        writer.writeBulkString("event_id");
        UUID id = new UUID(event.eventIdMostSignificantBits(), event.eventIdLeastSignificantBits());
        writer.writeBulkString(id.toString());
        if (event.isErased()) {
            writer.writeBulkString("erased");
            writer.writeBulkString(event.storedName());
        }
    }
}
