package io.sierra.client.test.runtime;

import java.util.IdentityHashMap;
import org.jspecify.annotations.Nullable;

/** Replaces {@code synchronized}, so that the scheduler knows which threads are blocked. */
public final class Monitors {
    private final IdentityHashMap<Object, Monitor> monitors = new IdentityHashMap<>();

    private static final class Monitor {
        @Nullable Thread owner;
        int holds;
        long notifications;

        boolean isHeld() {
            return holds > 0 && Thread.currentThread().equals(owner);
        }

        void acquire(int count) {
            if (holds == 0 ? Scheduler.process().switchesAtLock() : !isHeld()) {
                Scheduler.await(() -> holds == 0);
            }
            owner = Thread.currentThread();
            holds += count;
        }
    }

    private static Monitor of(Object lock) {
        return Scheduler.current().monitors.monitors.computeIfAbsent(lock, _ -> new Monitor());
    }

    public static void enter(Object lock) {
        of(lock).acquire(1);
    }

    public static void exit(Object lock) {
        of(lock).holds--;
    }

    static void await(Object lock, long timeoutNanos) {
        Monitor monitor = of(lock);
        int holds = monitor.holds;
        long seen = monitor.notifications;
        monitor.holds = 0;
        Scheduler.await(() -> monitor.notifications > seen, timeoutNanos);
        monitor.acquire(holds);
    }

    static boolean isHeld(Object lock) {
        return of(lock).isHeld();
    }

    static void signalAll(Object lock) {
        of(lock).notifications++;
    }
}
