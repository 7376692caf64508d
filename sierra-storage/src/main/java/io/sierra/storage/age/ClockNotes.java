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
 * The file {@value #PATH}: what a node remembers of its clock. Times are milliseconds since the
 * Unix epoch, and lists have a number of segments for each bucket.
 *
 * <pre>
 * look 1798286400000 0 12,11,12,13
 * doubt 1797000000000 7,7,8,7 9,8,8,8
 * </pre>
 *
 * @param lookMillis time of the last look; {@link #NO_LOOK} while the clock is not watched
 * @param jumpMillis first jump that nobody has confirmed; 0 if there is none
 * @param segments those that had begun at the last look before that jump
 */
record ClockNotes(long lookMillis, long jumpMillis, List<Integer> segments, List<Doubt> doubts) {
    static final String PATH = "clock.txt";
    static final long NO_LOOK = Long.MIN_VALUE;

    /** Segments that were begun while the clock was in doubt, and when the doubt has ended. */
    record Doubt(long confirmedMillis, List<Integer> first, List<Integer> end) {
        boolean has(int bucketId, int segmentNumber) {
            return first.get(bucketId) <= segmentNumber && segmentNumber < end.get(bucketId);
        }
    }

    /** Notes of a clock that was never watched. */
    static ClockNotes none(int bucketCount) {
        return new ClockNotes(NO_LOOK, 0, Collections.nCopies(bucketCount, 0), List.of());
    }

    /**
     * Reads the file.
     *
     * @throws IllegalArgumentException if it is damaged
     */
    static ClockNotes read(Device device, int bucketCount) throws IOException {
        if (!device.exists(PATH)) {
            return none(bucketCount);
        }
        List<String> lines = new String(AtomicFile.read(device, PATH), UTF_8).lines().toList();
        String[] look = wordsOf(lines.isEmpty() ? "" : lines.getFirst(), "look");
        List<Doubt> doubts = new ArrayList<>();
        for (String line : lines.subList(1, lines.size())) {
            String[] words = wordsOf(line, "doubt");
            doubts.add(
                    new Doubt(
                            Long.parseLong(words[1]),
                            listOf(words[2], bucketCount),
                            listOf(words[3], bucketCount)));
        }
        return new ClockNotes(
                Long.parseLong(look[1]),
                Long.parseLong(look[2]),
                listOf(look[3], bucketCount),
                doubts);
    }

    private static String[] wordsOf(String line, String first) {
        String[] words = line.split(" ", -1);
        if (words.length != 4 || !words[0].equals(first)) {
            throw new IllegalArgumentException("expected a line " + first);
        }
        return words;
    }

    private static List<Integer> listOf(String text, int bucketCount) {
        List<Integer> numbers = Arrays.stream(text.split(",", -1)).map(Integer::valueOf).toList();
        if (numbers.size() != bucketCount) {
            throw new IllegalArgumentException("expected a number for each bucket");
        }
        return numbers;
    }

    void write(Device device) throws IOException {
        StringBuilder text =
                new StringBuilder("look " + lookMillis + " " + jumpMillis + " " + textOf(segments));
        for (Doubt doubt : doubts) {
            text.append("\ndoubt ").append(doubt.confirmedMillis);
            text.append(' ').append(textOf(doubt.first)).append(' ').append(textOf(doubt.end));
        }
        AtomicFile.write(device, PATH, text.append('\n').toString().getBytes(UTF_8));
    }

    private static String textOf(List<Integer> numbers) {
        return numbers.stream().map(String::valueOf).collect(Collectors.joining(","));
    }

    /** Time at which a segment counts as begun, given the one in its header. */
    long beginOf(int bucketId, int segmentNumber, long headerMillis) {
        for (Doubt doubt : doubts.reversed()) {
            if (doubt.has(bucketId, segmentNumber)) {
                return doubt.confirmedMillis;
            }
        }
        return headerMillis;
    }
}
