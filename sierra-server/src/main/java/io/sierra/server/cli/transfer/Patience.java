package io.sierra.server.cli.transfer;

import io.sierra.server.cli.tool.CommandFailedException;
import java.io.IOException;
import java.time.Duration;

/** Waits for a server that refuses temporarily: longer each time, but not for ever. */
final class Patience {
    private static final long FIRST_PAUSE_MILLIS = 5;

    private final Duration limit;
    private long progressNanos;
    private long pauseMillis;

    /**
     * Starts the time.
     *
     * @param limit longest time without progress
     */
    Patience(Duration limit) {
        this.limit = limit;
        onProgress();
    }

    void onProgress() {
        progressNanos = System.nanoTime();
        pauseMillis = FIRST_PAUSE_MILLIS;
    }

    /**
     * Waits before the next attempt.
     *
     * @param refusal reason of the last refusal
     * @throws CommandFailedException if that has taken too long
     */
    void pause(String refusal) throws IOException {
        if (System.nanoTime() - progressNanos > limit.toNanos()) {
            throw new CommandFailedException(
                    "timed out while the server was rejecting appends: " + refusal);
        }
        ServerLink.pause(pauseMillis);
        pauseMillis = ServerLink.longer(pauseMillis);
    }
}
