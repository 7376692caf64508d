package io.sierra.tools.remote;

import io.sierra.tools.CommandFailedException;
import java.io.IOException;
import java.time.Duration;

/** Exponential backoff with a timeout, for requests that the server rejects temporarily. */
public final class RetryBackoff {
    private static final long FIRST_PAUSE_MILLIS = 5;

    private final Duration timeout;
    private long lastProgressNanos;
    private long pauseMillis;

    /** Creates a backoff that gives up after {@code timeout} without progress. */
    RetryBackoff(Duration timeout) {
        this.timeout = timeout;
        onProgress();
    }

    public void onProgress() {
        lastProgressNanos = System.nanoTime();
        pauseMillis = FIRST_PAUSE_MILLIS;
    }

    /** Sleeps before the next attempt, or throws with {@code error} if the timeout expired. */
    public void pause(String what, String error) throws IOException {
        if (System.nanoTime() - lastProgressNanos > timeout.toNanos()) {
            throw new CommandFailedException(
                    "timed out while the server was rejecting " + what + ": " + error);
        }
        ReconnectingClient.pause(pauseMillis);
        pauseMillis = ReconnectingClient.nextPause(pauseMillis);
    }
}
