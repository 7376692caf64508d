package io.sierra.server.text;

/** Parses unsigned 64-bit decimal numbers. A plus sign and leading zeros are allowed. */
public final class UnsignedLongParser {
    public static final int MAX_PARTITION_ID = 65_535;

    /** Returned for text that is not a number in the required range. */
    public static final int NONE = -1;

    private static final long TENTH = Long.divideUnsigned(-1, 10);

    private UnsignedLongParser() {}

    public static boolean isValid(byte[] text) {
        int start = start(text);
        if (start == text.length) {
            return false;
        }
        long value = 0;
        for (int i = start; i < text.length; i++) {
            int digit = text[i] - '0';
            if (digit < 0 || digit > 9 || Long.compareUnsigned(value, TENTH) > 0) {
                return false;
            }
            long next = value * 10 + digit;
            if (Long.compareUnsigned(next, digit) < 0) {
                return false;
            }
            value = next;
        }
        return true;
    }

    /** Parses text that {@link #isValid} into the bits of an unsigned long. */
    public static long parse(byte[] text) {
        long value = 0;
        for (int i = start(text); i < text.length; i++) {
            value = value * 10 + (text[i] - '0');
        }
        return value;
    }

    /** Parses a partition id; returns {@link #NONE} unless the text is a number up to 65535. */
    public static int parsePartitionId(byte[] text) {
        if (!isValid(text)) {
            return NONE;
        }
        long value = parse(text);
        return Long.compareUnsigned(value, MAX_PARTITION_ID) <= 0 ? (int) value : NONE;
    }

    /** Parses text that {@link #isValid}, clamping the result to 2^63 - 1. */
    public static long parseClamped(byte[] text) {
        long value = parse(text);
        return value < 0 ? Long.MAX_VALUE : value;
    }

    private static int start(byte[] text) {
        return text.length > 0 && text[0] == '+' ? 1 : 0;
    }
}
