package io.sierra.server.resp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;

/** Writes numbers as decimal text without allocating. */
public final class DecimalWriter {
    private static final int LARGEST_SMALL = 999;

    private DecimalWriter() {}

    /** Writes a number, with a fast path for the small numbers that dominate replies. */
    static void write(long value, ByteBuf out) {
        if (value >= 0 && value <= 9) {
            out.writeByte('0' + (int) value);
        } else if (value >= 0 && value <= LARGEST_SMALL) {
            writeSmall((int) value, out);
        } else if (value == Long.MIN_VALUE) {
            ByteBufUtil.writeAscii(out, "-9223372036854775808");
        } else {
            writeLarge(value, out);
        }
    }

    private static void writeSmall(int value, ByteBuf out) {
        if (value >= 100) {
            out.writeByte('0' + value / 100);
        }
        out.writeByte('0' + value / 10 % 10);
        out.writeByte('0' + value % 10);
    }

    private static void writeLarge(long value, ByteBuf out) {
        long rest = value;
        if (value < 0) {
            out.writeByte('-');
            rest = -value;
        }
        int end = out.writerIndex() + digitsOf(rest);
        out.ensureWritable(end - out.writerIndex());
        for (int i = end - 1; i >= out.writerIndex(); i--) {
            out.setByte(i, '0' + (int) (rest % 10));
            rest /= 10;
        }
        out.writerIndex(end);
    }

    /** Writes a number other than {@link Long#MIN_VALUE} into an array; returns the end offset. */
    public static int write(long value, byte[] out, int offset) {
        int begin = offset;
        long rest = value;
        if (value < 0) {
            out[begin++] = '-';
            rest = -value;
        }
        int end = begin + digitsOf(rest);
        int at = end;
        for (; rest >= 100; rest /= 100) { // two digits at a time halve the dependent divisions
            int pair = (int) (rest % 100);
            out[--at] = (byte) ('0' + pair % 10);
            out[--at] = (byte) ('0' + pair / 10);
        }
        out[--at] = (byte) ('0' + (int) rest % 10);
        if (at > begin) {
            out[begin] = (byte) ('0' + (int) rest / 10);
        }
        return end;
    }

    private static int digitsOf(long positive) {
        int digits = 1;
        for (long bound = 10; positive >= bound && digits < 19; bound *= 10) {
            digits++;
        }
        return digits;
    }
}
