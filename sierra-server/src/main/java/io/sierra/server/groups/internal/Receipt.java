package io.sierra.server.groups.internal;

import io.sierra.server.groups.AsideStream;
import io.sierra.server.groups.SetAside;
import java.util.Objects;

/**
 * A consumer's progress in a partition that it may no longer own: the consumer has handled all
 * events before {@code next}, except those of the streams that were parked when it read them.
 *
 * @param parking the result of {@link #parkingOf} when the events were read
 */
public record Receipt(int partitionId, long next, long parking) {
    /** Returns a non-negative digest of the withheld and of the returning streams; 0 for none. */
    public static long parkingOf(SetAside aside) {
        return digestOf(aside, /* isReturning= */ false) << Integer.SIZE
                | digestOf(aside, /* isReturning= */ true);
    }

    /** Returns the part of a {@link #parkingOf} result that describes the withheld streams. */
    public static long withheldIn(long parking) {
        return parking >> Integer.SIZE;
    }

    private static long digestOf(SetAside aside, boolean isReturning) {
        return aside.streams().stream()
                .filter(stream -> (stream.state() == AsideStream.State.RETURNING) == isReturning)
                .mapToLong(stream -> Objects.hash(stream.id(), stream.version(), stream.atMillis()))
                .reduce(
                        0,
                        (digest, hash) ->
                                1 + Math.floorMod(1_000_003 * digest + hash, Integer.MAX_VALUE));
    }

    /** Returns true if the streams that the consumer skipped are still withheld. */
    public boolean skipsOnlyWithheld(SetAside aside) {
        long skipped = withheldIn(parking);
        return skipped == 0 || skipped == digestOf(aside, /* isReturning= */ false);
    }

    /** Returns true if the consumer also received the streams that are now being redelivered. */
    public boolean coversReturning(SetAside aside) {
        long returning = digestOf(aside, /* isReturning= */ true);
        return returning == 0 || returning == (int) parking;
    }
}
