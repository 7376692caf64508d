package io.sierra.server.resp;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.protocol.reply.AppendedEvent;
import io.sierra.storage.read.EventView;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Encodes an event as the 11-entry map (12 if erased) of EGET, scans and subscriptions. The
 * constant bytes between values are pre-encoded. The event is assembled in an array and copied
 * once, which is several times faster than one buffer call per field.
 */
final class EventMapEncoder {
    /** Metadata and payloads up to this size are assembled in the array with the other fields. */
    private static final int SMALL_BYTES = 2 << 10;

    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final EventMapEncoder RESP2 = new EventMapEncoder(RespVersion.RESP2);
    private static final EventMapEncoder RESP3 = new EventMapEncoder(RespVersion.RESP3);
    private static final ThreadLocal<AsciiArray> ARRAYS = ThreadLocal.withInitial(AsciiArray::new);

    private final byte[] eventIdKey;
    private final byte[] beforeEventId;
    private final byte[] beforeEventIdOfErased;
    private final byte[] beforePartitionKey;
    private final byte[] beforePartitionId;
    private final byte[] beforeTransactionId;
    private final byte[] beforePartitionSequence;
    private final byte[] beforeStreamVersion;
    private final byte[] beforeTimestamp;
    private final byte[] beforeStreamId;
    private final byte[] beforeEventName;
    private final byte[] beforeMetadata;
    private final byte[] beforePayload;
    private final byte[] beforeErasedName;
    private final byte[] beforeAppendedId;
    private final byte[] beforeSimpleStreamId;

    private EventMapEncoder(RespVersion version) {
        boolean resp3 = version == RespVersion.RESP3;
        String uuid = resp3 ? "+" : "$36\r\n";
        String end = "\r\n";
        eventIdKey = ascii(key("event_id", resp3) + uuid);
        String eventId = end + key("event_id", resp3) + uuid;
        beforeEventId = ascii((resp3 ? "%11" : "*22") + eventId);
        beforeEventIdOfErased = ascii((resp3 ? "%12" : "*24") + eventId);
        beforePartitionKey = ascii(end + key("partition_key", resp3) + uuid);
        beforePartitionId = ascii(end + key("partition_id", resp3) + ':');
        beforeTransactionId = ascii(end + key("transaction_id", resp3) + uuid);
        beforePartitionSequence = ascii(end + key("partition_sequence", resp3) + ':');
        beforeStreamVersion = ascii(end + key("stream_version", resp3) + ':');
        beforeTimestamp = ascii(end + key("timestamp", resp3) + ':');
        beforeStreamId = ascii(end + key("stream_id", resp3) + '$');
        beforeEventName = ascii(end + key("event_name", resp3) + '$');
        beforeMetadata = ascii(end + key("metadata", resp3) + '$');
        beforePayload = ascii(end + key("payload", resp3) + '$');
        beforeErasedName = ascii(key("erased", resp3) + '$');
        beforeAppendedId = ascii((resp3 ? "%4" : "*8") + eventId);
        beforeSimpleStreamId = ascii(end + key("stream_id", resp3) + '+');
    }

    static EventMapEncoder of(RespVersion version) {
        return version == RespVersion.RESP3 ? RESP3 : RESP2;
    }

    void write(EventView event, RespWriter writer) {
        AsciiArray out = AsciiArray.ofThread();
        boolean isErased = event.isErased();
        out.put(isErased ? beforeEventIdOfErased : beforeEventId).eventId(event);
        out.put(beforePartitionKey).partitionKey(event);
        out.put(beforePartitionId).decimal(event.partitionId());
        out.put(beforeTransactionId).transactionId(event);
        out.put(beforePartitionSequence).decimal(event.partitionSequence());
        out.put(beforeStreamVersion).decimal(event.streamVersion());
        out.put(beforeTimestamp).timestamp(event);
        out.put(beforeStreamId).streamId(event);
        out.put(beforeEventName).name(event);
        out.put(beforeMetadata).metadata(event, writer);
        out.put(beforePayload).payload(event, writer);
        out.lineEnd();
        if (isErased) {
            out.put(beforeErasedName).storedName(event);
            out.lineEnd();
        }
        writer.bytes(out);
    }

    /** Writes the six map entries of the reply to a single append, which the event map also has. */
    void writePosition(Appended result, RespWriter writer) {
        AppendedEvent event = result.events().getFirst();
        EventId id = event.id();
        PartitionKey key = result.partitionKey();
        AsciiArray out = AsciiArray.ofThread();
        out.put(eventIdKey).uuid(id.mostSignificantBits(), id.leastSignificantBits());
        out.put(beforePartitionKey).uuid(key.mostSignificantBits(), key.leastSignificantBits());
        out.put(beforePartitionId).decimal(result.partitionId());
        out.put(beforePartitionSequence).decimal(result.firstPartitionSequence());
        out.put(beforeStreamVersion).decimal(event.streamVersion());
        out.put(beforeTimestamp).decimal(event.timestampMillis()).lineEnd();
        writer.bytes(out);
    }

    /**
     * Writes the four-entry map of each event of a transaction, with names as in {@link
     * RespWriter#writeName}.
     */
    void writeAppended(List<AppendedEvent> events, RespWriter writer) {
        AsciiArray out = AsciiArray.ofThread();
        for (AppendedEvent event : events) {
            EventId id = event.id();
            byte[] stream = event.streamId().utf8();
            out.put(beforeAppendedId).uuid(id.mostSignificantBits(), id.leastSignificantBits());
            if (writer.version() == RespVersion.RESP3 && RespWriter.isSafeAsSimple(stream)) {
                out.put(beforeSimpleStreamId);
            } else {
                out.put(beforeStreamId).decimal(stream.length).lineEnd();
            }
            out.put(stream).put(beforeStreamVersion).decimal(event.streamVersion());
            out.put(beforeTimestamp).decimal(event.timestampMillis()).lineEnd();
            if (out.lengthBytes() >= 2 * SMALL_BYTES) {
                writer.bytes(out);
            }
        }
        writer.bytes(out);
    }

    private static String key(String name, boolean resp3) {
        return resp3 ? "+" + name + "\r\n" : "$" + name.length() + "\r\n" + name + "\r\n";
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /** Assembles an event. The method for a string field writes its length and its bytes. */
    static final class AsciiArray {
        /** Fits the fixed fields and keys, the longest stream id and name, and two small values. */
        private static final int LENGTH_BYTES = 1024 + 2 * 255 + 2 * SMALL_BYTES;

        private final byte[] array = new byte[LENGTH_BYTES];
        private int lengthBytes;

        /** Returns the calling thread's array, emptied. */
        static AsciiArray ofThread() {
            return ARRAYS.get().clear();
        }

        AsciiArray clear() {
            lengthBytes = 0;
            return this;
        }

        byte[] array() {
            return array;
        }

        int lengthBytes() {
            return lengthBytes;
        }

        /** Reserves bytes for the caller to fill, and returns their offset. */
        private int take(int takenBytes) {
            int offset = lengthBytes;
            lengthBytes += takenBytes;
            return offset;
        }

        AsciiArray put(byte[] bytes) {
            System.arraycopy(bytes, 0, array, take(bytes.length), bytes.length);
            return this;
        }

        AsciiArray put(char ascii) {
            array[lengthBytes++] = (byte) ascii;
            return this;
        }

        void eventId(EventView event) {
            uuid(event.eventIdMostSignificantBits(), event.eventIdLeastSignificantBits());
        }

        void partitionKey(EventView event) {
            uuid(event.partitionKeyMostSignificantBits(), event.partitionKeyLeastSignificantBits());
        }

        void transactionId(EventView event) {
            uuid(
                    event.transactionIdMostSignificantBits(),
                    event.transactionIdLeastSignificantBits());
        }

        void timestamp(EventView event) {
            decimal(Math.floorDiv(event.timestampNanos(), NANOS_PER_MILLI));
        }

        void streamId(EventView event) {
            int length = event.streamIdLengthBytes();
            decimal(length).lineEnd();
            event.copyStreamId(array, take(length));
        }

        void name(EventView event) {
            int length = event.nameLengthBytes();
            decimal(length).lineEnd();
            event.copyName(array, take(length));
        }

        void storedName(EventView event) {
            byte[] name = event.storedName();
            decimal(name.length).lineEnd();
            put(name);
        }

        /**
         * Appends small metadata. Otherwise flushes the array and passes the value to the writer.
         */
        void metadata(EventView event, RespWriter writer) {
            int length = event.metadataLengthBytes();
            decimal(length).lineEnd();
            if (length <= SMALL_BYTES) {
                event.copyMetadata(array, take(length));
            } else {
                writer.bytes(this);
                writer.value(length, event::copyMetadata, event::keepMetadata);
            }
        }

        /** Like {@link #metadata}. */
        void payload(EventView event, RespWriter writer) {
            int length = event.payloadLengthBytes();
            decimal(length).lineEnd();
            if (length <= SMALL_BYTES) {
                event.copyPayload(array, take(length));
            } else {
                writer.bytes(this);
                writer.value(length, event::copyPayload, event::keepPayload);
            }
        }

        private void uuid(long mostSignificantBits, long leastSignificantBits) {
            UuidWriter.write(
                    mostSignificantBits, leastSignificantBits, array, take(UuidWriter.LENGTH));
        }

        AsciiArray decimal(long value) {
            lengthBytes = DecimalWriter.write(value, array, lengthBytes);
            return this;
        }

        void lineEnd() {
            array[lengthBytes++] = '\r';
            array[lengthBytes++] = '\n';
        }
    }
}
