package io.sierra.server.resp;

/**
 * The size limits of a request. Exceeding one of the first two limits rejects the command, and
 * exceeding any other is a protocol error.
 *
 * @param maxBulkBytes maximum size of an argument, 1 to {@value #LARGEST_BULK_BYTES}
 * @param maxRequestBytes maximum total size of the arguments, at least {@code maxBulkBytes}
 * @param maxArrayLength maximum number of array elements, 1 to 2^30 - 1
 * @param maxNestingDepth maximum depth of aggregates within a request, 0 to 1024
 * @param maxInlineBytes maximum length of an inline command, header or number, 64 to 2^24
 */
public record RespLimits(
        int maxBulkBytes,
        long maxRequestBytes,
        int maxArrayLength,
        int maxNestingDepth,
        int maxInlineBytes) {
    /** Redis's limit for a bulk string, 512 MiB. A greater length is a protocol error. */
    public static final int LARGEST_BULK_BYTES = 512 << 20;

    /** Allows 32 MiB per argument and 128 MiB per request. The other limits match Redis. */
    public static final RespLimits DEFAULT =
            new RespLimits(32 << 20, 128L << 20, 1 << 20, 8, 64 << 10);

    public RespLimits {
        check("max bulk bytes", maxBulkBytes, 1, LARGEST_BULK_BYTES);
        check("max request bytes", maxRequestBytes, maxBulkBytes, Long.MAX_VALUE);
        check("max array length", maxArrayLength, 1, (1 << 30) - 1);
        check("max nesting depth", maxNestingDepth, 0, 1024);
        check("max inline bytes", maxInlineBytes, 64, 1 << 24);
    }

    private static void check(String name, long value, long min, long max) {
        if (value < min || value > max) {
            throw new IllegalArgumentException(
                    name + " must be " + min + " to " + max + ", not " + value);
        }
    }
}
