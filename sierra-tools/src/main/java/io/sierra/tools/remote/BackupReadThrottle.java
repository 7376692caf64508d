package io.sierra.tools.remote;

import java.time.Duration;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Throttles the reads of a continuous backup by spreading them over small pages, because a burst of
 * large pages would delay the server's appends. Pages grow if the backup would otherwise finish
 * late, as on a slow network.
 */
public final class BackupReadThrottle {
    static final int MAX_PAGE_EVENTS = 1_000;
    static final int MIN_PAGE_EVENTS = 32;

    /**
     * The time for reading events, relative to the time in which the events were appended. Below
     * one half, the further cuts that trims can force also finish within the interval.
     */
    private static final double TIME_SHARE = 0.4;

    /** Keeps a few events from delaying their recovery point. */
    private static final long MAX_NANOS_PER_EVENT = 100_000;

    private final long intervalNanos;
    private final LongSupplier nanoClock;
    private final LongConsumer sleeper;
    private long cutNanos;
    private long cutEvents;
    private long deadlineNanos;
    private long pageNanos;
    private long unreadEvents;
    private int pageEvents = MAX_PAGE_EVENTS;

    /** Starts at a cut of a store with so many events. An interval of zero disables pacing. */
    public BackupReadThrottle(
            Duration interval, long events, LongSupplier nanoClock, LongConsumer sleeper) {
        this.intervalNanos = interval.toNanos();
        this.nanoClock = nanoClock;
        this.sleeper = sleeper;
        this.cutNanos = nanoClock.getAsLong();
        this.cutEvents = events;
    }

    public void onCut(long events) {
        long now = nanoClock.getAsLong();
        unreadEvents = events - cutEvents;
        long share = (long) (TIME_SHARE * Math.min(intervalNanos, now - cutNanos));
        deadlineNanos = now + Math.min(share, unreadEvents * MAX_NANOS_PER_EVENT);
        pageEvents = share == 0 ? MAX_PAGE_EVENTS : MIN_PAGE_EVENTS;
        cutEvents = events;
        cutNanos = now;
        pageNanos = now;
    }

    public int pageEvents() {
        return pageEvents;
    }

    /** Waits until the next page is due. */
    public void onPage(int events) {
        long now = nanoClock.getAsLong();
        unreadEvents -= events;
        if (unreadEvents <= 0 || deadlineNanos - now <= 0) {
            pageEvents = MAX_PAGE_EVENTS;
            return;
        }
        long nanosPerEvent = Math.ceilDiv(deadlineNanos - pageNanos, unreadEvents + events);
        long spent = now - pageNanos;
        // A single slow page, such as the page that triggers an upload, must not cause a burst.
        int limit = Math.min(2 * pageEvents, MAX_PAGE_EVENTS);
        pageEvents = Math.clamp(spent / nanosPerEvent, MIN_PAGE_EVENTS, limit);
        sleeper.accept(Math.max(0, events * nanosPerEvent - spent));
        pageNanos = nanoClock.getAsLong();
    }
}
