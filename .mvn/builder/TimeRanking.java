package io.sierra.build;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/** Adds up elapsed times by name, and prints the longest. Not thread-safe. */
final class TimeRanking {
    private static final int MAX_LINES = 20;

    private final String title;
    private final Map<String, Duration> times = new HashMap<>();

    TimeRanking(String title) {
        this.title = title;
    }

    void add(String name, Duration time) {
        times.merge(name, time, Duration::plus);
    }

    /** Omits the times below one second, and prints nothing if no other time remains. */
    void print() {
        times.values().removeIf(time -> time.toSeconds() == 0);
        if (times.isEmpty()) {
            return;
        }
        System.out.println(title);
        times.entrySet().stream()
                .sorted(Map.Entry.<String, Duration>comparingByValue().reversed())
                .limit(MAX_LINES)
                .forEach(time ->
                        System.out.printf(
                                "%6d s  %s%n", time.getValue().toSeconds(), time.getKey()));
    }
}
