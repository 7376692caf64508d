package io.sierra.server.info;

import io.sierra.storage.concurrent.OwnedBy;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * The traffic and command counters of one Netty event loop. Only that loop writes them, and {@code
 * INFO} sums all loops. A command is identified by its index in the name list of {@link
 * ServerMetrics}.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
public final class EventLoopMetrics {
    private static final int INPUT_BYTES = 0;
    private static final int OUTPUT_BYTES = 1;
    private static final int COMMANDS = 2;
    private static final int PUSHED_EVENTS = 3;
    private static final int CACHE_HITS = 4;
    private static final int CACHE_MISSES = 5;
    private static final int COUNTERS = 6;

    private final AtomicReferenceArray<@Nullable CommandMetrics> byCommand;
    private final AtomicLongArray counters = new AtomicLongArray(COUNTERS);

    EventLoopMetrics(int commandCount) {
        byCommand = new AtomicReferenceArray<>(commandCount);
    }

    /** Counts an executed command. {@code failed} is true if its reply is an error. */
    public void onCommandFinished(int command, long nanos, boolean failed) {
        add(COMMANDS, 1);
        metricsOf(command).onFinished(nanos, failed);
    }

    /** Counts {@code count} successful calls of a command that took {@code nanosEach} each. */
    public void onCommandFinished(int command, int count, long nanosEach) {
        add(COMMANDS, count);
        metricsOf(command).onFinished(count, nanosEach);
    }

    public void onCommandRejected(int command) {
        add(COMMANDS, 1);
        metricsOf(command).onRejected();
    }

    public void onUnknownCommand() {
        add(COMMANDS, 1);
    }

    public void onBytesReceived(long bytes) {
        add(INPUT_BYTES, bytes);
    }

    public void onBytesSent(long bytes) {
        add(OUTPUT_BYTES, bytes);
    }

    public void onEventsPushed(int events) {
        add(PUSHED_EVENTS, events);
    }

    /** Counts a read of a kind that the read cache serves. */
    public void onCacheableRead(boolean isHit) {
        add(isHit ? CACHE_HITS : CACHE_MISSES, 1);
    }

    long readCacheHits() {
        return counters.getAcquire(CACHE_HITS);
    }

    long readCacheMisses() {
        return counters.getAcquire(CACHE_MISSES);
    }

    long pushedEvents() {
        return counters.getAcquire(PUSHED_EVENTS);
    }

    long inputBytes() {
        return counters.getAcquire(INPUT_BYTES);
    }

    long outputBytes() {
        return counters.getAcquire(OUTPUT_BYTES);
    }

    long commands() {
        return counters.getAcquire(COMMANDS);
    }

    /** Returns null if this loop has not seen the command since the last reset. */
    @Nullable CommandMetrics find(int command) {
        return byCommand.getAcquire(command);
    }

    void reset() {
        for (int command = 0; command < byCommand.length(); command++) {
            byCommand.setRelease(command, null);
        }
    }

    private CommandMetrics metricsOf(int command) {
        CommandMetrics metrics = byCommand.getAcquire(command);
        if (metrics == null) {
            metrics = new CommandMetrics();
            byCommand.setRelease(command, metrics);
        }
        return metrics;
    }

    private void add(int counter, long amount) {
        counters.setRelease(counter, counters.getPlain(counter) + amount);
    }
}
