package io.sierra.storage.read;

import java.io.IOException;

/** Thrown when a read needs another node, but the reader is not allowed to wait for one. */
public final class ElsewhereException extends IOException {
    private static final long serialVersionUID = 1;

    public ElsewhereException() {
        super("the read must be served by another node");
    }

    /** Omits the stack trace, because the read is simply retried on a thread that may block. */
    @Override
    @SuppressWarnings("UnsynchronizedOverridesSynchronized") // accesses no state
    public Throwable fillInStackTrace() {
        return this;
    }
}
