package io.sierra.storage.age;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The persistent state of the {@link ClockWatch}, in the file {@value #PATH}. Times are
 * milliseconds since the Unix epoch, and each list holds one segment count per bucket.
 *
 * <pre>
 * look 1798286400000 0 12,11,12,13
 * doubt 1797000000000 7,7,8,7 9,8,8,8
 * </pre>
 *
 * @param checkedMillis time of the last clock check; {@link #UNCHECKED} while checks are paused
 * @param jumpMillis size of the first jump that no operator has confirmed; 0 if there is none
 * @param segments segment counts at the last check before that jump
 */
record ClockStateFile(
        long checkedMillis,
        long jumpMillis,
        List<Integer> segments,
        List<UntrustedRange> untrusted) {
    static final String PATH = "clock.txt";
    static final long UNCHECKED = Long.MIN_VALUE;

    /** The segments created while the clock was untrusted, and when an operator confirmed it. */
    record UntrustedRange(long confirmedMillis, List<Integer> first, List<Integer> end) {
        boolean contains(int bucketId, int segmentNumber) {
            return first.get(bucketId) <= segmentNumber && segmentNumber < end.get(bucketId);
        }
    }

    /** Returns the state before the first clock check. */
    static ClockStateFile none(int bucketCount) {
        return new ClockStateFile(UNCHECKED, 0, Collections.nCopies(bucketCount, 0), List.of());
    }

    /** Reads the file. Throws {@link IllegalArgumentException} if the file is corrupt. */
    static ClockStateFile read(Device device, int bucketCount) throws IOException {
        if (!device.exists(PATH)) {
            return none(bucketCount);
        }
        List<String> lines = new String(AtomicFile.read(device, PATH), UTF_8).lines().toList();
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

    void write(Device device) throws IOException {
        StringBuilder text =
                new StringBuilder(
                        "look " + checkedMillis + " " + jumpMillis + " " + textOf(segments));
        for (UntrustedRange doubt : untrusted) {
            text.append("\ndoubt ").append(doubt.confirmedMillis);
            text.append(' ').append(textOf(doubt.first)).append(' ').append(textOf(doubt.end));
        }
        AtomicFile.write(device, PATH, text.append('\n').toString().getBytes(UTF_8));
    }

    private static String textOf(List<Integer> numbers) {
        return numbers.stream().map(String::valueOf).collect(Collectors.joining(","));
    }

    /** Returns a segment's creation time, or the confirmation time if the clock was untrusted. */
    long beginOf(int bucketId, int segmentNumber, long headerMillis) {
        for (UntrustedRange doubt : untrusted.reversed()) {
            if (doubt.contains(bucketId, segmentNumber)) {
                return doubt.confirmedMillis;
            }
        }
        return headerMillis;
    }
}
