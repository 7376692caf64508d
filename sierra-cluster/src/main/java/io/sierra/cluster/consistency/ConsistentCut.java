package io.sierra.cluster.consistency;

import io.sierra.protocol.reply.Failure;
import io.sierra.storage.meta.StoreMetadata;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The point up to which a backup includes events: the end sequence (offset) of every partition.
 *
 * @param storeId id of the standalone store or of the cluster
 * @param features the store's {@link io.sierra.storage.meta.FormatFeatures}
 * @param ends exclusive committed end sequences, by partition id
 * @param isOfOneInstant whether this is a point-in-time snapshot: if an event is included, so is
 *     every event that was acknowledged before that event was sent
 */
public record ConsistentCut(
        UUID storeId,
        long segmentSizeBytes,
        Set<String> features,
        List<Long> ends,
        boolean isOfOneInstant) {
    /** How long a single server looks for an instant at which no partition changes. */
    private static final long INSTANT_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

    public ConsistentCut {
        features = Set.copyOf(features);
        ends = List.copyOf(ends);
    }

    /**
     * Reads the ends until two consecutive reads match, which proves that they held at one instant.
     * Continuous appends to many partitions can prevent a match.
     *
     * @param features read last, because a feature is enabled before the first event that needs it
     */
    public static ConsistentCut ofSingleServer(
            StoreMetadata meta, Supplier<List<Long>> ends, Supplier<Set<String>> features) {
        long start = System.nanoTime();
        List<Long> last = ends.get();
        boolean isOfOneInstant = false;
        while (!isOfOneInstant && System.nanoTime() - start < INSTANT_TIMEOUT_NANOS) {
            List<Long> next = ends.get();
            isOfOneInstant = next.equals(last);
            last = next;
        }
        return new ConsistentCut(
                meta.storeId(), meta.segmentSizeBytes(), features.get(), last, isOfOneInstant);
    }

    /**
     * Sets the end of each offline partition to -2, and that of each other unavailable one to -1.
     *
     * @throws IOException if no partition is available
     */
    public ConsistentCut withoutUnavailablePartitions(IntFunction<@Nullable Failure> failureOf)
            throws IOException {
        List<Long> available = new ArrayList<>(ends);
        for (int id = 0; id < available.size(); id++) {
            Failure failure = failureOf.apply(id);
            if (failure != null) {
                available.set(id, failure instanceof Failure.PartitionFailed ? -2L : -1L);
            }
        }
        if (available.stream().allMatch(end -> end < 0)) {
            throw new IOException("no partition is available: check the server's log");
        }
        return new ConsistentCut(storeId, segmentSizeBytes, features, available, isOfOneInstant);
    }
}
