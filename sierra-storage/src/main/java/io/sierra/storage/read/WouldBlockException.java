package io.sierra.storage.read;

import java.io.IOException;

/**
 * Thrown when a read cannot run on the current thread, because it would have to wait for the disk
 * or for another node, or may take long. The caller restarts the read on a thread that may block.
 */
public final class WouldBlockException extends IOException {
    public WouldBlockException() {
        super("the read must be served by another node");
    }

    /** Omits the stack trace, because the read is simply retried on a thread that may block. */
    @Override
    @SuppressWarnings("UnsynchronizedOverridesSynchronized") // accesses no state
    public Throwable fillInStackTrace() {
        return this;
    }
}
