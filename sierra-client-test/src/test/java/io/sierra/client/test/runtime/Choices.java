package io.sierra.client.test.runtime;

import java.util.List;

/** Random choices that follow the seed. */
public final class Choices {
    private Choices() {}

    public static <T> T oneOf(List<T> options) {
        return options.get(Scheduler.random().nextInt(options.size()));
    }

    public static boolean oneIn(int cases) {
        return Scheduler.random().nextInt(cases) == 0;
    }

    /** Returns a number between two bounds, both included. */
    public static int between(int min, int max) {
        return Scheduler.random().nextInt(min, max + 1);
    }
}
