package io.sierra.crash;

import io.sierra.crash.AppendAttempt.SentEvent;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Tracks the lengths of a writer's private streams, to predict the reply to each append. */
final class StreamLengthModel {
    private final Map<String, Long> lengths = new HashMap<>();

    long lengthOf(String stream) {
        return lengths.getOrDefault(stream, 0L);
    }

    void setLength(String stream, long length) {
        lengths.put(stream, length);
    }

    /** Adds the events of a stored attempt to the ends of their streams. */
    void append(AppendAttempt attempt) {
        attempt.events().forEach(event -> lengths.merge(event.stream(), 1L, Long::sum));
    }

    /** Predicts the versions of an attempt's events; empty if the append must be rejected. */
    List<Long> versionsOf(AppendAttempt attempt) {
        Map<String, Long> added = new HashMap<>();
        List<Long> versions = new ArrayList<>();
        for (SentEvent event : attempt.events()) {
            long length = lengthOf(event.stream()) + added.getOrDefault(event.stream(), 0L);
            if (!isMet(event.expected(), length)) {
                return List.of();
            }
            versions.add(length);
            added.merge(event.stream(), 1L, Long::sum);
        }
        return versions;
    }

    private static boolean isMet(String expected, long length) {
        return switch (expected) {
            case "any" -> true;
            case "empty" -> length == 0;
            case "exists" -> length > 0;
            default -> Long.parseLong(expected) == length - 1;
        };
    }

    /** Returns the EXPECTED_VERSION value for a stream with {@code length} events. */
    static String expectation(long length) {
        return length == 0 ? "empty" : Long.toString(length - 1);
    }
}
