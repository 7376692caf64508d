package io.sierra.testing;

/** Starts the threads of fixtures. This module targets Java 17, which has no virtual threads. */
final class DaemonThreads {
    private DaemonThreads() {}

    static Thread start(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        thread.start();
        return thread;
    }
}
