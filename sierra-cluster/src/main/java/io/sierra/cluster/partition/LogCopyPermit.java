package io.sierra.cluster.partition;

/**
 * A partition leader's permit to copy its log to new replicas. A node has only a few such permits,
 * which limits the number of concurrent copies.
 */
final class LogCopyPermit {
    /** A copy that stalls for this long loses its permit, and waits as long before retrying. */
    private static final long STALL_TIMEOUT_MILLIS = 10_000;

    private final LogCopyThrottle limits;
    private boolean isHeld;
    private boolean isCounted;
    private long copied;
    private long changedAt;
    private long nextAt = ReplicaClock.NEVER;

    LogCopyPermit(LogCopyThrottle limits) {
        this.limits = limits;
    }

    /**
     * Acquires or keeps the permit; returns true if the leader holds it.
     *
     * @param isShort whether the log is short enough to be exempt from the limit
     * @param copiedEntries total entries on the joining members, used to detect progress
     */
    boolean take(long nowMillis, boolean isShort, long copiedEntries) {
        if (!isHeld) {
            isCounted = !isShort;
            isHeld = isShort || (nowMillis >= nextAt && limits.tryBegin());
            changedAt = nowMillis;
        } else if (copiedEntries != copied) {
            changedAt = limits.progressAt(nowMillis);
        } else if (isCounted && nowMillis - limits.progressAt(changedAt) > STALL_TIMEOUT_MILLIS) {
            end();
            nextAt = nowMillis + STALL_TIMEOUT_MILLIS;
        }
        copied = copiedEntries;
        return isHeld;
    }

    boolean isHeld() {
        return isHeld;
    }

    /** Releases the permit, when no joining member answers or the leadership has ended. */
    void end() {
        if (isHeld && isCounted) {
            limits.end();
        }
        isHeld = false;
    }
}
