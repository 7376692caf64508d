package io.sierra.storage.healing;

import java.time.Duration;

/**
 * The retry intervals and rewrite limits for healing, the automatic repair of corrupt segments from
 * other replicas.
 *
 * @param recheckMillis the time between the two checks that confirm corruption
 * @param maxRetryMillis the longest pause between attempts that wait for another replica
 * @param maxRewrites the rewrites of a node in one day, after which its disk counts as failing
 * @param maxRewritesOfSegment the same limit for one segment
 */
public record HealingOptions(
        long recheckMillis, long maxRetryMillis, int maxRewrites, int maxRewritesOfSegment) {
    public static HealingOptions withRecheckAfter(Duration recheck) {
        return new HealingOptions(
                recheck.toMillis(),
                /* maxRetryMillis= */ 60_000,
                /* maxRewrites= */ 10,
                /* maxRewritesOfSegment= */ 3);
    }
}
