package io.sierra.storage.concurrent;

import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs threads that each own mutable state. An uncaught error on any of them halts the process. */
public final class FailFastThreadGroup {
    private static final Logger LOG = LoggerFactory.getLogger(FailFastThreadGroup.class);

    private final List<Thread> threads = new ArrayList<>();

    /** Starts a numbered thread for each owner. */
    public FailFastThreadGroup(String name, List<? extends Runnable> owners) {
        for (Runnable owner : owners) {
            threads.add(
                    Thread.ofPlatform()
                            .name(name + "-" + threads.size())
                            .uncaughtExceptionHandler((_, bug) -> logAndHalt(bug))
                            .start(owner));
        }
    }

    /** Logs an unexpected error on a state-owning thread and halts the process. */
    public static void logAndHalt(Throwable bug) {
        try {
            LOG.error(
                    "{} hit a fatal internal error; the process is exiting",
                    Thread.currentThread().getName(),
                    bug);
        } finally {
            FatalExit.halt(); // even if logging runs out of memory
        }
    }

    public void join() {
        try {
            for (Thread thread : threads) {
                thread.join();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
