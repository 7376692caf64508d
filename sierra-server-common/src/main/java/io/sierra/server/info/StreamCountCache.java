package io.sierra.server.info;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.id.Partitioning;
import io.sierra.server.state.VisibleStreamCounter;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.EventCounts;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Caches the number of streams, for callers that can neither do I/O nor wait long. */
final class StreamCountCache {
    private static final Logger LOG = LoggerFactory.getLogger(StreamCountCache.class);
    private static final byte[] NO_PREFIX = {};

    /** How long to wait for a new count before using the cached count. Tests raise this. */
    private static final long MAX_WAIT_MILLIS = Long.getLong("sierra.countWaitMillis", 100);

    /** Keeps frequent requests from occupying a core if there are millions of deadlines. */
    private static final int REST_FACTOR = 5;

    private static final long MAX_REST_NANOS = TimeUnit.SECONDS.toNanos(10);

    private record Count(long streams, long absentEvents) {}

    private final Partitioning partitioning;
    private final EventReader reader;
    @Published private volatile Count last = new Count(0, 0);
    @Published private volatile long restUntilNanos = System.nanoTime();
    private CompletableFuture<Void> counting = CompletableFuture.completedFuture(null);

    /** True if {@link #counting} has not begun yet. */
    private boolean isQueued;

    StreamCountCache(Partitioning partitioning, EventReader reader) {
        this.partitioning = partitioning;
        this.reader = reader;
    }

    /** Returns the cached count, or 0 before the first count. */
    long last() {
        return last.streams();
    }

    /** Returns the number of expired, lost or hidden events at the time of the last count. */
    long lastAbsent() {
        return last.absentEvents();
    }

    /** Recounts the streams. Runs the callback, on any thread, on completion or timeout. */
    void refresh(Runnable callback) {
        var _ =
                count().copy()
                        .orTimeout(MAX_WAIT_MILLIS, TimeUnit.MILLISECONDS)
                        .whenComplete((_, _) -> callback.run());
    }

    /** Returns the next count, because the one in progress may miss the caller's last append. */
    private synchronized CompletableFuture<Void> count() {
        if (!isQueued) {
            isQueued = true;
            counting =
                    counting.exceptionally(_ -> null)
                            .thenRunAsync(this::countUnlessResting, Thread::startVirtualThread);
        }
        return counting;
    }

    private void countUnlessResting() {
        synchronized (this) {
            isQueued = false;
        }
        if (System.nanoTime() - restUntilNanos >= 0) {
            countNow();
        }
    }

    private void countNow() {
        long startNanos = System.nanoTime();
        long[] ends = reader.watermarks(partitioning);
        try {
            long sequences = 0;
            for (int id = 0; id < ends.length; id++) {
                sequences += reader.sequenceJumps(id).forCounts().countSequencesBefore(ends[id]);
            }
            EventCounts counts =
                    new VisibleStreamCounter(NO_PREFIX, reader, ends).count(EventGrouping.NONE);
            long absentEvents = Math.max(0, sequences - counts.events());
            last = new Count(counts.streams(), absentEvents);
        } catch (IOException | RuntimeException e) {
            LOG.debug("failed to count the streams; keeping the previous count", e);
        }
        long nanos = System.nanoTime() - startNanos;
        boolean isSlow = nanos > TimeUnit.MILLISECONDS.toNanos(MAX_WAIT_MILLIS);
        restUntilNanos =
                System.nanoTime() + (isSlow ? Math.min(REST_FACTOR * nanos, MAX_REST_NANOS) : 0);
    }
}
