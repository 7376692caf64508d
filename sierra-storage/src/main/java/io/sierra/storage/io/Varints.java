package io.sierra.storage.io;

import java.nio.ByteBuffer;

/**
 * Writes and reads variable-length integers: seven bits per byte, lowest bits first. Signed values
 * are zigzag-encoded, so that small negative numbers stay short.
 */
public final class Varints {
    private Varints() {}

    public static void putVarint(ByteBuffer target, long value) {
        long rest = value;
        for (; (rest & ~0x7FL) != 0; rest >>>= 7) {
            target.put((byte) (rest | 0x80));
        }
        target.put((byte) rest);
    }

    public static long getVarint(ByteBuffer source) {
        long value = 0;
        for (int shift = 0; ; shift += 7) {
            byte next = source.get();
            value |= (next & 0x7FL) << shift;
            if (next >= 0) {
                return value;
            }
        }
    }

    static void putSigned(ByteBuffer target, long value) {
        putVarint(target, (value << 1) ^ (value >> 63));
    }

    static long getSigned(ByteBuffer source) {
        long value = getVarint(source);
        return (value >>> 1) ^ -(value & 1);
    }
}
