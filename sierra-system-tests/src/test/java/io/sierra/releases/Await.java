package io.sierra.releases;

import io.sierra.testing.LoadAwareDeadline;
import java.util.concurrent.Callable;

/** Waits for work that a server or a client does in the background. */
final class Await {
    private static final int TIMEOUT_SECONDS = 60;
    private static final int POLL_MILLIS = 20;

    private Await() {}

    /** Polls until the condition holds. The description appears in the failure after a timeout. */
    static void until(String description, Callable<Boolean> condition) throws Exception {
        LoadAwareDeadline deadline = new LoadAwareDeadline(TIMEOUT_SECONDS);
        while (!condition.call()) {
            if (deadline.isExpired()) {
                throw new AssertionError("timed out waiting until " + description);
            }
            Thread.sleep(POLL_MILLIS);
        }
    }
}
