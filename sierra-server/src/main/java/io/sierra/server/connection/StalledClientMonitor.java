package io.sierra.server.connection;

import io.sierra.storage.concurrent.OwnedBy;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Takes memory back from a client that has stopped sending a request or reading its replies, which
 * would otherwise block other clients until it disconnects. A client may stall for any length of
 * time while memory is plentiful, or while stalled clients together hold little.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class StalledClientMonitor {
    /** A client is stalled if it transfers less than {@link #PROGRESS_BYTES} in this time. */
    static final int STALL_SECONDS = 5;

    private static final int PROGRESS_BYTES = 16 << 10;

    /** The monitored connection. */
    interface Client {
        /** Returns the memory that only the client can free, by sending or by reading. */
        long bytesBlockedOnClient();

        /** Returns a running count of the bytes received and sent. */
        long transferredBytes();

        void reclaimMemory();

        /** Continues if the connection has paused for memory that is now available. */
        void resume();
    }

    private final Client client;
    private final MemoryBudget memory;

    /** A supplier, because a channel may get its handlers before its event loop. */
    private final Supplier<ScheduledExecutorService> eventLoop;

    private @Nullable Future<?> timer;
    private long transferredAtProgress;
    private long rejectionsAtProgress;
    private int secondsSinceProgress;
    private long stalledBytes;

    StalledClientMonitor(
            Client client, MemoryBudget memory, Supplier<ScheduledExecutorService> eventLoop) {
        this.client = client;
        this.memory = memory;
        this.eventLoop = eventLoop;
    }

    /** Starts checking the client every second, for as long as memory waits for it. */
    void watch() {
        if (timer == null && client.bytesBlockedOnClient() > 0) {
            onProgress();
            timer = eventLoop.get().scheduleWithFixedDelay(this::onSecond, 1, 1, TimeUnit.SECONDS);
        }
    }

    void stop() {
        if (timer != null) {
            timer.cancel(/* mayInterruptIfRunning= */ false);
            timer = null;
            setStalledBytes(0);
        }
    }

    private void onSecond() {
        long awaitedBytes = client.bytesBlockedOnClient();
        if (awaitedBytes == 0) {
            stop();
        } else if (client.transferredBytes() - transferredAtProgress >= PROGRESS_BYTES) {
            onProgress();
        } else if (++secondsSinceProgress >= STALL_SECONDS) {
            onStalled(awaitedBytes);
        }
        client.resume();
    }

    private void onProgress() {
        transferredAtProgress = client.transferredBytes();
        rejectionsAtProgress = memory.rejections();
        secondsSinceProgress = 0;
        setStalledBytes(0);
    }

    private void onStalled(long awaitedBytes) {
        setStalledBytes(awaitedBytes);
        boolean isMemoryNeeded = memory.isShort() || memory.rejections() != rejectionsAtProgress;
        if (isMemoryNeeded && memory.hasMuchStalled()) {
            stop();
            client.reclaimMemory();
        }
    }

    private void setStalledBytes(long lengthBytes) {
        memory.addStalledBytes(lengthBytes - stalledBytes);
        stalledBytes = lengthBytes;
    }
}
