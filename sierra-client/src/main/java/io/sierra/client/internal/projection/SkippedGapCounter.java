package io.sierra.client.internal.projection;

import java.lang.System.Logger.Level;
import java.util.concurrent.atomic.AtomicLong;

/** Logs and counts the gaps that a processor has passed, each of which has at least one event. */
final class SkippedGapCounter {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");

    private final String processor;
    private final AtomicLong count = new AtomicLong();

    SkippedGapCounter(String processor) {
        this.processor = processor;
    }

    void onSkipped(String cause) {
        LOG.log(
                count.getAndIncrement() == 0 ? Level.WARNING : Level.DEBUG,
                "{0} is skipping expired events, so its results may be incomplete: {1}",
                processor,
                cause);
    }

    long count() {
        return count.get();
    }

    void clear() {
        count.set(0);
    }
}
