package io.sierra.storage.bucket;

import io.sierra.protocol.event.SubMillisecondTimestamp;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The clock of a store, which also assigns the times of new events. Assigned times increase
 * strictly across all buckets, and always have a non-zero fraction of a millisecond. The fraction
 * is a counter, not a measurement. {@link SubMillisecondTimestamp} tells it from the fraction of a
 * client.
 *
 * <p>Assigned times stay in order if the underlying clock goes back by up to {@value
 * #MAX_LEAD_MILLIS} ms. After a larger step they follow the clock, so that a wrong date does not
 * outlast its correction. Thread-safe.
 */
public final class EventTimestampClock implements InstantSource {

    private static final long NANOS_PER_MILLI = 1_000_000;

    /** How far an assigned time may be ahead of the underlying clock. */
    private static final long MAX_LEAD_MILLIS = 1_000;

    private final InstantSource source;
    private final AtomicLong lastNanos = new AtomicLong();

    private EventTimestampClock(InstantSource source) {
        this.source = source;
    }

    /** Returns the given clock if it is an event clock, and otherwise a new one that reads it. */
    public static EventTimestampClock of(InstantSource clock) {
        return clock instanceof EventTimestampClock shared
                ? shared
                : new EventTimestampClock(clock);
    }

    /** Returns an event time's fraction of a millisecond. */
    public static int subMillisNanosOf(long timestampNanos) {
        return Math.floorMod(timestampNanos, (int) NANOS_PER_MILLI);
    }

    /**
     * Assigns the time of a transaction, in nanoseconds since the Unix epoch.
     *
     * @param nowMillis the caller's latest reading of the clock
     * @param afterNanos a time from another node's clock that the result follows, unless that time
     *     is too far ahead; 0 if there is none
     */
    public long nextTimestampNanos(long nowMillis, long afterNanos) {
        long floor = nowMillis * NANOS_PER_MILLI;
        if (afterNanos / NANOS_PER_MILLI - nowMillis < MAX_LEAD_MILLIS) {
            floor = Math.max(floor, afterNanos);
        }
        while (true) {
            long last = lastNanos.get();
            long next = (hasGoneBack(last, nowMillis) ? floor : Math.max(floor, last)) + 1;
            if (!SubMillisecondTimestamp.isAssigned(next)) {
                next = Math.ceilDiv(next, NANOS_PER_MILLI) * NANOS_PER_MILLI + 1;
            }
            if (lastNanos.compareAndSet(last, next)) {
                return next;
            }
        }
    }

    /** Reads the clock again if in doubt, because a stalled caller's reading is merely old. */
    private boolean hasGoneBack(long last, long nowMillis) {
        long earliestMillis = last / NANOS_PER_MILLI - MAX_LEAD_MILLIS;
        return nowMillis < earliestMillis && source.millis() < earliestMillis;
    }

    @Override
    public Instant instant() {
        return source.instant();
    }

    @Override
    public long millis() {
        return source.millis();
    }
}
