package io.sierra.client;

import io.sierra.client.internal.history.AnchoredCheckpoint;
import io.sierra.client.internal.history.AnchoredPositions;
import java.util.Arrays;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A checkpoint from which a subscription resumes. Store it with {@link #toCheckpoint} and restore
 * it with {@link #parse}.
 *
 * @param next the next sequence to read, by partition; other partitions are read from the start
 */
public record Positions(Map<Integer, Long> next) {
    /** Starts at the first event of every partition. */
    public static final Positions START = new Positions(Map.of());

    private static final Positions LATEST = new Positions(Map.of(-1, 0L));
    private static final String VERSION_MARK = "/";

    /** Copies the map and sorts it by partition. */
    public Positions {
        next =
                new AnchoredPositions(
                        AnchoredPositions.checkpointsOf(next),
                        AnchoredPositions.startOf(next),
                        AnchoredPositions.streamOf(next));
    }

    /** Returns a marker that starts a subscription after all existing events. */
    public static Positions latest() {
        return LATEST;
    }

    boolean isLatest() {
        return equals(LATEST);
    }

    /**
     * Parses the format of {@link #toCheckpoint} or {@link #toString}.
     *
     * @throws IllegalArgumentException if the text is malformed
     */
    public static Positions parse(String text) {
        String[] parts = text.split("@", 2);
        String[] logs = parts[0].split(VERSION_MARK, 2);
        try {
            Map<Integer, AnchoredCheckpoint> checkpoints =
                    Arrays.stream(logs[0].split(" ", -1))
                            .filter(word -> !word.isEmpty())
                            .map(word -> word.split("=", 2))
                            .collect(
                                    Collectors.toMap(
                                            pair -> Integer.valueOf(pair[0]),
                                            pair -> AnchoredCheckpoint.parse(pair[1])));
            long start =
                    parts.length == 1
                            ? AnchoredPositions.impliedStartOf(checkpoints)
                            : Long.parseUnsignedLong(parts[1]);
            AnchoredCheckpoint stream =
                    logs.length == 1 ? AnchoredCheckpoint.START : AnchoredCheckpoint.parse(logs[1]);
            return new Positions(new AnchoredPositions(checkpoints, start, stream));
        } catch (NumberFormatException | ArrayIndexOutOfBoundsException e) {
            throw new IllegalArgumentException(
                    "invalid positions \"" + text + "\": expected a form like \"0=17 5=3\"");
        }
    }

    /**
     * Returns the positions with a hash of each partition's last event, such as {@code
     * 0=17:16:9f6b507b}. The hashes let a subscription that resumes here detect a restored store,
     * even after the store has grown past these positions again. A subscription to one stream adds
     * its next version, as in {@code /3:2:5c1e08d4}. Until the subscription has caught up, the text
     * ends with its start, as in {@code @1767225600000}.
     */
    public String toCheckpoint() {
        long start = AnchoredPositions.startOf(next);
        String suffix = start == AnchoredPositions.impliedStartOf(next) ? "" : "@" + start;
        AnchoredCheckpoint stream = AnchoredPositions.streamOf(next);
        String version = stream.position() == 0 ? "" : VERSION_MARK + stream;
        return AnchoredPositions.checkpointsOf(next).entrySet().stream()
                .map(entry -> entry.getKey() + "=" + entry.getValue())
                .collect(Collectors.joining(" ", "", version + suffix));
    }

    /** Returns the positions in the format {@code 0=17 5=3}, which {@link #parse} reads. */
    @Override
    public String toString() {
        return next.entrySet().stream()
                .map(entry -> entry.getKey() + "=" + entry.getValue())
                .collect(Collectors.joining(" "));
    }
}
