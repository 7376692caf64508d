package io.sierra.storage.meta;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.storage.age.ClockJumpDetector;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.ChecksummedFile;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The file {@value #PATH}, in which {@link ClockJumpDetector} remembers its last reading of the
 * system clock and the jumps that it has detected. Times are milliseconds since the Unix epoch, and
 * each list holds one segment count per bucket.
 *
 * <pre>
 * look 1798286400000 0 +12,11,12,13
 * doubt 1797000000000 7,7,8,7 9,8,8,8
 * doubt 3735928559 0,0,0,0 0,0,0,0
 * </pre>
 *
 * <p>Releases before 0.10.0 reject even a blank line, so the checksum of a {@link ChecksummedFile}
 * is written as the time of an empty range. The plus sign announces this last line. Those releases
 * parse the sign, and drop it when they rewrite the file.
 *
 * @param checkedMillis time of the last clock check; {@link #UNCHECKED} while checks are paused
 * @param jumpMillis size of the first jump that no operator has confirmed; 0 if there is none
 * @param segments segment counts at the last check before that jump
 */
public record ClockStateFile(
        long checkedMillis,
        long jumpMillis,
        List<Integer> segments,
        List<UntrustedRange> untrusted) {
    public static final String PATH = "clock.txt";
    public static final long UNCHECKED = Long.MIN_VALUE;

    private static final String HAS_CHECKSUM = "+";

    /** The segments created while the clock was untrusted, and when an operator confirmed it. */
    public record UntrustedRange(long confirmedMillis, List<Integer> first, List<Integer> end) {
        boolean contains(int bucketId, int segmentNumber) {
            return first.get(bucketId) <= segmentNumber && segmentNumber < end.get(bucketId);
        }
    }

    public static ClockStateFile initial(int bucketCount) {
        return new ClockStateFile(UNCHECKED, 0, Collections.nCopies(bucketCount, 0), List.of());
    }

    /** Reads the file. Throws {@link IllegalArgumentException} if the file is corrupt. */
    public static ClockStateFile read(Device device, int bucketCount) throws IOException {
        if (!device.exists(PATH)) {
            return initial(bucketCount);
        }
        String text = AtomicFile.readText(device, PATH);
        List<String> lines = verified(text, bucketCount).lines().toList();
        String[] look = wordsOf(lines.isEmpty() ? "" : lines.getFirst(), "look");
        List<UntrustedRange> untrusted = new ArrayList<>();
        for (String line : lines.subList(1, lines.size())) {
            String[] words = wordsOf(line, "doubt");
            untrusted.add(
                    new UntrustedRange(
                            Long.parseLong(words[1]),
                            listOf(words[2], bucketCount),
                            listOf(words[3], bucketCount)));
        }
        return new ClockStateFile(
                Long.parseLong(look[1]),
                Long.parseLong(look[2]),
                listOf(look[3], bucketCount),
                untrusted);
    }

    /** Returns the text without its checksum. */
    private static String verified(String file, int bucketCount) {
        if (!file.contains(HAS_CHECKSUM)) {
            return file;
        }
        String text = file.substring(0, file.lastIndexOf('\n', file.length() - 2) + 1);
        if (!file.equals(withChecksum(text, bucketCount))) {
            throw new IllegalArgumentException("the checksum does not match");
        }
        return text;
    }

    private static String withChecksum(String text, int bucketCount) {
        String zeros = textOf(Collections.nCopies(bucketCount, 0));
        long checksum = ChecksummedFile.checksumOf(text.getBytes(UTF_8));
        return text + "doubt " + checksum + " " + zeros + " " + zeros + "\n";
    }

    private static String[] wordsOf(String line, String first) {
        String[] words = line.split(" ", -1);
        if (words.length != 4 || !words[0].equals(first)) {
            throw new IllegalArgumentException(
                    "expected a line of 4 words that begins with " + first);
        }
        return words;
    }

    private static List<Integer> listOf(String text, int bucketCount) {
        List<Integer> numbers = Arrays.stream(text.split(",", -1)).map(Integer::valueOf).toList();
        if (numbers.size() != bucketCount) {
            throw new IllegalArgumentException(
                    "expected a number for each of the "
                            + bucketCount
                            + " buckets, but got "
                            + text);
        }
        return numbers;
    }

    public void write(Device device) throws IOException {
        StringBuilder text = new StringBuilder("look " + checkedMillis + " " + jumpMillis);
        text.append(' ').append(HAS_CHECKSUM).append(textOf(segments));
        for (UntrustedRange doubt : untrusted) {
            text.append("\ndoubt ").append(doubt.confirmedMillis);
            text.append(' ').append(textOf(doubt.first)).append(' ').append(textOf(doubt.end));
        }
        AtomicFile.writeText(device, PATH, withChecksum(text + "\n", segments.size()));
    }

    private static String textOf(List<Integer> numbers) {
        return numbers.stream().map(String::valueOf).collect(Collectors.joining(","));
    }

    /** Returns a segment's creation time, or the confirmation time if the clock was untrusted. */
    public long segmentCreationMillis(int bucketId, int segmentNumber, long headerMillis) {
        for (UntrustedRange doubt : untrusted.reversed()) {
            if (doubt.contains(bucketId, segmentNumber)) {
                return doubt.confirmedMillis;
            }
        }
        return headerMillis;
    }

    /** Throws if a store's saved clock state is corrupt. */
    public static void verify(Device device, int bucketCount) throws IOException {
        try {
            var _ = read(device, bucketCount);
        } catch (IllegalArgumentException e) {
            throw new IOException(
                    device.describe(PATH)
                            + " is corrupt: retention by age is paused on this node until you"
                            + " confirm the time with `ERETAIN CLOCK <today's date>`",
                    e);
        }
    }
}
