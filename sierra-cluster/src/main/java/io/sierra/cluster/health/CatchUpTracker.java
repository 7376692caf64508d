package io.sierra.cluster.health;

import io.sierra.cluster.replica.ReplicaStateView;
import io.sierra.cluster.routing.ReadIndexCallback;
import io.sierra.storage.concurrent.Published;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.IntToLongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks, for each partition, whether this node may be far behind the leader. The feed ({@code
 * EFEED}), which merges the events of all partitions by time, cannot keep its order while one of
 * them lags. Thread-safe.
 *
 * <p>A partition counts as behind after startup, a pause of the process, a loss of its leader, or
 * lasting replication lag. The partition has caught up once the local replica reaches a read index
 * promptly. A node that stays current sends no requests.
 */
public final class CatchUpTracker {
    /** The longest read-index request, or pause between ticks, after which readers are current. */
    private static final long PROMPT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * Time for a replica to copy entries that it lacks. Replicas publish their state each second.
     */
    private static final long LAG_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** Time for all leaders to contact a node that has rejoined the cluster. */
    private static final long REJOIN_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final IntPredicate isLeaderReachable;
    private final IntFunction<ReplicaStateView> localViews;
    private final BiConsumer<Integer, ReadIndexCallback> readIndex;
    private final IntToLongFunction replicatedEnds;
    private final LongSupplier nanoClock;
    private final Progress[] partitions;
    private final AtomicInteger currentCount = new AtomicInteger();
    @Published private volatile long tickNanos;
    @Published private volatile long isolatedNanos;

    private final class Progress {
        /** Changed only by {@link #setCurrent}. */
        @Published volatile boolean isCurrent;

        final AtomicBoolean isAsking = new AtomicBoolean();

        /** The read index that the replica has yet to reach, or null. */
        @Published volatile @Nullable Answer answer;

        /** The log index that the replica had to reach at {@link #targetNanos}. */
        long targetIndex;

        long targetNanos;

        synchronized void setCurrent(boolean isNowCurrent) {
            if (isCurrent != isNowCurrent) {
                currentCount.addAndGet(isNowCurrent ? 1 : -1);
                isCurrent = isNowCurrent;
            }
        }
    }

    /** A read index, and when it was requested. */
    private record Answer(long end, long askedNanos) {}

    /**
     * Creates the tracker.
     *
     * @param replicatedEnds returns the committed end of the local replica, or the largest value if
     *     readers do not use that replica
     */
    public CatchUpTracker(
            int partitionCount,
            IntPredicate isLeaderReachable,
            IntFunction<ReplicaStateView> localViews,
            BiConsumer<Integer, ReadIndexCallback> readIndex,
            IntToLongFunction replicatedEnds,
            LongSupplier nanoClock) {
        this.replicatedEnds = replicatedEnds;
        this.isLeaderReachable = isLeaderReachable;
        this.localViews = localViews;
        this.readIndex = readIndex;
        this.nanoClock = nanoClock;
        this.partitions = new Progress[partitionCount];
        Arrays.setAll(partitions, _ -> new Progress());
        this.tickNanos = nanoClock.getAsLong();
        this.isolatedNanos = tickNanos;
    }

    /** Replaces {@link #onTick} while no replica lags, and the same leaders are unheard. */
    public void onSteadyTick(boolean isMajorityReachable, List<Integer> unheard) {
        long now = nanoClock.getAsLong();
        checkIsolation(now, isMajorityReachable);
        unheard.forEach(id -> partitions[id].setCurrent(false));
        tickNanos = now;
    }

    private void checkIsolation(long now, boolean isMajorityReachable) {
        if (!isMajorityReachable || now - tickNanos > PROMPT_NANOS) {
            isolatedNanos = now;
            for (Progress progress : partitions) {
                progress.setCurrent(false);
            }
        }
    }

    /** Call from one thread. */
    public void onTick(boolean isMajorityReachable) {
        long now = nanoClock.getAsLong();
        checkIsolation(now, isMajorityReachable);
        for (int id = 0; id < partitions.length; id++) {
            Progress progress = partitions[id];
            ReplicaStateView view = localViews.apply(id);
            boolean lags = view.lag() > 0 && view.lastIndex() < progress.targetIndex;
            boolean isLate = lags && now - progress.targetNanos > LAG_NANOS;
            if (!lags || isLate) {
                progress.targetIndex = view.lastIndex() + view.lag();
                progress.targetNanos = now;
            }
            if (isLate || !isLeaderReachable.test(id)) {
                progress.setCurrent(false);
            }
        }
        tickNanos = now; // last, because this write ends a pause for other threads
    }

    /** Returns true if no partition {@link #isCatchingUp}; false if some partition may be. */
    public boolean areAllCaughtUp() {
        return nanoClock.getAsLong() - tickNanos <= PROMPT_NANOS
                && currentCount.get() == partitions.length;
    }

    /**
     * Returns true if the caller should wait and ask again. A lasting outage is no reason to wait.
     */
    public boolean isCatchingUp(int partitionId) {
        Progress progress = partitions[partitionId];
        long now = nanoClock.getAsLong();

        if (now - tickNanos > PROMPT_NANOS) {
            return true;
        }
        if (progress.isCurrent) {
            return false;
        }
        if (!isLeaderReachable.test(partitionId)) {
            return isolatedNanos != tickNanos && now - isolatedNanos < REJOIN_NANOS;
        }
        Answer answer = progress.answer;
        if (answer != null && now - answer.askedNanos <= PROMPT_NANOS) {
            progress.setCurrent(replicatedEnds.applyAsLong(partitionId) >= answer.end);
            if (progress.isCurrent) {
                progress.answer = null;
            }
            return !progress.isCurrent;
        }
        if (progress.isAsking.compareAndSet(false, true)) {
            readIndex.accept(
                    partitionId,
                    (end, failure) -> {
                        progress.answer = failure == null ? new Answer(end, now) : null;
                        progress.isAsking.set(false);
                    });
        }
        return true;
    }
}
