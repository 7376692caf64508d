package io.sierra.client;

import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Positions from which to continue reading: the next sequence by partition. Partitions without a
 * position are read from their beginning.
 */
public record Positions(Map<Integer, Long> next) {
    /** Begins with the first event of every partition. */
    public static final Positions START = new Positions(Map.of());

    private static final Positions LATEST = new Positions(Map.of(-1, 0L));

    /** Sorts the positions. */
    public Positions {
        next = java.util.Collections.unmodifiableMap(new TreeMap<>(next));
    }

    /** Begins after the events that exist now. */
    public static Positions latest() {
        return LATEST;
    }

    boolean isLatest() {
        return equals(LATEST);
    }

    /**
     * Reads the text that {@link #toString} returns.
     *
     * @throws IllegalArgumentException if the text has another form
     */
    public static Positions parse(String text) {
        try {
            return new Positions(
                    Arrays.stream(text.split(" ", -1))
                            .filter(word -> !word.isEmpty())
                            .map(word -> word.split("=", 2))
                            .collect(
                                    Collectors.toMap(
                                            pair -> Integer.valueOf(pair[0]),
                                            pair -> Long.valueOf(pair[1]))));
        } catch (NumberFormatException | ArrayIndexOutOfBoundsException e) {
            throw new IllegalArgumentException(
                    "invalid positions \"" + text + "\": expected a form like \"0=17 5=3\"");
        }
    }

    /** Returns a text to store, for {@link #parse}. */
    @Override
    public String toString() {
        return next.entrySet().stream()
                .map(entry -> entry.getKey() + "=" + entry.getValue())
                .collect(Collectors.joining(" "));
    }
}
