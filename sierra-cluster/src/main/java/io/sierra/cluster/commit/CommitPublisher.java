package io.sierra.cluster.commit;

import io.sierra.protocol.reply.Failure;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Announces the commits of a node to its listeners, and reports whether a partition can receive
 * more. Thread-safe.
 */
public final class CommitPublisher {
    /** The {@link #availabilityVersion} of a node that has a failure, or cannot tell. */
    public static final long NO_VERSION = -1;

    private final IntFunction<@Nullable Failure> offlineReason;
    private final LongSupplier availabilityVersion;
    private final Supplier<LeaderConnectivity> connectivity;
    private final WatchListener watchListener;
    private final List<CommitListener> listeners = new CopyOnWriteArrayList<>();

    /** Creates the publisher of a standalone node that has no availability version. */
    public CommitPublisher(IntFunction<@Nullable Failure> offlineReason) {
        this(offlineReason, () -> NO_VERSION, () -> LeaderConnectivity.ALONE, WatchListener.NONE);
    }

    /** Creates a publisher. Each argument serves the method of the same name. */
    public CommitPublisher(
            IntFunction<@Nullable Failure> offlineReason,
            LongSupplier availabilityVersion,
            Supplier<LeaderConnectivity> connectivity,
            WatchListener watchListener) {
        this.offlineReason = offlineReason;
        this.availabilityVersion = availabilityVersion;
        this.connectivity = connectivity;
        this.watchListener = watchListener;
    }

    public void addListener(CommitListener listener) {
        listeners.add(listener);
    }

    public void removeListener(CommitListener listener) {
        listeners.remove(listener);
    }

    /** Announces that a bucket has new visible events, or has failed. */
    public void publishBatchCommitted(int bucketId) {
        for (CommitListener listener : listeners) {
            listener.onBatchCommitted(bucketId);
        }
    }

    public void publishBucketLoaded(int bucketId) {
        for (CommitListener listener : listeners) {
            listener.onBucketLoaded(bucketId);
        }
    }

    /**
     * Returns why a partition, which may not exist, can receive no events, or null. The reason is
     * {@link Failure.PartitionLoading} until {@link CommitListener#onBucketLoaded}.
     */
    public @Nullable Failure offlineReason(int partitionId) {
        return offlineReason.apply(partitionId);
    }

    /**
     * Returns {@link #NO_VERSION}, or a number that changes with any partition's leader and
     * replicas. It lets a listener cache the results of {@link #offlineReason}.
     */
    public long availabilityVersion() {
        return availabilityVersion.getAsLong();
    }

    public LeaderConnectivity leaderConnectivity() {
        return connectivity.get();
    }

    /** Returns the receiver to which a listener reports the partitions that it waits for. */
    public WatchListener watchListener() {
        return watchListener;
    }
}
