package io.sierra.consumers.groups.delivery;

import io.sierra.consumers.groups.state.FailedStream.State;
import io.sierra.consumers.groups.state.FailedStreams;
import io.sierra.consumers.groups.state.Rejection;
import io.sierra.consumers.groups.state.RetriedEvent;
import io.sierra.consumers.groups.state.StreamHoldRequest;
import io.sierra.server.state.ConsumerClock;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the redelivered events that a consumer group member has not yet acknowledged. One batch is
 * in flight at a time. An acknowledgement takes effect in the member at once, and the group stores
 * it soon afterwards. Guarded by the lock of the {@link InFlightTracker}.
 */
final class RetryTracker {
    /**
     * With more unstored streams than this, retries wait until the group has stored the progress.
     * Each token repeats all unstored progress, so this limit bounds the size of a token.
     */
    private static final int MAX_UNSTORED_STREAMS = 1_024;

    /** The unacknowledged retries, by cursor. */
    private final Map<Long, RetriedEvent> sent = new LinkedHashMap<>();

    private final Map<Long, Rejection> rejections = new HashMap<>();
    private final RetryWindow window;
    private final ConsumerClock clock;
    private boolean hadProbe;
    private boolean hasSuspect;
    private int attempts;
    private int successes;
    private boolean hasFailure;
    private boolean hasFirstRetryFailed;

    RetryTracker(RetryWindow window, ConsumerClock clock) {
        this.clock = clock;
        this.window = window;
    }

    void onSent(long cursor, RetriedEvent event) {
        hadProbe = event.isProbe() || (hadProbe && !sent.isEmpty());
        sent.put(cursor, event);
        hasSuspect = event.isSuspect();
    }

    @Nullable RetriedEvent at(long cursor) {
        return sent.isEmpty() ? null : sent.get(cursor);
    }

    List<RetriedEvent> unacknowledged() {
        return List.copyOf(sent.values());
    }

    boolean isIdle() {
        return sent.isEmpty();
    }

    boolean hasSuspect() {
        return hasSuspect && !sent.isEmpty();
    }

    /** Returns true between a rejection and its reply, which tells the client what to skip. */
    private boolean isRejecting() {
        return !rejections.isEmpty();
    }

    /** Records rejections by cursor. A release is neither a success nor a failure. */
    void onRejected(Map<Long, Rejection> rejected, long elapsedNanos) {
        rejections.putAll(rejected);
        int failed = (int) rejected.values().stream().filter(each -> !each.isRelease()).count();
        if (failed > 0) {
            window.onRejected(failed, elapsedNanos);
        }
    }

    /** Returns the retry at a cursor; null for any other event. */
    @Nullable RetriedEvent onAcknowledged(long cursor) {
        Rejection rejection = isRejecting() ? rejections.remove(cursor) : null;
        RetriedEvent event = sent.isEmpty() ? null : sent.remove(cursor);
        if (event != null) {
            boolean isReleased = rejection != null && rejection.isRelease();
            hasFailure |= rejection != null && !isReleased;
            hasFirstRetryFailed |= event.hasPriority() && rejection != null && !isReleased;
            attempts += event.isProbe() && !isReleased ? 1 : 0;
            successes += event.isProbe() && rejection == null ? 1 : 0;
            if (sent.isEmpty()) {
                window.onBatch(attempts, successes, hasFailure, clock.nanoTime());
                attempts = 0;
                successes = 0;
                hasFailure = false;
                window.takeTurn(hasFirstRetryFailed);
                hasFirstRetryFailed = false;
            }
        }
        return event;
    }

    RetryQuota offer(Collection<PartitionProgress> reading, StreamHoldRequest holds) {
        if (reading.stream().allMatch(each -> each.redelivery.failed().isEmpty())) {
            window.reset();
            return RetryQuota.NONE;
        }
        if (!sent.isEmpty() || isRejecting()) {
            return RetryQuota.NONE;
        }
        long now = clock.millis();
        Map<Integer, RetryQuota.Partition> due = new HashMap<>();
        boolean hasProbes = false;
        boolean hasResuming = false;
        for (PartitionProgress partition : reading) {
            FailedStreams streams =
                    holds.withoutHeldStreams(partition.id, partition.redelivery.failed());
            boolean probes =
                    streams.firstDue(State.DELAYED, now) != null
                            || streams.firstDue(State.RETRYING, now) != null;
            boolean resumes = streams.firstDue(State.RESUMING, now) != null;
            if (probes
                    || resumes
                    || streams.hasHeld()
                    || streams.firstDue(State.RELEASED, now) != null) {
                due.put(
                        partition.id,
                        new RetryQuota.Partition(
                                streams, Math.max(partition.next, partition.redelivery.next())));
            }
            hasProbes |= probes;
            hasResuming |= resumes;
        }
        if (!hasProbes) {
            window.reset();
        }
        if (reading.stream().mapToInt(each -> each.unstored.size()).sum() > MAX_UNSTORED_STREAMS) {
            return new RetryQuota(
                    due,
                    now,
                    /* probes= */ 0,
                    /* idleProbes= */ 0,
                    /* hasResuming= */ false,
                    hadProbe,
                    /* startsWithLongestDue= */ false);
        }
        return new RetryQuota(
                due,
                now,
                hasProbes ? window.besideNewEvents(clock.nanoTime()) : 0,
                hasProbes ? window.whileIdle() : 0,
                hasResuming,
                hadProbe,
                window.startsWithLongestDue());
    }
}
