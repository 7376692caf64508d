package io.sierra.server.resp;

import io.netty.buffer.ByteBuf;
import io.sierra.server.text.Utf8;
import io.sierra.storage.read.StoredBytes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Sends the field names and values of a large Redis Streams entry in chunks, straight from its
 * stored payload, as bulk strings. It omits the last line end, because a reply must not end with a
 * streamed value.
 */
final class StreamedEntryFields implements StreamedValue {
    private static final short CRLF = ('\r' << 8) | '\n';

    /** The type byte and the two line ends of a bulk string. */
    private static final int FRAMING_BYTES = 1 + 2 * Short.BYTES;

    private static final int MAX_HEADER_BYTES = 32;

    private final StoredBytes payload;
    private final EntryFieldCursor cursor;
    private final long lengthBytes;
    private EntryFieldCursor.@Nullable Field current;
    private int offset;

    private StreamedEntryFields(StoredBytes payload, EntryFieldCursor cursor, long lengthBytes) {
        this.payload = payload;
        this.cursor = cursor;
        this.lengthBytes = lengthBytes;
    }

    /**
     * Writes the array of fields, and takes ownership of the payload. Returns false, and writes
     * nothing, if the payload is in neither format of {@link EntryFieldsCodec}.
     */
    static boolean write(StoredBytes payload, RespWriter out) {
        StreamedEntryFields value = null;
        try {
            EntryFieldCursor cursor = new EntryFieldCursor(payload);
            long length = 0;
            for (EntryFieldCursor.Field field = cursor.next();
                    field != null;
                    field = cursor.next()) {
                int bytes = field.lengthBytes();
                length += (long) FRAMING_BYTES + Integer.toString(bytes).length() + bytes;
            }
            if (!cursor.isComplete() || !(cursor.isBinary() || Utf8.isValid(payload))) {
                return false;
            }
            out.writeArrayHeader(cursor.count());
            cursor.rewind();
            value = new StreamedEntryFields(payload, cursor, length - Short.BYTES);
            out.longValue(value);
            out.lineEnd();
            return true;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            if (value == null) {
                payload.close();
            }
        }
    }

    @Override
    public long lengthBytes() {
        return lengthBytes;
    }

    @Override
    public int heapBytes() {
        return EntryFieldCursor.WINDOW_BYTES + payload.heapBytes();
    }

    @Override
    public void writeNext(ByteBuf out, int wantedBytes) {
        EntryFieldCursor.Field field = current;
        if (field == null || offset == field.end()) {
            if (field != null) {
                out.writeShort(CRLF);
            }
            field = Objects.requireNonNull(cursor.next());
            current = field;
            offset = field.start();
            out.ensureWritable(MAX_HEADER_BYTES).writeByte('$');
            DecimalWriter.write(field.lengthBytes(), out);
            out.writeShort(CRLF);
            return;
        }
        int room = Math.max(wantedBytes, EntryFieldCursor.MAX_CHARACTER_BYTES);
        ByteBuffer target = out.ensureWritable(room).internalNioBuffer(out.writerIndex(), room);
        int start = target.position();
        offset = cursor.copy(field, offset, target);
        out.writerIndex(out.writerIndex() + target.position() - start);
    }

    @Override
    public void close() {
        payload.close();
    }
}
