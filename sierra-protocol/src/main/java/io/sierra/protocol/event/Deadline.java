package io.sierra.protocol.event;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.protocol.version.ExpectedVersion;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * An event to append at a later time, unless its stream has changed by then.
 *
 * <p>A deadline is stored as a <em>record</em>: an event of the system stream {@code
 * $deadline-<stream>}, under the stream's partition key. Only the last record counts. Its payload
 * holds the time as the client gave it, so that a retry has the same contents. Its metadata holds
 * the version that the stream must still have, which the leader adds.
 *
 * <p>Applications may have ordinary streams with the same prefix, so only an event's contents show
 * that it is a record.
 *
 * @param isRelative true if {@code millis} counts from the record's timestamp instead of 1970
 */
public record Deadline(
        boolean isRelative, long millis, byte[] name, byte[] metadata, byte[] payload) {
    public static final String PREFIX = SystemStreamKind.DEADLINE_PREFIX;

    /** Maximum id length of a stream that has a deadline. */
    public static final int MAX_STREAM_LENGTH_BYTES = StreamId.MAX_LENGTH_BYTES - PREFIX.length();

    static final String CANCELLED_NAME = "DeadlineCancelled";

    private static final byte[] SET = "DeadlineSet".getBytes(UTF_8);
    private static final byte[] CANCELLED = CANCELLED_NAME.getBytes(UTF_8);
    private static final byte[] NONE = {};
    private static final String VERSION_START = "{\"stream_version\":";

    /** First bytes of a record's payload: "DLN" and the format version. */
    private static final int MAGIC = 0x444C_4E01;

    private static final int HEADER_BYTES = 3 * Integer.BYTES + 1 + Long.BYTES;

    /** Inverts only random bits of an id, so that its version and partition hash stay valid. */
    private static final long ID_MASK = 0x2B5D_96C3_A7E1L;

    /** Returns true if the first {@code lengthBytes} of an id or pattern start with the prefix. */
    public static boolean hasPrefix(byte[] utf8, int lengthBytes) {
        return SystemStreamKind.of(utf8, lengthBytes) == SystemStreamKind.DEADLINE;
    }

    /** Returns true if a stream with this id may hold records. */
    public static boolean isRecordStream(StreamId stream) {
        return hasPrefix(stream.utf8(), stream.lengthBytes() - 1);
    }

    public static boolean isAllowedOn(StreamId stream) {
        return stream.utf8()[0] != '$' && stream.lengthBytes() <= MAX_STREAM_LENGTH_BYTES;
    }

    public static StreamId recordStreamOf(StreamId stream) {
        return StreamId.of(PREFIX + stream);
    }

    /** Returns the stream that a record stream belongs to, and any other stream unchanged. */
    public static StreamId streamOf(StreamId stream) {
        return isRecordStream(stream)
                ? StreamId.ofUtf8(
                        Arrays.copyOfRange(stream.utf8(), PREFIX.length(), stream.lengthBytes()))
                : stream;
    }

    /** Maps the id of a record to the id of the event that it fires, and vice versa. */
    public static EventId pairedId(EventId id) {
        return new EventId(id.mostSignificantBits(), id.leastSignificantBits() ^ ID_MASK);
    }

    /** Creates the record of this deadline. {@code eventId} is the id of the event to fire. */
    public NewEvent toRecord(StreamId stream, @Nullable EventId eventId) {
        ByteBuffer bytes =
                ByteBuffer.allocate(HEADER_BYTES + name.length + metadata.length + payload.length);
        bytes.putInt(MAGIC).put((byte) (isRelative ? 1 : 0)).putLong(millis);
        bytes.putInt(name.length).put(name).putInt(metadata.length).put(metadata).put(payload);
        return record(stream, SET, eventId, bytes.array());
    }

    /** Creates a record that cancels the stream's deadline. */
    public static NewEvent cancellation(StreamId stream, @Nullable EventId eventId) {
        return record(stream, CANCELLED, eventId, NONE);
    }

    private static NewEvent record(
            StreamId stream, byte[] name, @Nullable EventId eventId, byte[] payload) {
        EventId id = eventId == null ? null : pairedId(eventId);
        return new NewEvent(
                recordStreamOf(stream),
                name,
                id,
                ExpectedVersion.any(),
                NewEvent.NOW,
                payload,
                NONE);
    }

    /** Returns true if this class created the event. A client's event never qualifies. */
    @SuppressWarnings("ReferenceEquality") // a client can send equal bytes, but not these arrays
    public static boolean isCreatedHere(NewEvent event) {
        return event.name() == SET || event.name() == CANCELLED;
    }

    /** Returns true if an event to append has the form of a record. */
    public static boolean isRecord(NewEvent event, PartitionKey key) {
        if (!isRecordStream(event.streamId())) {
            return false;
        }
        byte[] payload = event.payload();
        if (payload.length == 0 && event.metadata().length == 0) {
            return Arrays.equals(event.name(), CANCELLED) && isRecordKey(event.streamId(), key);
        }
        return (payload.length >= HEADER_BYTES && ByteBuffer.wrap(payload).getInt() == MAGIC)
                || isStoredRecord(event.name(), event.metadata());
    }

    /** Returns true if a stored, unerased event of a record stream is a record. */
    public static boolean isStoredRecord(byte[] name, byte[] metadata) {
        return isRecordName(name) && streamVersionIn(metadata) >= 0;
    }

    /** Returns false for the key that derives from the prefixed id, which records do not use. */
    public static boolean isRecordKey(StreamId records, PartitionKey key) {
        return !key.equals(records.defaultPartitionKey());
    }

    public static boolean isRecordName(byte[] name) {
        return Arrays.equals(name, SET) || Arrays.equals(name, CANCELLED);
    }

    /** Returns a copy of a record that requires its stream to keep the given version. */
    public static NewEvent withStreamVersion(NewEvent record, long version, long timestampMillis) {
        return new NewEvent(
                record.streamId(),
                record.name(),
                record.id(),
                record.expectedVersion(),
                timestampMillis,
                record.payload(),
                (VERSION_START + version + "}").getBytes(UTF_8));
    }

    /**
     * Returns the stored form of the last version, possibly -1, of a stream without events. No
     * stream reaches that number, so release 0.4.0 sees a finished deadline.
     */
    public static long storedVersionOfAbsent(long lastVersion) {
        return Long.MAX_VALUE - 1 - lastVersion;
    }

    /** Returns the version that the stream must keep, given the version that a record stores. */
    public static long requiredVersion(long storedVersion) {
        return Math.min(storedVersion, storedVersionOfAbsent(storedVersion));
    }

    /** Returns the stored version in a record's metadata, or -1 if there is none. */
    public static long streamVersionIn(byte[] metadata) {
        String text = new String(metadata, UTF_8);
        try {
            return text.startsWith(VERSION_START) && text.endsWith("}")
                    ? Long.parseLong(text, VERSION_START.length(), text.length() - 1, 10)
                    : -1;
        } catch (NumberFormatException e) {
            return -1;
        }
    }

    /** Parses a record's payload. Returns null if it sets no deadline. */
    public static @Nullable Deadline parse(byte[] recordPayload) {
        ByteBuffer in = ByteBuffer.wrap(recordPayload);
        try {
            return in.remaining() < HEADER_BYTES || in.getInt() != MAGIC
                    ? null
                    : new Deadline(
                            in.get() == 1,
                            in.getLong(),
                            take(in, in.getInt()),
                            take(in, in.getInt()),
                            take(in, in.remaining()));
        } catch (BufferUnderflowException e) {
            return null;
        }
    }

    private static byte[] take(ByteBuffer in, int lengthBytes) {
        if (lengthBytes < 0 || lengthBytes > in.remaining()) {
            throw new BufferUnderflowException();
        }
        byte[] bytes = new byte[lengthBytes];
        in.get(bytes);
        return bytes;
    }

    /** Returns the due time in milliseconds since 1970, given the timestamp of the record. */
    public long dueMillis(long recordMillis) {
        return isRelative ? recordMillis + millis : millis;
    }
}
