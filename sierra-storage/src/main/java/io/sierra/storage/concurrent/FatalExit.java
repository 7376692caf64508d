package io.sierra.storage.concurrent;

/**
 * Halts the process after an internal error. Flushes the buffered log messages first, because a
 * halt runs no shutdown hooks.
 */
public final class FatalExit {
    private static final int EXIT_BUG = 70;

    private static Runnable logFlusher = () -> {};

    private FatalExit() {}

    /**
     * Sets the task that writes the buffered log. The task must return within seconds. Call before
     * a node starts its threads.
     */
    public static void setLogFlusher(Runnable flusher) {
        logFlusher = flusher;
    }

    public static void halt() {
        try {
            logFlusher.run();
        } finally {
            Runtime.getRuntime().halt(EXIT_BUG);
        }
    }
}
