package io.sierra.cluster.consistency;

import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * The point up to which a backup includes events: the end sequence (offset) of every partition.
 *
 * @param storeId id of the standalone store or of the cluster
 * @param features the store's {@link io.sierra.storage.meta.FormatFeatures}
 * @param ends exclusive committed end sequences, by partition id
 * @param isOfOneInstant whether this is a point-in-time snapshot: if an event is included, so is
 *     every event that was acknowledged before that event was sent
 */
public record ConsistentSnapshot(
        UUID storeId,
        long segmentSizeBytes,
        Set<String> features,
        List<Long> ends,
        boolean isOfOneInstant) {
    public ConsistentSnapshot {
        features = Set.copyOf(features);
        ends = List.copyOf(ends);
    }
}
