package io.sierra.tools.imports;

/**
 * Tells whether the times of a stream fall and never rise, as in a file that is sorted newest
 * first. A clock that went back leaves a stream whose times also rise. A trend is packed into a
 * {@code long}, so that a table can hold one for every stream.
 */
final class TimeTrend {
    /** The trend of a stream without times. */
    static final long NONE = -1;

    static final String REMEDY =
            "sort the lines oldest first, or add a stream_version; to append in the order of the"
                    + " file, add --ignore-versions";

    private static final int FLAG_BITS = 2;
    private static final long FELL = 1;
    private static final long ROSE = 2;

    private TimeTrend() {}

    /** Returns the trend after a further time. */
    static long next(long trend, long millis) {
        if (trend == NONE) {
            return millis << FLAG_BITS;
        }
        long previous = trend >>> FLAG_BITS;
        return millis << FLAG_BITS
                | (trend & (FELL | ROSE))
                | (millis < previous ? FELL : 0)
                | (millis > previous ? ROSE : 0);
    }

    static boolean onlyFalls(long trend) {
        return (trend & (FELL | ROSE)) == FELL;
    }
}
