package io.sierra.client.internal.sql;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Time for an answer of the database, and for a pause between two statements. Many drivers wait for
 * ever on a silent connection, and databases for a silent client. The time doubles when it was too
 * short, so that slow transactions come to their end, too.
 *
 * <p>A limit belongs to one transaction, or to the lane of a partition.
 */
public final class TimeLimit {
    public static final Duration DEFAULT = Duration.ofSeconds(30);
    public static final Duration MAX = Duration.ofHours(1);

    private final long leastMillis;
    private long millis;

    TimeLimit(Duration least) {
        leastMillis = least.toMillis();
        millis = leastMillis;
    }

    int millis() {
        return (int) Math.min(millis, MAX.toMillis());
    }

    void onSuccess(long tookNanos) {
        millis = Math.max(leastMillis, 2 * TimeUnit.NANOSECONDS.toMillis(tookNanos));
    }

    void onFailure(long tookNanos) {
        if (TimeUnit.NANOSECONDS.toMillis(tookNanos) >= millis()) {
            millis = 2L * millis();
        }
    }
}
