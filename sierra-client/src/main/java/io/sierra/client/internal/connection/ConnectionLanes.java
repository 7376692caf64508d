package io.sierra.client.internal.connection;

import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The numbered connections to one node for one kind of call, which open on first use. Replies
 * arrive in request order, so a slow call blocks its connection. Calls use the first of four
 * connections that is not blocked. Connections that wait for a partition without a leader do not
 * count toward the four, and further calls for such partitions share the last connection.
 *
 * <p>Guarded by the lock of the {@link NodeConnectionPool}.
 */
final class ConnectionLanes {
    static final int COUNT = 16;
    private static final int FOR_LEADERLESS = COUNT - 1;
    private static final int USUAL_COUNT = 4;
    private static final long OVERDUE_NANOS = 100_000_000;

    private final @Nullable PipelinedConnection[] lanes = new @Nullable PipelinedConnection[COUNT];
    private final LeaderlessPartitions leaderless;
    private final IntFunction<PipelinedConnection> opener;

    ConnectionLanes(LeaderlessPartitions leaderless, IntFunction<PipelinedConnection> opener) {
        this.leaderless = leaderless;
        this.opener = opener;
    }

    PipelinedConnection get(int index) {
        PipelinedConnection known = lanes[index];
        if (known == null) {
            known = opener.apply(index);
            lanes[index] = known;
        }
        return known;
    }

    /** Returns the best connection for a call that need not follow an earlier one. */
    int choose(RemoteCall<?> call) {
        return leaderless.contains(call) ? FOR_LEADERLESS : leastOverdue();
    }

    /** Returns the call that has kept a connection silent for too long, or null. */
    @Nullable RemoteCall<?> blockerOf(int index) {
        PipelinedConnection lane = lanes[index];
        return lane != null && lane.isOpen() && lane.silentNanos(System.nanoTime()) > OVERDUE_NANOS
                ? lane.oldestCall()
                : null;
    }

    /** Returns a connection that is not blocked, or -1. */
    int unblocked() {
        int best = leastOverdue();
        return waitedNanos(best, System.nanoTime()) < OVERDUE_NANOS ? best : -1;
    }

    private int leastOverdue() {
        long now = System.nanoTime();
        int best = 0;
        long bestNanos = Long.MAX_VALUE;
        int counted = 0;
        for (int i = 0; i < FOR_LEADERLESS && counted < USUAL_COUNT; i++) {
            if (waitsForLeader(i)) {
                continue;
            }
            counted++;
            long nanos = waitedNanos(i, now);
            if (nanos < OVERDUE_NANOS) {
                return i;
            }
            if (nanos < bestNanos) {
                best = i;
                bestNanos = nanos;
            }
        }
        return best;
    }

    private boolean waitsForLeader(int index) {
        PipelinedConnection lane = lanes[index];
        RemoteCall<?> oldest = lane == null ? null : lane.oldestCall();
        return oldest != null && leaderless.contains(oldest);
    }

    private long waitedNanos(int index, long now) {
        PipelinedConnection lane = lanes[index];
        return lane == null || !lane.isOpen() ? 0 : lane.oldestNanos(now);
    }
}
