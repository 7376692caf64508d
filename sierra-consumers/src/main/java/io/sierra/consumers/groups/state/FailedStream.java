package io.sierra.consumers.groups.state;

import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * A consumer group's retry state for one stream whose event a member has failed to process, or has
 * handed back unprocessed (released). The partition's checkpoint moves past the stream's events,
 * which are delivered from this record's own cursor instead, so other streams continue. Each
 * rejection creates a new instance; {@link State} lists all other transitions.
 *
 * <p>For example, a stream has events at sequences 4 and 9, and a member rejects event 4. The
 * checkpoint moves on to 20, while the cursor stays at 4. After a successful retry, event 9
 * follows. The stream then <i>rejoins</i> its partition, which means that this record is removed.
 *
 * @param version the stream version at the cursor, or a lower version
 * @param sequence the partition sequence from which the stream's events are unacknowledged
 * @param epoch grows with each rejection, which voids the acknowledgements in flight
 * @param dueMillis the end of the latest delay, the time of a requested retry or the start of a
 *     hold, which orders the streams of one state
 */
public record FailedStream(
        String id,
        long version,
        long sequence,
        long epoch,
        State state,
        long dueMillis,
        Attempts attempts) {
    public static final Comparator<FailedStream> OLDEST_FIRST =
            Comparator.comparingLong(FailedStream::failedAtMillis)
                    .thenComparingLong(FailedStream::sequence);

    /** The heap of a stream with a UUID in its id, including its two tree nodes. */
    public static final int HEAP_BYTES = 320;

    private static final long FNV_PRIME = 0x100_0000_01b3L;

    /** The states, whose names are stored, except {@link #RELEASED} and {@link #HELD}. */
    public enum State {
        /** The failed event is retried at {@code dueMillis}. */
        DELAYED,
        /** The stream waits for an operator, after {@code PARK} or at the delivery limit. */
        PARKED,
        /** The failed event is retried at once, for example after {@code EGROUP RETRY}. */
        RETRYING,
        /** The later events follow, until the cursor reaches the partition's checkpoint. */
        RESUMING,
        /** Like {@link #RESUMING}, but without a failure. The events precede new events. */
        RELEASED,
        /** Like {@link #RELEASED}, but the partition's owner has begun the event at the cursor. */
        HELD,

        /**
         * A retry that a release before 0.7.0 has stored. The owner changes it to {@link
         * #RETRYING}.
         */
        REREADING;

        boolean leadsTo(State next) {
            return next == this
                    || switch (next) {
                        case RESUMING ->
                                true; // the event has succeeded, is skipped, or no longer exists
                        case RETRYING ->
                                isParkedOrDelayed()
                                        || this == REREADING; // an operator, or the owner
                        case DELAYED -> isDeliverable(); // a crash
                        case PARKED -> isDeliverable(); // the delivery limit
                        case HELD -> isDeliverable();
                        case RELEASED -> this == HELD;
                        case REREADING -> false;
                    };
        }

        public boolean isParked() {
            return this == PARKED;
        }

        /** Returns true if an operator sees the stream, and can retry or skip its event. */
        public boolean isParkedOrDelayed() {
            return this == DELAYED || isParked();
        }

        public boolean isDeliverable() {
            return this == DELAYED || this == RETRYING || isCatchingUp();
        }

        /** Returns true if the stream's events need not wait for the success of a retry. */
        public boolean isCatchingUp() {
            return this == RESUMING || this == RELEASED || this == HELD;
        }
    }

    /**
     * The unsuccessful deliveries of the event at the cursor, excluding releases. For example,
     * after a crash, a rejection with {@code DELAY} and another crash, {@code rejections} is 2,
     * {@code uncounted} is 1, and {@code crashes} is 1. Two of the three deliveries count as
     * failures.
     *
     * @param rejections the deliveries up to the last rejection, however they ended
     * @param uncounted those of the {@code rejections} that the delivery limit ignores
     * @param crashes the later deliveries, each of which was a member's only unacknowledged event
     * @param suspectsEnd events before this sequence are delivered alone
     * @param reason null if no reason is stored
     */
    public record Attempts(
            int rejections, int uncounted, int crashes, long suspectsEnd, @Nullable Reason reason) {
        public static final Attempts NONE = withoutRejection(0, 0);

        /** Returns the attempts of an event that no member has rejected. */
        public static Attempts withoutRejection(int crashes, long suspectsEnd) {
            return new Attempts(
                    /* rejections= */ 0,
                    /* uncounted= */ 0,
                    crashes,
                    suspectsEnd,
                    /* reason= */ null);
        }

        /** Returns the deliveries that count toward the delivery limit and the backoff. */
        public int failureCount() {
            return deliveryCount() - uncounted;
        }

        public int deliveryCount() {
            return rejections + crashes;
        }

        public boolean wasLastAttemptRejected() {
            return rejections > 0 && crashes == 0;
        }

        private Attempts restartedAt(long sequence) {
            return suspectsEnd > sequence ? withoutRejection(/* crashes= */ 0, suspectsEnd) : NONE;
        }
    }

    /** The sequence of a reason's record, and the number of earlier reasons for the same event. */
    public record Reason(long sequence, int revision) {}

    /** Returns a non-negative hash that stands for one failure of a stream in a token. */
    public static long failureHash(String id, long epoch) {
        long hash = FNV_PRIME * ~epoch;
        for (int i = 0; i < id.length(); i++) {
            hash = Long.rotateLeft((hash ^ id.charAt(i)) * FNV_PRIME, 29);
        }
        return hash & Long.MAX_VALUE;
    }

    /** Returns when the stream was parked or delayed. */
    public long failedAtMillis() {
        return FailureEpochs.millisOf(epoch);
    }

    /** Ends the wait. A parked event gets its full number of deliveries again. */
    public FailedStream retry() {
        return to(
                State.RETRYING,
                /* due= */ 0,
                state.isParked() ? attempts.restartedAt(sequence) : attempts);
    }

    /**
     * Ends the wait at an operator's request, ahead of the retries that are already due. A first
     * retry stays ahead of the other streams of the same request.
     */
    public FailedStream retryOnRequest(long nowMillis) {
        return to(State.RETRYING, hasPriority() ? nowMillis + 1 : nowMillis, retry().attempts);
    }

    /** Returns true if the next delivery is the event's first retry, or has been requested. */
    public boolean hasPriority() {
        return state == State.RETRYING || (state == State.DELAYED && attempts.deliveryCount() <= 1);
    }

    public FailedStream skipEvent() {
        return advancedTo(sequence + 1, version + 1);
    }

    public FailedStream park() {
        return to(State.PARKED, /* due= */ 0, attempts);
    }

    /** Begins a hold, unless the stream is already held, or has to wait anyway. */
    public FailedStream holdIfDue(long nowMillis) {
        boolean isDue =
                state == State.RETRYING || (state.isDeliverable() && dueMillis <= nowMillis);
        return isDue && state != State.HELD ? to(State.HELD, nowMillis, attempts) : this;
    }

    /**
     * Ends a hold without counting a success or a failure. If the event was rejected before, its
     * retry is due again. Otherwise, the event is released.
     */
    public FailedStream endHold() {
        if (state != State.HELD) {
            return this;
        }
        return attempts.rejections > 0
                ? to(State.DELAYED, dueMillis, attempts)
                : to(State.RELEASED, /* due= */ 0, attempts);
    }

    private boolean isReleasedOrHeld() {
        return state == State.RELEASED || state == State.HELD;
    }

    /** Moves the cursor forward. */
    public FailedStream advancedTo(long newSequence, long newVersion) {
        FailedStream moved =
                new FailedStream(
                        id,
                        newSequence > sequence ? newVersion : Math.max(version, newVersion),
                        Math.max(sequence, newSequence),
                        epoch,
                        state,
                        dueMillis,
                        attempts);
        return newSequence > sequence
                ? moved.to(
                        isReleasedOrHeld() ? State.RELEASED : State.RESUMING,
                        /* due= */ 0,
                        attempts.restartedAt(newSequence))
                : moved;
    }

    /** Records that a member has ended with several events, one of which had this sequence. */
    public FailedStream markPoisonSuspect(long suspect) {
        return to(state, dueMillis, attemptsWith(attempts.crashes, suspect));
    }

    /**
     * Records that a member has ended with only the event at the cursor, and parks the stream at
     * the delivery limit. In an outage, only the crashes since the last rejection count toward that
     * limit.
     *
     * <p>Below the limit, the event waits until {@code retryMillis}. A released or held event
     * pauses its whole member until then, as a new event would. Any other event delays only its
     * stream.
     */
    public FailedStream recordMemberCrash(int maxDeliveries, boolean isOutage, long retryMillis) {
        Attempts more = attemptsWith(attempts.crashes + 1, sequence);
        if (wouldParkOnCrash(maxDeliveries, isOutage)) {
            return to(State.PARKED, /* due= */ 0, more);
        }
        return to(isReleasedOrHeld() ? State.RELEASED : State.DELAYED, retryMillis, more);
    }

    /** Returns true if one more crash would park the event at the cursor. */
    public boolean wouldParkOnCrash(int maxDeliveries, boolean isOutage) {
        return (isOutage ? attempts.crashes : attempts.failureCount()) + 1 >= maxDeliveries;
    }

    /** Voids the acknowledgements of the events that are in flight. */
    public FailedStream fenceInFlightEvents() {
        return new FailedStream(id, version, sequence, epoch + 1, state, dueMillis, attempts);
    }

    private Attempts attemptsWith(int crashes, long suspect) {
        return new Attempts(
                attempts.rejections,
                attempts.uncounted,
                crashes,
                Math.max(attempts.suspectsEnd, suspect + 1),
                attempts.reason);
    }

    private FailedStream to(State next, long due, Attempts newAttempts) {
        if (!state.leadsTo(next)) {
            throw new IllegalStateException(
                    "stream " + id + " cannot go from " + state + " to " + next);
        }
        return new FailedStream(id, version, sequence, epoch, next, due, newAttempts);
    }
}
