package io.sierra.protocol.consumer;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.TreeSet;
import java.util.zip.CRC32C;

/**
 * The token with which a consumer resumes the feed ({@code EFEED}), which merges the events of all
 * partitions. It holds a position for each partition. Its text is the unpadded, URL-safe Base64
 * encoding of:
 *
 * <pre>
 * u8      version (1)
 * u32     filter hash
 * varint  partition count
 * for each partition:
 *   varint  next sequence
 *   u32     hash of the preceding event; absent if the next sequence is 0
 * u32     CRC32C of the preceding bytes
 * </pre>
 *
 * @param filterHash identifies the filter of the feed; see {@link #filterHashOf}
 * @param next by partition id, the first sequence that the consumer has not passed
 * @param hashes by partition id, the {@link EventHash} of the event before {@code next}
 */
public record FeedToken(int filterHash, long[] next, int[] hashes) {
    private static final byte VERSION = 1;
    private static final int MAX_VARINT_BYTES = 9;
    private static final int MAX_PARTITIONS = 1 << 16;
    private static final String MALFORMED = "is truncated, altered or not from EFEED";

    public static FeedToken atStart(int filterHash, int partitionCount) {
        return new FeedToken(filterHash, new long[partitionCount], new int[partitionCount]);
    }

    /** Hashes a filter, ignoring the order of its event names and duplicates among them. */
    public static int filterHashOf(List<byte[]> names, byte[] streamPrefix) {
        TreeSet<byte[]> sorted = new TreeSet<>(Arrays::compareUnsigned);
        sorted.addAll(names);
        CRC32C checksum = new CRC32C();
        update(checksum, streamPrefix);
        sorted.forEach(name -> update(checksum, name));
        return (int) checksum.getValue();
    }

    private static void update(CRC32C checksum, byte[] field) {
        checksum.update(ByteBuffer.allocate(Integer.BYTES).putInt(field.length).array());
        checksum.update(field);
    }

    public int partitionCount() {
        return next.length;
    }

    /** Returns a token with its own arrays. */
    public FeedToken copy() {
        return new FeedToken(filterHash, next.clone(), hashes.clone());
    }

    public String encode() {
        ByteBuffer out = ByteBuffer.allocate(maxBytes(next.length));
        out.put(VERSION).putInt(filterHash);
        putVarint(out, next.length);
        for (int id = 0; id < next.length; id++) {
            putVarint(out, next[id]);
            if (next[id] > 0) {
                out.putInt(hashes[id]);
            }
        }
        out.putInt(checksumOf(out.array(), out.position()));
        return Base64.getUrlEncoder()
                .withoutPadding()
                .encodeToString(Arrays.copyOf(out.array(), out.position()));
    }

    /**
     * Parses the ASCII text of a token.
     *
     * @throws IllegalArgumentException with a message that completes "the token …"
     */
    public static FeedToken decode(byte[] text) {
        ByteBuffer in = verifiedContent(text);
        if (in.get() != VERSION) {
            throw new IllegalArgumentException("is from a newer release or from another command");
        }
        try {
            int filterHash = in.getInt();
            long count = getVarint(in);
            if (count > in.remaining()) {
                throw new IllegalArgumentException(MALFORMED);
            }
            FeedToken token = atStart(filterHash, (int) count);
            for (int id = 0; id < count; id++) {
                token.next[id] = getVarint(in);
                token.hashes[id] = token.next[id] > 0 ? in.getInt() : EventHash.UNKNOWN;
            }
            if (in.hasRemaining()) {
                throw new IllegalArgumentException(MALFORMED);
            }
            return token;
        } catch (BufferUnderflowException e) {
            throw new IllegalArgumentException(MALFORMED, e);
        }
    }

    /** Decodes the text, verifies its checksum, and returns the bytes before the checksum. */
    private static ByteBuffer verifiedContent(byte[] text) {
        if (text.length > 2 * maxBytes(MAX_PARTITIONS)) {
            throw new IllegalArgumentException(MALFORMED);
        }
        byte[] bytes;
        try {
            bytes = Base64.getUrlDecoder().decode(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(MALFORMED, e);
        }
        int length = bytes.length - Integer.BYTES;
        if (length < 1 || ByteBuffer.wrap(bytes).getInt(length) != checksumOf(bytes, length)) {
            throw new IllegalArgumentException(MALFORMED);
        }
        return ByteBuffer.wrap(bytes, 0, length);
    }

    private static int maxBytes(int partitionCount) {
        return 1 + Integer.BYTES + (partitionCount + 1) * (MAX_VARINT_BYTES + Integer.BYTES);
    }

    private static int checksumOf(byte[] bytes, int length) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes, 0, length);
        return (int) checksum.getValue();
    }

    private static void putVarint(ByteBuffer out, long value) {
        long rest = value;
        for (; rest >= 0x80; rest >>>= 7) {
            out.put((byte) (rest | 0x80));
        }
        out.put((byte) rest);
    }

    private static long getVarint(ByteBuffer in) {
        long value = 0;
        for (int i = 0; i < MAX_VARINT_BYTES; i++) {
            byte part = in.get();
            value |= (long) (part & 0x7F) << (7 * i);
            if (part >= 0) {
                return value;
            }
        }
        throw new IllegalArgumentException(MALFORMED);
    }
}
