package io.sierra.client.internal;

import java.util.concurrent.ThreadFactory;

/** Creates the client's threads, which must not keep the application's JVM running. */
public final class DaemonThreads {
    private DaemonThreads() {}

    public static ThreadFactory named(String name) {
        return task -> {
            Thread thread = new Thread(task, name);
            thread.setDaemon(true);
            return thread;
        };
    }

    public static void start(String name, Runnable task) {
        named(name).newThread(task).start();
    }
}
