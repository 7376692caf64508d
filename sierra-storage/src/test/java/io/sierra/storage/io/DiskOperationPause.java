package io.sierra.storage.io;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.CountDownLatch;

/**
 * Blocks an operation before it begins; see {@link DiskFaultInjector#pauseNext}. Closing releases
 * the operation, so that a failed test does not wait for the blocked thread forever.
 */
public final class DiskOperationPause implements AutoCloseable {
    private final CountDownLatch reached = new CountDownLatch(1);
    private final CountDownLatch released = new CountDownLatch(1);

    DiskOperationPause() {}

    /** Waits until a thread is blocked in the paused operation. */
    public void awaitReached() throws InterruptedException {
        reached.await();
    }

    /** Lets the operation continue. May be called before the operation is reached. */
    public void release() {
        released.countDown();
    }

    @Override
    public void close() {
        release();
    }

    void await() throws IOException {
        reached.countDown();
        try {
            released.await();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted in a paused operation");
        }
    }
}
