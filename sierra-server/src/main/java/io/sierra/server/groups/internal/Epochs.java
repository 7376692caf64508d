package io.sierra.server.groups.internal;

/**
 * Converts between epochs and times. An epoch fences outdated acknowledgements, so an epoch only
 * has to grow. The stored format has one number for an epoch and the time of its failure or retry,
 * and nodes of every release preserve that number. Fencing stays correct with any clock.
 */
public final class Epochs {
    private Epochs() {}

    /** Returns an epoch without a predecessor that records a Unix time. */
    public static long first(long millis) {
        return recording(millis, /* minEpoch= */ 0);
    }

    /** Returns an epoch of at least {@code minEpoch} that records a Unix time. */
    public static long recording(long millis, long minEpoch) {
        return Math.max(millis, minEpoch);
    }

    /** Returns the recorded time, which each later epoch postpones by a millisecond. */
    static long millisOf(long epoch) {
        return epoch;
    }
}
