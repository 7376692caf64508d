package io.sierra.consumers.subscription;

import io.sierra.cluster.commit.CommitPublisher;
import io.sierra.cluster.commit.LeaderConnectivity;
import io.sierra.cluster.remote.NodeReader;
import io.sierra.storage.concurrent.Published;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Knows when nothing is wrong with any partition, so that a consumer of many partitions need not
 * check each of them for each event. The answer {@code false} only means that the consumer must
 * check for itself, so no failure is ever reported from this cache. Thread-safe.
 */
final class PartitionAvailabilityCache {
    /** A consumer of this many partitions checks them more cheaply than this class checks all. */
    static final int FEW_PARTITIONS = 16;

    /** Limits the effect of what changes no version, such as a replica that begins to lag. */
    static final long MAX_AGE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final int partitionCount;
    private final NodeReader reader;
    private final IntPredicate isOnline;
    private final Supplier<LeaderConnectivity> connectivity;
    private final LongSupplier versions;
    private final LongSupplier nanoClock;
    @Published private volatile @Nullable Summary last;

    private record Summary(
            long version,
            List<Integer> reachableNodes,
            long nanos,
            boolean areOnline,
            boolean areLeadersReachable,
            boolean areNear) {}

    /**
     * Creates the cache.
     *
     * @param versions see {@link CommitPublisher#availabilityVersion}; nothing is cached without a
     *     version
     */
    PartitionAvailabilityCache(
            int partitionCount,
            NodeReader reader,
            IntPredicate isOnline,
            Supplier<LeaderConnectivity> connectivity,
            LongSupplier versions,
            LongSupplier nanoClock) {
        this.partitionCount = partitionCount;
        this.reader = reader;
        this.isOnline = isOnline;
        this.connectivity = connectivity;
        this.versions = versions;
        this.nanoClock = nanoClock;
    }

    /** Returns true if no partition is loading or offline; {@code count} is the consumer's. */
    boolean areOnline(int count) {
        Summary summary = summaryFor(count);
        return summary != null && summary.areOnline;
    }

    /** Like {@link #areOnline}, and this node also hears a majority and all leaders. */
    boolean areAvailable(int count) {
        Summary summary = summaryFor(count);
        return summary != null && summary.areOnline && summary.areLeadersReachable;
    }

    /** Returns true if all partitions were recently {@linkplain NodeReader#isLocal near}. */
    boolean areNear(int count) {
        Summary summary = summaryFor(count);
        return summary != null && summary.areNear;
    }

    private @Nullable Summary summaryFor(int count) {
        long version = count <= FEW_PARTITIONS ? CommitPublisher.NO_VERSION : versions.getAsLong();
        if (version == CommitPublisher.NO_VERSION) {
            return null;
        }
        LeaderConnectivity leaders = connectivity.get();
        List<Integer> reachableNodes = leaders.reachableNodes();
        long now = nanoClock.getAsLong();
        Summary summary = last;
        if (summary == null
                || summary.version != version
                || !summary.reachableNodes.equals(reachableNodes)
                || now - summary.nanos >= MAX_AGE_NANOS) {
            // The version is read first, so a change during the checks outdates their result.
            summary =
                    new Summary(
                            version,
                            reachableNodes,
                            now,
                            holdsForAll(isOnline),
                            leaders.isMajorityReachable()
                                    && holdsForAll(leaders::isLeaderReachable),
                            holdsForAll(reader::isLocal));
            last = summary;
        }
        return summary;
    }

    private boolean holdsForAll(IntPredicate condition) {
        return IntStream.range(0, partitionCount).allMatch(condition);
    }
}
