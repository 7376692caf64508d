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
    public static String id(EventView event) {
        return TimeUnit.NANOSECONDS.toMillis(event.timestampNanos()) + "-" + event.streamVersion();
    }

    /**
     * Writes a pair of the id and an array of alternating field names and values. The fields are
     * the event's {@link EntryFieldsCodec} if it has any, or else its name, payload, metadata and
     * id.
     */
    public static void entry(EventView event, RespWriter writer) {
        writer.arrayHeader(2);
        writer.bulk(id(event));
        fields(event, writer);
    }

    /** Writes only the field array of an {@link #entry}. */
    public static void fields(EventView event, RespWriter writer) {
        if (!EntryFieldsCodec.write(event, writer)) {
            namedEvent(event, writer);
        }
    }

    private static void namedEvent(EventView event, RespWriter writer) {
        writer.arrayHeader(2 * (event.isErased() ? FIELDS + 1 : FIELDS));
        writer.bulk("name");
        writer.bulk(nameOf(event));
        writer.bulk("payload");
        writer.bulk(event.payloadLengthBytes(), event::copyPayload, event::keepPayload);
        writer.bulk("metadata");
        writer.bulk(event.metadataLengthBytes(), event::copyMetadata, event::keepMetadata);
        writer.bulk("event_id");
        UUID id = new UUID(event.eventIdMostSignificantBits(), event.eventIdLeastSignificantBits());
        writer.bulk(id.toString());
        if (event.isErased()) {
            writer.bulk("erased");
            writer.bulk(event.storedName());
        }
    }
}
