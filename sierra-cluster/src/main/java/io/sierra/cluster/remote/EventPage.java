package io.sierra.cluster.remote;

import io.sierra.cluster.remote.ResponseMemoryLimiter.Reservation;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.StoredBytes;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over consecutive events in a message between nodes. Each event is little-endian:
 *
 * <pre>
 * offset size field
 *      0   16 event id
 *     16   16 partition key
 *     32   16 transaction id
 *     48    8 partition sequence
 *     56    8 stream version
 *     64    8 timestamp, nanoseconds since the Unix epoch
 *     72    4 partition id
 *     76   16 lengths of stream id, name, metadata and payload, 4 bytes each
 *     92      stream id, name, metadata and payload
 * </pre>
 *
 * <p>An erased event has the bits of its name length inverted, and carries its stored name.
 *
 * <p>A header without a stream id stands for the sequences that an index has skipped, from its
 * sequence to its version, exclusive. Only the response to a request with a query has such headers.
 *
 * <p>The accessors return the current event; call {@link #next} before using them.
 */
final class EventPage implements EventView {
    private static final int EVENT_ID = 0;
    private static final int PARTITION_KEY = EVENT_ID + 2 * Long.BYTES;
    private static final int TRANSACTION_ID = PARTITION_KEY + 2 * Long.BYTES;
    private static final int SEQUENCE = TRANSACTION_ID + 2 * Long.BYTES;
    private static final int VERSION = SEQUENCE + Long.BYTES;
    private static final int TIMESTAMP = VERSION + Long.BYTES;
    private static final int PARTITION_ID = TIMESTAMP + Long.BYTES;
    private static final int STREAM_ID_LENGTH = PARTITION_ID + Integer.BYTES;
    private static final int NAME_LENGTH = STREAM_ID_LENGTH + Integer.BYTES;
    private static final int METADATA_LENGTH = NAME_LENGTH + Integer.BYTES;
    private static final int PAYLOAD_LENGTH = METADATA_LENGTH + Integer.BYTES;
    private static final int HEADER_LENGTH = PAYLOAD_LENGTH + Integer.BYTES;

    private static final byte[] ERASED_NAME =
            Tombstone.ERASED_NAME.getBytes(StandardCharsets.UTF_8);

    private final ByteBuffer bytes;
    private final @Nullable Reservation reservation;
    private int start;
    private int end;

    /** Creates a cursor over the events in the remaining bytes of {@code source}. */
    EventPage(ByteBuffer source) {
        this(source, /* reservation= */ null);
    }

    /** Creates a cursor whose retained values keep {@code reservation}, instead of being copied. */
    EventPage(ByteBuffer source, @Nullable Reservation reservation) {
        this.bytes = source.slice().order(ByteOrder.LITTLE_ENDIAN);
        this.reservation = reservation;
    }

    /** Returns the number of bytes that {@link #write} writes. */
    static int lengthOf(EventView event) {
        return HEADER_LENGTH
                + event.streamIdLengthBytes()
                + (event.isErased() ? event.storedName().length : event.nameLengthBytes())
                + event.metadataLengthBytes()
                + event.payloadLengthBytes();
    }

    static void write(EventView event, MessageWriter out) {
        writeHead(event, out);
        event.copyMetadata(out.ensureCapacity(event.metadataLengthBytes()));
        event.copyPayload(out.ensureCapacity(event.payloadLengthBytes()));
    }

    /** Writes what precedes an event's metadata and payload. */
    static void writeHead(EventView event, MessageWriter out) {
        byte[] name = event.storedName();
        out.ensureCapacity(HEADER_LENGTH)
                .putLong(event.eventIdMostSignificantBits())
                .putLong(event.eventIdLeastSignificantBits())
                .putLong(event.partitionKeyMostSignificantBits())
                .putLong(event.partitionKeyLeastSignificantBits())
                .putLong(event.transactionIdMostSignificantBits())
                .putLong(event.transactionIdLeastSignificantBits())
                .putLong(event.partitionSequence())
                .putLong(event.streamVersion())
                .putLong(event.timestampNanos())
                .putInt(event.partitionId())
                .putInt(event.streamIdLengthBytes())
                .putInt(event.isErased() ? ~name.length : name.length)
                .putInt(event.metadataLengthBytes())
                .putInt(event.payloadLengthBytes());
        event.copyStreamId(out.ensureCapacity(event.streamIdLengthBytes()));
        out.ensureCapacity(name.length).put(name);
    }

    static void writeSkipped(long first, long end, MessageWriter out) {
        out.ensureCapacity(HEADER_LENGTH)
                .put(new byte[SEQUENCE])
                .putLong(first)
                .putLong(end)
                .put(new byte[HEADER_LENGTH - TIMESTAMP]);
    }

    /** Returns true if the current entry is a range of skipped sequences instead of an event. */
    boolean isSkipped() {
        return streamIdLengthBytes() == 0;
    }

    long skippedEnd() {
        return int64(VERSION);
    }

    /** Consumes the page, and returns true if an index has skipped any sequences. */
    boolean hasSkipped() {
        while (next()) {
            if (isSkipped()) {
                return true;
            }
        }
        return false;
    }

    /** Consumes the page, and returns true if a sequence is in a skipped range, after its start. */
    boolean skipsAcross(long sequence) {
        while (next() && partitionSequence() < sequence) {
            if (isSkipped() && sequence < skippedEnd()) {
                return true;
            }
        }
        return false;
    }

    /** Advances to the next event; returns false if there is none. */
    boolean next() {
        start = end;
        if (start == bytes.limit()) {
            return false;
        }
        end = payloadStart() + payloadLengthBytes();
        return true;
    }

    /** Consumes an ascending page, and returns the bytes of the events in a range of sequences. */
    ByteBuffer within(ScanRange sequences) {
        int from = 0;
        while (next() && partitionSequence() <= sequences.last()) {
            from = partitionSequence() < sequences.first() ? end : from;
        }
        return bytes.slice(from, start - from);
    }

    boolean hasMore() {
        return end < bytes.limit();
    }

    private long int64(int field) {
        return bytes.getLong(start + field);
    }

    private int int32(int field) {
        return bytes.getInt(start + field);
    }

    private void copy(int offset, int length, ByteBuffer target) {
        target.put(bytes.slice(offset, length));
    }

    private int nameStart() {
        return start + HEADER_LENGTH + streamIdLengthBytes();
    }

    private int metadataStart() {
        return nameStart() + storedNameLengthBytes();
    }

    private int storedNameLengthBytes() {
        int length = int32(NAME_LENGTH);
        return length < 0 ? ~length : length;
    }

    private int payloadStart() {
        return metadataStart() + metadataLengthBytes();
    }

    @Override
    public long eventIdMostSignificantBits() {
        return int64(EVENT_ID);
    }

    @Override
    public long eventIdLeastSignificantBits() {
        return int64(EVENT_ID + Long.BYTES);
    }

    @Override
    public long partitionKeyMostSignificantBits() {
        return int64(PARTITION_KEY);
    }

    @Override
    public long partitionKeyLeastSignificantBits() {
        return int64(PARTITION_KEY + Long.BYTES);
    }

    @Override
    public int partitionId() {
        return int32(PARTITION_ID);
    }

    @Override
    public long transactionIdMostSignificantBits() {
        return int64(TRANSACTION_ID);
    }

    @Override
    public long transactionIdLeastSignificantBits() {
        return int64(TRANSACTION_ID + Long.BYTES);
    }

    @Override
    public long partitionSequence() {
        return int64(SEQUENCE);
    }

    @Override
    public long streamVersion() {
        return int64(VERSION);
    }

    @Override
    public long timestampNanos() {
        return int64(TIMESTAMP);
    }

    @Override
    public int streamIdLengthBytes() {
        return int32(STREAM_ID_LENGTH);
    }

    @Override
    public boolean isErased() {
        return int32(NAME_LENGTH) < 0;
    }

    @Override
    public byte[] storedName() {
        byte[] name = new byte[storedNameLengthBytes()];
        bytes.get(nameStart(), name);
        return name;
    }

    @Override
    public int nameLengthBytes() {
        return isErased() ? ERASED_NAME.length : storedNameLengthBytes();
    }

    @Override
    public int metadataLengthBytes() {
        return int32(METADATA_LENGTH);
    }

    @Override
    public int payloadLengthBytes() {
        return int32(PAYLOAD_LENGTH);
    }

    @Override
    public void copyStreamId(ByteBuffer target) {
        copy(start + HEADER_LENGTH, streamIdLengthBytes(), target);
    }

    @Override
    public void copyName(ByteBuffer target) {
        if (isErased()) {
            target.put(ERASED_NAME);
        } else {
            copy(nameStart(), storedNameLengthBytes(), target);
        }
    }

    @Override
    public void copyMetadata(ByteBuffer target) {
        copy(metadataStart(), metadataLengthBytes(), target);
    }

    @Override
    public void copyPayload(ByteBuffer target) {
        copy(payloadStart(), payloadLengthBytes(), target);
    }

    @Override
    public StoredBytes keepMetadata() {
        return reservation == null
                ? EventView.super.keepMetadata()
                : new ResponseSlice(
                        bytes.slice(metadataStart(), metadataLengthBytes()), reservation);
    }

    @Override
    public StoredBytes keepPayload() {
        return reservation == null
                ? EventView.super.keepPayload()
                : new ResponseSlice(bytes.slice(payloadStart(), payloadLengthBytes()), reservation);
    }
}
