package io.sierra.storage.index;

import java.util.concurrent.TimeUnit;

/**
 * Throttling levels for index writes. Index files share the disk with the log, whose syncs clients
 * wait for. One large sync, or many small syncs without pauses, would stall those clients.
 *
 * <p>Each pause is proportional to the preceding work, which reserves a fixed share of the disk and
 * CPU for the log. The byte rate is also capped, because many disks absorb a burst and then slow
 * down for all users: the 99th percentile of a small sync was 1 ms next to a 16 MB/s writer, and 38
 * ms next to a 64 MB/s writer. Bypassing the page cache makes this worse.
 */
public enum WritePace {
    /** No pauses: for startup, shutdown, an imminent segment roll, or a large merge backlog. */
    PROMPT(1 << 20, 0, Long.MAX_VALUE, 0),

    /** Moderate throttling: for segment indexes, and runs that lookups or merges wait for. */
    STEADY(WritePace.MIN_BYTES_PER_SYNC, 2, 16 << 20, 20),

    /** Heavy throttling: for runs that nothing waits for. */
    LEISURELY(WritePace.MIN_BYTES_PER_SYNC, 5, 4 << 20, 100);

    static final int MIN_BYTES_PER_SYNC = 256 << 10;

    private final int bytesPerSync;
    private final int pauseFactor;
    private final long maxBytesPerSecond;
    private final long maxPauseNanos;

    /**
     * Defines a throttling level.
     *
     * @param pauseFactor minimum ratio of a pause to the work before it
     * @param maxPauseMillis caps a pause, in case the disk stalled or the work becomes urgent; must
     *     exceed the time for {@code bytesPerSync} at {@code maxBytesPerSecond}
     */
    WritePace(int bytesPerSync, int pauseFactor, long maxBytesPerSecond, long maxPauseMillis) {
        this.bytesPerSync = bytesPerSync;
        this.pauseFactor = pauseFactor;
        this.maxBytesPerSecond = maxBytesPerSecond;
        this.maxPauseNanos = TimeUnit.MILLISECONDS.toNanos(maxPauseMillis);
    }

    /** Returns true if a sync and a pause are due after writing this many bytes. */
    boolean isSyncDue(long writtenBytes) {
        return writtenBytes >= bytesPerSync;
    }

    /** Returns how long to pause after writing {@code writtenBytes} in {@code workNanos}. */
    long pauseNanos(long writtenBytes, long workNanos) {
        long minTotalNanos = writtenBytes * TimeUnit.SECONDS.toNanos(1) / maxBytesPerSecond;
        long pauseNanos = Math.max(pauseFactor * workNanos, minTotalNanos - workNanos);
        return Math.clamp(pauseNanos, 0, maxPauseNanos);
    }
}
