package io.sierra.server.resp;

import io.netty.buffer.ByteBuf;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/** Writes UUIDs as text without allocating. */
public final class UuidWriter {
    public static final int LENGTH = 36;

    /** The low four bits of each of eight bytes. */
    private static final long NIBBLES = 0x0F0F_0F0F_0F0F_0F0FL;

    /** The value 1 in each of eight bytes. */
    private static final long ONES = 0x0101_0101_0101_0101L;

    /** The number of ASCII codes between {@code 9} and {@code a}. */
    private static final int GAP_BEFORE_LETTERS = 'a' - '9' - 1;

    private static final VarHandle LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle INT =
            MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

    private UuidWriter() {}

    /** Writes {@value #LENGTH} lower-case characters, hyphenated 8-4-4-4-12. */
    public static void write(long mostSignificantBits, long leastSignificantBits, ByteBuf out) {
        out.ensureWritable(LENGTH);
        long second = digits(mostSignificantBits);
        long third = digits(leastSignificantBits >>> Integer.SIZE);
        out.writeLong(digits(mostSignificantBits >>> Integer.SIZE));
        out.writeByte('-');
        out.writeInt((int) (second >>> Integer.SIZE));
        out.writeByte('-');
        out.writeInt((int) second);
        out.writeByte('-');
        out.writeInt((int) (third >>> Integer.SIZE));
        out.writeByte('-');
        out.writeInt((int) third);
        out.writeLong(digits(leastSignificantBits));
    }

    public static void write(
            long mostSignificantBits, long leastSignificantBits, byte[] out, int offset) {
        long second = digits(mostSignificantBits);
        long third = digits(leastSignificantBits >>> Integer.SIZE);
        LONG.set(out, offset, digits(mostSignificantBits >>> Integer.SIZE));
        out[offset + 8] = '-';
        INT.set(out, offset + 9, (int) (second >>> Integer.SIZE));
        out[offset + 13] = '-';
        INT.set(out, offset + 14, (int) second);
        out[offset + 18] = '-';
        INT.set(out, offset + 19, (int) (third >>> Integer.SIZE));
        out[offset + 23] = '-';
        INT.set(out, offset + 24, (int) third);
        LONG.set(out, offset + 28, digits(leastSignificantBits));
    }

    /** Returns the low 32 bits as eight ASCII hex digits, with the first digit in the top byte. */
    private static long digits(long value) {
        // Long.expand does the same, but takes over 100 cycles on AMD processors before Zen 3.
        long halves = value & 0xFFFF_FFFFL;
        halves = (halves | halves << 16) & 0x0000_FFFF_0000_FFFFL;
        long bytes = (halves | halves << 8) & 0x00FF_00FF_00FF_00FFL;
        long nibbles = (bytes | bytes << 4) & NIBBLES;
        // A nibble of 10 or more carries into the upper half of its byte when 6 is added.
        long letters = ((nibbles + 6 * ONES) >>> 4) & ONES;
        return nibbles + '0' * ONES + letters * GAP_BEFORE_LETTERS;
    }
}
