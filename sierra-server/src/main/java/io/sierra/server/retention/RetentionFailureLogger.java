package io.sierra.server.retention;

import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the units of work of one background retention thread, and logs a warning if they keep
 * failing.
 */
final class RetentionFailureLogger {
    private static final Logger LOG = LoggerFactory.getLogger(RetentionFailureLogger.class);

    /** Consecutive failures that get no warning, because a leader change causes a few. */
    private static final int QUIET_FAILURES = 10;

    private long consecutiveFailures;

    /** Returns true if the step succeeded and has more work ready. */
    boolean attempt(FailureCollector.Step step) {
        try {
            boolean hasMore = step.run();
            if (consecutiveFailures > QUIET_FAILURES) {
                LOG.info("retention has resumed");
            }
            consecutiveFailures = 0;
            return hasMore;
        } catch (IOException | RetentionException | RuntimeException e) {
            if (consecutiveFailures++ == QUIET_FAILURES) {
                LOG.warn(
                        "retention is paused after repeated errors, will retry: {}",
                        e instanceof RuntimeException ? e.toString() : e.getMessage());
            }
            LOG.debug("a retention step failed in thread {}", Thread.currentThread().getName(), e);
            return false;
        }
    }
}
