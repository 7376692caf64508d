package io.sierra.consumers.subscription;

import io.sierra.storage.concurrent.Published;
import java.util.concurrent.TimeUnit;

/**
 * Decides when a subscription that has read all local events may report that it has caught up:
 * after a read barrier, and after the events that the barrier has revealed. At most one barrier is
 * pending. Not thread-safe.
 */
final class CaughtUpCheck {
    /** Delay before a failed barrier is repeated. */
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final ConsumerBarrier barrier;
    private final SubscriptionContext owner;
    private final Runnable resume;

    /** Whether the events that the barrier has revealed are queued or delivered. */
    private boolean hasQueuedRevealed;

    private long startedNanos;

    /** Whether the pending barrier is too old to count. */
    private boolean isOutdated;

    @Published private volatile boolean isBackingOff;

    /** Creates a check that calls {@code resume}, on any thread, when it can make progress. */
    CaughtUpCheck(StalenessGuard guard, SubscriptionContext owner, Runnable resume) {
        this.barrier = new ConsumerBarrier(guard);
        this.owner = owner;
        this.resume = resume;
    }

    /** Returns true if the subscription has caught up. Call only while no source is queued. */
    boolean tryConfirm(ReadyCursorQueue sources) {
        if (!barrier.isNeeded()) {
            return true;
        }
        if (barrier.failure() != null) {
            restart();
            backOff();
        } else if (barrier.isDone() && (isOutdated || hasExpired())) {
            restart();
        }
        if (isBackingOff || isOutdated) {
            return false;
        }
        if (!barrier.isStarted()) {
            startedNanos = owner.nanoTime();
        }
        barrier.start(sources.partitionIds(), resume);
        if (!barrier.hasPassed(sources.partitionIds())) {
            return false;
        }
        if (!hasQueuedRevealed && sources.queueUnannounced(owner.reader())) {
            hasQueuedRevealed = true;
            resume.run();
            return false;
        }
        restart();
        return true;
    }

    /** Discards the current barrier, because the subscription stalls or changes its partitions. */
    void invalidate() {
        isOutdated = barrier.isStarted();
    }

    /** A backlog or an unreadable partition can delay the check without stalling the subscriber. */
    private boolean hasExpired() {
        return owner.nanoTime() - startedNanos > owner.connectivity().isolationTimeout().toNanos();
    }

    private void restart() {
        barrier.reset();
        hasQueuedRevealed = false;
        isOutdated = false;
    }

    private void backOff() {
        isBackingOff = true;
        var _ =
                owner.schedule(
                        RETRY_NANOS,
                        () -> {
                            isBackingOff = false;
                            resume.run();
                        });
    }
}
