package io.sierra.storage.io;

import java.io.IOException;

/** A {@link Runnable} that may fail with an {@link IOException}. */
@FunctionalInterface
public interface IoRunnable {
    void run() throws IOException;
}
