package io.sierra.storage.archive;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.PathRemappingDevice;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Detects threads that hang in cold storage. A hanging thread cannot report anything, so each
 * thread records its progress, and another thread checks the age of that record. Thread-safe.
 */
public final class ColdStorageStallDetector {
    /** Time without progress that counts as a stall. */
    public static final Duration TIMEOUT = Duration.ofSeconds(45);

    private final LongSupplier nanoTime;
    private final Map<Thread, Long> lastProgressNanos = new ConcurrentHashMap<>();

    public ColdStorageStallDetector(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /**
     * Watches the current thread until {@link #stopWatchingThread}. A repeated call counts as
     * progress.
     */
    public void startWatchingThread() {
        lastProgressNanos.put(Thread.currentThread(), nanoTime.getAsLong());
    }

    public void stopWatchingThread() {
        lastProgressNanos.remove(Thread.currentThread());
    }

    private void onProgress() {
        lastProgressNanos.replace(Thread.currentThread(), nanoTime.getAsLong());
    }

    /** Wraps a cancellation check so that each call counts as progress of the calling thread. */
    public BooleanSupplier withProgressTracking(BooleanSupplier isCancelled) {
        return () -> {
            onProgress();
            return isCancelled.getAsBoolean();
        };
    }

    /** Wraps a device so that each read of a read-only file counts as progress of its thread. */
    public Device withProgressTracking(Device device) {
        return new PathRemappingDevice(device, path -> path) {
            @Override
            public DeviceFile openForReading(String path) throws IOException {
                return new ReadNotifyingFile(
                        device.openForReading(path), ColdStorageStallDetector.this::onProgress);
            }
        };
    }

    /** Returns true if a watched thread has made no progress for {@link #TIMEOUT}. */
    public boolean isStalled() {
        long nowNanos = nanoTime.getAsLong();
        return lastProgressNanos.values().stream()
                .anyMatch(last -> nowNanos - last >= TIMEOUT.toNanos());
    }
}
