package io.sierra.storage.io;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pauses before a retry when an operation has failed because the process is out of file
 * descriptors. An instance serves one operation that cannot be postponed.
 */
public final class FileDescriptorExhaustionBackoff {
    private static final Logger LOG =
            LoggerFactory.getLogger(FileDescriptorExhaustionBackoff.class);
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private boolean hasWarned;

    /** Pauses and returns true if descriptors were lacking, unless the thread is interrupted. */
    public boolean awaitRetry(Exception failure) {
        if (!lacksDescriptors(failure)) {
            return false;
        }
        if (!hasWarned) {
            hasWarned = true;
            LOG.warn(
                    "a bucket is paused until a file descriptor is free: {}", failure.getMessage());
        }
        LockSupport.parkNanos(PAUSE_NANOS);
        return !Thread.currentThread().isInterrupted();
    }

    private static boolean lacksDescriptors(Throwable failure) {
        Throwable cause = failure.getCause();
        return (failure instanceof IOException io
                        && StorageUnavailableException.isOutOfFileDescriptors(io))
                || (cause != null && lacksDescriptors(cause));
    }
}
