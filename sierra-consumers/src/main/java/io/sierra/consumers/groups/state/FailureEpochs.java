package io.sierra.consumers.groups.state;

/**
 * Converts between timestamps and epochs: the increasing numbers with which a consumer group
 * recognizes acknowledgements that a later failure or retry has made obsolete. The stored format
 * has one number for both an epoch and the time of its failure or retry.
 *
 * <p>An epoch fences outdated acknowledgements, so it only has to grow. For example, a failure at
 * time 5,000 gets epoch 5,000. If the clock then goes back to 4,000, the next failure gets epoch
 * 5,001. The recorded time is then inexact, but fencing stays correct.
 */
public final class FailureEpochs {
    private FailureEpochs() {}

    /** Returns an epoch without a predecessor that records a Unix time. */
    public static long initialEpoch(long millis) {
        return epochAtLeast(millis, /* minEpoch= */ 0);
    }

    /** Returns an epoch of at least {@code minEpoch} that records a Unix time. */
    public static long epochAtLeast(long millis, long minEpoch) {
        return Math.max(millis, minEpoch);
    }

    /**
     * Returns the recorded time. Each increment of the epoch makes this time a millisecond later.
     */
    static long millisOf(long epoch) {
        return epoch;
    }
}
