package io.sierra.cluster.health;

import java.util.concurrent.TimeUnit;

/**
 * Detects that this node is likely to be excluded from the cluster again. If the link between the
 * JGroups coordinator and another node is broken, the view excludes the two nodes in turn, and each
 * looks healthy between its exclusions. Not thread-safe.
 */
public final class FlappingDetector {
    /** Longer than the gap in which the remaining nodes switch from one view to the next. */
    private static final long EXCLUSION_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** Several times the usual interval between two exclusions. */
    private static final long HOLD_NANOS = TimeUnit.SECONDS.toNanos(30);

    private boolean hasJoined;
    private boolean isIsolated;
    private boolean isFlapping;
    private long majorityNanos;
    private long rejoinedNanos;

    /**
     * Returns true if this node has recently rejoined a majority, and has missed a node ever since.
     *
     * @param isNodeSilent whether a node is unheard, although its process is not known to have
     *     exited
     */
    public boolean checkFlapping(long nowNanos, boolean isMajorityReachable, boolean isNodeSilent) {
        if (isMajorityReachable) {
            if (hasJoined && isIsolated && nowNanos - majorityNanos >= EXCLUSION_NANOS) {
                isFlapping = true;
                rejoinedNanos = nowNanos;
            }
            hasJoined = true;
            majorityNanos = nowNanos;
        }
        isIsolated = !isMajorityReachable;
        isFlapping &= isNodeSilent && nowNanos - rejoinedNanos < HOLD_NANOS;
        return isFlapping;
    }
}
