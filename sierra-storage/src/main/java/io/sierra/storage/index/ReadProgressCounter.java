package io.sierra.storage.index;

import java.util.function.LongConsumer;

/** Reports the number of bytes read, and takes it back if they have to be read again. */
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

    /** Takes back all that it has reported. */
    void takeBack() {
        listener.accept(-bytes);
        bytes = 0;
    }
}
