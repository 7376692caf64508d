package io.sierra.client.internal.sql;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * The timeout for a database reply and for idle time between statements. Without it, many drivers
 * and databases wait forever on a dead connection. It doubles after it expires, so that slow
 * transactions eventually finish.
 *
 * <p>Not thread-safe: each instance belongs to one transaction or one partition's task.
 */
public final class AdaptiveTimeout {
    public static final Duration DEFAULT = Duration.ofSeconds(30);
    public static final Duration MAX = Duration.ofHours(1);

    private final long leastMillis;
    private long millis;

    AdaptiveTimeout(Duration least) {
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
