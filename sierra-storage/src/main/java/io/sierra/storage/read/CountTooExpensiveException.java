package io.sierra.storage.read;

import java.io.IOException;

/** Thrown when a count request would be too expensive. A narrower request may succeed. */
public final class CountTooExpensiveException extends IOException {
    CountTooExpensiveException(String reason) {
        super(reason);
    }

    /** Omits the stack trace, because this exception only becomes an error reply. */
    @Override
    @SuppressWarnings("UnsynchronizedOverridesSynchronized") // accesses no state
    public Throwable fillInStackTrace() {
        return this;
    }
}
