package io.sierra.storage.concurrent;

import java.util.List;

/** Utility methods for threads. */
public final class Threads {
    private Threads() {}

    /** Waits uninterruptibly for all threads to end, preserving the interrupt status. */
    public static void join(List<Thread> threads) {
        boolean isInterrupted = false;
        for (Thread thread : threads) {
            while (thread.isAlive()) {
                try {
                    thread.join();
                } catch (InterruptedException _) {
                    isInterrupted = true;
                }
            }
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
