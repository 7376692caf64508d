package io.sierra.storage.index;

import java.util.function.LongConsumer;

/** Forwards read progress to a listener, and can retract it if the bytes must be read again. */
final class ReadProgressCounter implements LongConsumer {
    private final LongConsumer listener;
    private long bytes;

    ReadProgressCounter(LongConsumer listener) {
        this.listener = listener;
    }

    @Override
    public void accept(long readBytes) {
        bytes += readBytes;
        listener.accept(readBytes);
    }

    /** Retracts all progress reported so far. */
    void retract() {
        listener.accept(-bytes);
        bytes = 0;
    }
}
