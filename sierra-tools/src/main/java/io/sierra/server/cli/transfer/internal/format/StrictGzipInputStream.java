package io.sierra.server.cli.transfer.internal.format;

import java.io.IOException;
import java.io.InputStream;
import java.util.zip.CRC32;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;

/**
 * Decompresses a gzip file (RFC 1952) with one or more concatenated members. Unlike the JDK's
 * stream, which treats garbage after a member as the end of the file, this one throws.
 */
public final class StrictGzipInputStream extends InputStream {
    public static final int MAGIC = 0x8b1f;

    private static final int BUFFER_BYTES = 1 << 16;
    private static final int DEFLATE = 8;
    private static final int TIME_AND_SYSTEM_BYTES = 6;

    private static final int HAS_HEADER_CHECKSUM = 1 << 1;
    private static final int HAS_EXTRA_FIELD = 1 << 2;
    private static final int HAS_NAME = 1 << 3;
    private static final int HAS_COMMENT = 1 << 4;

    private final InputStream in;
    private final Inflater inflater = new Inflater(/* nowrap= */ true);
    private final CRC32 checksum = new CRC32();
    private final byte[] compressed = new byte[BUFFER_BYTES];
    private int next;
    private int end;

    /** The file offset of the first byte in {@link #compressed}. */
    private long fileOffset;

    private long memberOffset;
    private boolean isInMember;

    /** Creates a decompressor that takes ownership of {@code in}. */
    public StrictGzipInputStream(InputStream in) {
        this.in = in;
    }

    @Override
    public int read() throws IOException {
        byte[] single = new byte[1];
        return read(single, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(single[0]);
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        while (length > 0 && (isInMember || beginMember())) {
            int count = inflateInto(target, offset, length);
            if (count > 0) {
                checksum.update(target, offset, count);
                return count;
            }
            if (inflater.finished()) {
                endMember();
            }
        }
        return length == 0 ? 0 : -1;
    }

    private int inflateInto(byte[] target, int offset, int length) throws IOException {
        try {
            if (inflater.needsInput()) {
                requireMore();
                inflater.setInput(compressed, next, end - next);
                next = end;
            }
            return inflater.inflate(target, offset, length);
        } catch (DataFormatException e) {
            throw corrupt(String.valueOf(e.getMessage()));
        }
    }

    /** Reads the next member's header; returns false at the end of the file. */
    private boolean beginMember() throws IOException {
        if (!hasMore()) {
            return false;
        }
        memberOffset = fileOffset + next;
        if (readLittleEndian(2) != MAGIC) {
            throw new IOException(
                    "expected a gzip member at offset %d of the file, but found other data"
                            .formatted(memberOffset));
        }
        if (readLittleEndian(1) != DEFLATE) {
            throw corrupt("unknown compression method");
        }
        int flags = (int) readLittleEndian(1);
        skipBytes(TIME_AND_SYSTEM_BYTES);
        if ((flags & HAS_EXTRA_FIELD) != 0) {
            skipBytes(readLittleEndian(2));
        }
        if ((flags & HAS_NAME) != 0) {
            skipText();
        }
        if ((flags & HAS_COMMENT) != 0) {
            skipText();
        }
        if ((flags & HAS_HEADER_CHECKSUM) != 0) {
            skipBytes(2);
        }
        isInMember = true;
        return true;
    }

    private void endMember() throws IOException {
        next = end - inflater.getRemaining();
        long lengthBytes = inflater.getBytesWritten() & 0xFFFF_FFFFL;
        if (readLittleEndian(Integer.BYTES) != checksum.getValue()
                || readLittleEndian(Integer.BYTES) != lengthBytes) {
            throw corrupt("checksum mismatch, so the lines already read from it may be wrong");
        }
        inflater.reset();
        checksum.reset();
        isInMember = false;
    }

    private long readLittleEndian(int lengthBytes) throws IOException {
        long number = 0;
        for (int i = 0; i < lengthBytes; i++) {
            requireMore();
            number |= Byte.toUnsignedLong(compressed[next++]) << (i * Byte.SIZE);
        }
        return number;
    }

    private void skipBytes(long lengthBytes) throws IOException {
        for (long i = 0; i < lengthBytes; i++) {
            readLittleEndian(1);
        }
    }

    private void skipText() throws IOException {
        while (readLittleEndian(1) != 0) {
            // Skip to the terminating zero byte.
        }
    }

    private void requireMore() throws IOException {
        if (!hasMore()) {
            throw corrupt("unexpected end of file");
        }
    }

    private boolean hasMore() throws IOException {
        while (next == end) {
            fileOffset += end;
            next = 0;
            end = 0;
            int count = in.read(compressed);
            if (count < 0) {
                return false;
            }
            end = count;
        }
        return true;
    }

    private IOException corrupt(String problem) {
        return new IOException(
                "the gzip member at offset %d of the file is corrupt: %s"
                        .formatted(memberOffset, problem));
    }

    @Override
    public void close() throws IOException {
        inflater.end();
        in.close();
    }
}
