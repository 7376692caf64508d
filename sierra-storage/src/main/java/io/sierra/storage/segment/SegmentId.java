package io.sierra.storage.segment;

import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.List;
import java.util.UUID;

/**
 * Identifies a segment, and gives its paths relative to the store's directory.
 *
 * @param bucketId an unsigned 16-bit number
 * @param segmentNumber zero-based and consecutive within the bucket
 * @param storeSalt the store's secret; see {@link #saltOf}
 */
public record SegmentId(int bucketId, int segmentNumber, long storeSalt) {
    private static final int BUCKET_DIGITS = 5;
    private static final int SEGMENT_DIGITS = 10;

    /** Creates an id without a store salt. */
    SegmentId(int bucketId, int segmentNumber) {
        this(bucketId, segmentNumber, 0);
    }

    /**
     * Derives the secret that seeds a store's frame checksums. Clients do not know it, so they
     * cannot write a payload that passes for a frame.
     */
    public static long saltOf(UUID storeId) {
        return storeId.getMostSignificantBits() ^ Long.reverse(storeId.getLeastSignificantBits());
    }

    public SegmentId next() {
        return new SegmentId(bucketId, segmentNumber + 1, storeSalt);
    }

    SegmentId withoutSalt() {
        return new SegmentId(bucketId, segmentNumber);
    }

    public static String bucketDirectory(int bucketId) {
        return "buckets/" + padded(bucketId, BUCKET_DIGITS);
    }

    /** Returns the directory that holds one subdirectory for each of a bucket's segments. */
    public static String segmentsDirectory(int bucketId) {
        return bucketDirectory(bucketId) + "/segments";
    }

    /** Returns the numbers of the segments in a directory of segments, in ascending order. */
    public static List<Integer> numbersIn(Device device, String directory) throws IOException {
        return device.list(directory).stream()
                .map(SegmentId::parseDirectoryName)
                .filter(number -> number >= 0)
                .sorted()
                .toList();
    }

    /**
     * Parses a segment directory name; returns -1 if it is invalid. Avoids a regular expression,
     * because startup calls this for every segment.
     */
    public static int parseDirectoryName(String directoryName) {
        if (directoryName.length() != SEGMENT_DIGITS) {
            return -1;
        }
        long number = 0;
        for (int i = 0; i < directoryName.length(); i++) {
            char digit = directoryName.charAt(i);
            if (digit < '0' || digit > '9') {
                return -1;
            }
            number = 10 * number + digit - '0';
        }
        return number < Integer.MAX_VALUE ? (int) number : -1;
    }

    /** Returns the number of the first segment whose data file a path or message names, or -1. */
    public static int findSegmentNumberIn(String text) {
        int end = text.indexOf("data.evts") - 1;
        return end < SEGMENT_DIGITS
                ? -1
                : parseDirectoryName(text.substring(end - SEGMENT_DIGITS, end));
    }

    public String directory() {
        return segmentsDirectory(bucketId) + "/" + padded(segmentNumber, SEGMENT_DIGITS);
    }

    public String dataFile() {
        return directory() + "/data.evts";
    }

    /** Pads a number with zeros, without the slow {@code String.format}. */
    private static String padded(int number, int digits) {
        String text = Integer.toString(number);
        return "0".repeat(digits - text.length()) + text;
    }

    /** Returns the checksum seed, which makes bytes from another segment fail verification. */
    public long checksumSeed() {
        return (((long) bucketId << Integer.SIZE) | segmentNumber) ^ storeSalt;
    }
}
