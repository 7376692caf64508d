package io.sierra.client;

import java.time.Duration;
import java.time.Instant;

/**
 * A scheduled event (a deadline): the server appends it to a stream at a given time, unless the
 * stream gets another event first. Create one with {@link #in} or {@link #at}.
 *
 * @param time the due time as {@code ELATER} takes it
 */
public record Later<E>(String time, E event) {
    /** Creates a deadline that is due {@code delay} after it is stored, by the server's clock. */
    public static <E> Later<E> in(Duration delay, E event) {
        if (delay.isNegative()) {
            throw new IllegalArgumentException("delay must not be negative, but got " + delay);
        }
        return new Later<>("+" + delay, event);
    }

    /**
     * Creates a deadline that is due at a given time, or at once if that time has passed. The
     * server rejects a time before March 1973 or more than ten years ahead.
     */
    public static <E> Later<E> at(Instant time, E event) {
        return new Later<>(time.toString(), event);
    }
}
