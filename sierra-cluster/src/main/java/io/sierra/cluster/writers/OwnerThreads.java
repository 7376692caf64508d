package io.sierra.cluster.writers;

import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Threads that own state. A bug on one of them ends the process. */
final class OwnerThreads {
    private static final Logger LOG = LoggerFactory.getLogger(OwnerThreads.class);

    /** Exit code after a bug, which leaves the state of its thread unknown. */
    private static final int EXIT_BUG = 70;

    private final List<Thread> threads = new ArrayList<>();

    /** Starts a numbered thread for each owner. */
    OwnerThreads(String name, List<? extends Runnable> owners) {
        for (Runnable owner : owners) {
            threads.add(
                    Thread.ofPlatform()
                            .name(name + "-" + threads.size())
                            .uncaughtExceptionHandler(OwnerThreads::onBug)
                            .start(owner));
        }
    }

    private static void onBug(Thread thread, Throwable bug) {
        onBug(bug);
    }

    /** Ends the process: a thread that owns state has met an error that must not happen. */
    static void onBug(Throwable bug) {
        try {
            LOG.error(
                    "{} hit a fatal internal error; the process is exiting",
                    Thread.currentThread().getName(),
                    bug);
        } finally {
            Runtime.getRuntime().halt(EXIT_BUG); // also if there is no memory for the log
        }
    }

    /** Waits until all have ended. */
    void join() {
        try {
            for (Thread thread : threads) {
                thread.join();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
