package io.sierra.server.resp;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.StoredBytes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Writes the replies to commands that append and read events. */
public final class EventReplies {
    /** The leader index that omits the {@code leader} field from a reply. */
    public static final int NO_LEADER = -1;

    private static final ReplyKey EVENT_ID = ReplyKey.of("event_id");
    private static final ReplyKey PARTITION_KEY = ReplyKey.of("partition_key");
    private static final ReplyKey PARTITION_ID = ReplyKey.of("partition_id");
    private static final ReplyKey PARTITION_SEQUENCE = ReplyKey.of("partition_sequence");
    private static final ReplyKey FIRST_PARTITION_SEQUENCE =
            ReplyKey.of("first_partition_sequence");
    private static final ReplyKey LAST_PARTITION_SEQUENCE = ReplyKey.of("last_partition_sequence");
    private static final ReplyKey STREAM_VERSION = ReplyKey.of("stream_version");
    private static final ReplyKey TIMESTAMP = ReplyKey.of("timestamp");
    private static final ReplyKey STREAM_ID = ReplyKey.of("stream_id");
    private static final ReplyKey TRANSACTION_ID = ReplyKey.of("transaction_id");
    private static final ReplyKey EVENT_NAME = ReplyKey.of("event_name");
    private static final ReplyKey METADATA = ReplyKey.of("metadata");
    private static final ReplyKey PAYLOAD = ReplyKey.of("payload");
    private static final ReplyKey METADATA_BYTES = ReplyKey.of("metadata_bytes");
    private static final ReplyKey PAYLOAD_BYTES = ReplyKey.of("payload_bytes");
    private static final ReplyKey ERASED = ReplyKey.of("erased");
    private static final ReplyKey LEADER = ReplyKey.of("leader");
    private static final ReplyKey EVENTS = ReplyKey.of("events");
    private static final ReplyKey HAS_MORE = ReplyKey.of("has_more");
    private static final ReplyKey NEXT = ReplyKey.of("next");

    private EventReplies() {}

    /**
     * Writes the reply to EAPPEND or EMAPPEND.
     *
     * @param leader the index of the partition's leader if that is another node, so that the client
     *     can send its next appends there; otherwise {@link #NO_LEADER}
     */
    public static void writeAppendReply(
            Command.Write command, Appended result, int leader, RespWriter writer) {
        int more = leader == NO_LEADER ? 0 : 1;
        switch (command) {
            case Command.Append _ -> appended(result, more, writer);
            case Command.AppendMany _ -> appendedMany(result, more, writer);
        }
        if (leader != NO_LEADER) {
            entry(LEADER, leader, writer);
        }
    }

    private static void appended(Appended result, int moreKeys, RespWriter writer) {
        writer.writeMapHeader(6 + moreKeys);
        EventMapEncoder.of(writer.version()).writePosition(result, writer);
    }

    /** Writes the reply to EMAPPEND, a map of 5 entries that ends with the array of events. */
    private static void appendedMany(Appended result, int moreKeys, RespWriter writer) {
        int count = result.events().size();
        writer.writeMapHeader(5 + moreKeys);
        writer.writeKey(PARTITION_KEY);
        writeKey(result, writer);
        entry(PARTITION_ID, result.partitionId(), writer);
        entry(FIRST_PARTITION_SEQUENCE, result.firstPartitionSequence(), writer);
        entry(LAST_PARTITION_SEQUENCE, result.firstPartitionSequence() + count - 1, writer);
        writer.writeKey(EVENTS);
        writer.writeArrayHeader(count);
        EventMapEncoder.of(writer.version()).writeAppended(result.events(), writer);
    }

    /** Writes an event as the map that EGET, scans and subscriptions return. */
    public static void writeEvent(EventView event, RespWriter writer) {
        EventMapEncoder.of(writer.version()).write(event, writer);
    }

    /** Writes an event as a map, or as an array of the selected fields. */
    public static void writeEvent(EventView event, EventReplyFormat fields, RespWriter writer) {
        if (fields.isMap()) {
            writeEvent(event, writer);
        } else {
            EventArrayEncoder.of(writer.version()).write(event, fields.selected(), writer);
        }
    }

    /**
     * Writes an event for a scan with PREVIEW: like {@link #writeEvent}, but with metadata and
     * payload truncated to {@code maxBytes} each, and two more entries with their full lengths.
     */
    public static void writePreview(EventView event, int maxBytes, RespWriter writer) {
        boolean isErased = event.isErased();
        writer.writeMapHeader(isErased ? 14 : 13);
        writer.writeKey(EVENT_ID);
        writer.writeUuid(event.eventIdMostSignificantBits(), event.eventIdLeastSignificantBits());
        writer.writeKey(PARTITION_KEY);
        writer.writeUuid(
                event.partitionKeyMostSignificantBits(), event.partitionKeyLeastSignificantBits());
        entry(PARTITION_ID, event.partitionId(), writer);
        writer.writeKey(TRANSACTION_ID);
        writer.writeUuid(
                event.transactionIdMostSignificantBits(),
                event.transactionIdLeastSignificantBits());
        entry(PARTITION_SEQUENCE, event.partitionSequence(), writer);
        entry(STREAM_VERSION, event.streamVersion(), writer);
        entry(TIMESTAMP, TimeUnit.NANOSECONDS.toMillis(event.timestampNanos()), writer);
        writer.writeKey(STREAM_ID);
        bulk(event.streamIdLengthBytes(), event::copyStreamId, writer);
        writer.writeKey(EVENT_NAME);
        bulk(event.nameLengthBytes(), event::copyName, writer);
        writer.writeKey(METADATA);
        prefix(event.keepMetadata(), maxBytes, writer);
        writer.writeKey(PAYLOAD);
        prefix(event.keepPayload(), maxBytes, writer);
        entry(METADATA_BYTES, event.metadataLengthBytes(), writer);
        entry(PAYLOAD_BYTES, event.payloadLengthBytes(), writer);
        if (isErased) {
            writer.writeKey(ERASED);
            writer.writeBulkString(event.storedName());
        }
    }

    private static void bulk(int lengthBytes, Consumer<ByteBuffer> copy, RespWriter writer) {
        ByteBuffer target = writer.beginBulk(lengthBytes);
        copy.accept(target);
        writer.endBulk(target, lengthBytes);
    }

    private static void prefix(StoredBytes value, int maxBytes, RespWriter writer) {
        int lengthBytes = Math.min(value.lengthBytes(), maxBytes);
        try (value) {
            ByteBuffer target = writer.beginBulk(lengthBytes);
            value.copy(0, target);
            writer.endBulk(target, lengthBytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Starts the reply to a scan. The caller then writes the events and the later fields. */
    public static void writePageHeader(
            boolean hasMore, int count, int laterFields, RespWriter writer) {
        writer.writeMapHeader(2 + laterFields);
        writer.writeKey(HAS_MORE);
        writer.writeBoolean(hasMore);
        writer.writeKey(EVENTS);
        writer.writeArrayHeader(count);
    }

    /**
     * Starts a filtered poll's result. The caller then writes the events and {@link
     * #writeNextPosition}.
     */
    public static void writePollHeader(int count, RespWriter writer) {
        writer.writeMapHeader(2);
        writer.writeKey(EVENTS);
        writer.writeArrayHeader(count);
    }

    /** Writes the {@code next} field, the position at which to continue, after the events. */
    public static void writeNextPosition(long next, RespWriter writer) {
        writer.writeKey(NEXT);
        if (next >= 0) {
            writer.writeInteger(next);
        } else {
            writer.writeNull();
        }
    }

    private static void entry(ReplyKey key, long value, RespWriter writer) {
        writer.writeKey(key);
        writer.writeInteger(value);
    }

    private static void writeKey(Appended result, RespWriter writer) {
        writer.writeUuid(
                result.partitionKey().mostSignificantBits(),
                result.partitionKey().leastSignificantBits());
    }
}
