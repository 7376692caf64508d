package io.sierra.server.info;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.id.Partitioning;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.EventCounts;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Number of streams, for callers that must not read and do not want to wait long. */
final class StreamCount {
    private static final Logger LOG = LoggerFactory.getLogger(StreamCount.class);
    private static final byte[] NO_PREFIX = {};

    /**
     * Longest wait for a new count; after it the last one is used. Tests extend the wait, so that
     * their results do not depend on the load of the machine.
     */
    private static final long MAX_WAIT_MILLIS = Long.getLong("sierra.countWaitMillis", 100);

    private final Partitioning partitioning;
    private final EventReader reader;
    @Published private volatile long last;
    @Published private volatile long lastAbsent;
    private CompletableFuture<Void> counting = CompletableFuture.completedFuture(null);

    StreamCount(Partitioning partitioning, EventReader reader) {
        this.partitioning = partitioning;
        this.reader = reader;
    }

    /** The last count; 0 if there was none. */
    long last() {
        return last;
    }

    /** Sequences without an event, expired or lost, at the last count. */
    long lastAbsent() {
        return lastAbsent;
    }

    /** Counts the streams. Calls back after that or when it takes too long; on any thread. */
    void refresh(Runnable then) {
        var _ =
                count().copy()
                        .orTimeout(MAX_WAIT_MILLIS, TimeUnit.MILLISECONDS)
                        .whenComplete((_, _) -> then.run());
    }

    /** Joins the count that is under way, or starts one. */
    private synchronized CompletableFuture<Void> count() {
        if (counting.isDone()) {
            counting = CompletableFuture.runAsync(this::countNow, Thread::startVirtualThread);
        }
        return counting;
    }

    private void countNow() {
        long[] ends = reader.watermarks(partitioning);
        try {
            EventCounts counts = reader.countEvents(NO_PREFIX, EventGrouping.NONE, ends);
            last = counts.streams();
            lastAbsent = Math.max(0, Arrays.stream(ends).sum() - counts.events());
        } catch (IOException | RuntimeException e) {
            LOG.debug("streams cannot be counted now", e);
        }
    }
}
