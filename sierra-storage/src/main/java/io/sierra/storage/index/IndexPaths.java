package io.sierra.storage.index;

import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Paths of the index files of a bucket. */
final class IndexPaths {
    static final String TEMPORARY_SUFFIX = ".tmp";
    static final String PART_PREFIX = "part-";

    private static final int SEGMENT_DIGITS = 10;
    private static final Pattern RUN_NAME = Pattern.compile("(\\d{10})-(\\d{10})");

    private static final Comparator<SegmentRange> LONGEST_FIRST =
            Comparator.comparingInt(SegmentRange::length)
                    .reversed()
                    .thenComparingInt(SegmentRange::first);

    private IndexPaths() {}

    /** Directory of the index of one segment, or of a run of several. */
    static String directory(String bucketDirectory, int firstSegment, int lastSegment) {
        return firstSegment == lastSegment
                ? bucketDirectory + "/segments/" + tenDigits(firstSegment)
                : runsDirectory(bucketDirectory) + "/" + runName(firstSegment, lastSegment);
    }

    static String runsDirectory(String bucketDirectory) {
        return bucketDirectory + "/runs";
    }

    static String partName(int number) {
        return PART_PREFIX + number;
    }

    /** Returns the bucket's runs that have a directory, complete or not, longest first. */
    static List<SegmentRange> listRuns(Device device, String bucketDirectory) throws IOException {
        return device.list(runsDirectory(bucketDirectory)).stream()
                .flatMap(name -> parseRunName(name).stream())
                .sorted(LONGEST_FIRST)
                .toList();
    }

    static String runName(int firstSegment, int lastSegment) {
        return tenDigits(firstSegment) + "-" + tenDigits(lastSegment);
    }

    /** Parses the segment range from a run's directory name; empty for any other name. */
    static Optional<SegmentRange> parseRunName(String name) {
        Matcher matcher = RUN_NAME.matcher(name);
        if (!matcher.matches()) return Optional.empty();
        long first = Long.parseLong(matcher.group(1));
        long last = Long.parseLong(matcher.group(2));
        if (first >= last || last > Integer.MAX_VALUE) return Optional.empty();
        return Optional.of(new SegmentRange((int) first, (int) last));
    }

    private static String tenDigits(int number) {
        String digits = Integer.toString(number);
        return "0".repeat(SEGMENT_DIGITS - digits.length()) + digits;
    }
}
