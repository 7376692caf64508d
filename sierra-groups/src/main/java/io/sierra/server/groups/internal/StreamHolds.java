package io.sierra.server.groups.internal;

import java.util.Map;
import java.util.Set;

/** The ids of the streams that a poll names with {@code HOLD}, by partition id. */
public record StreamHolds(Map<Integer, Set<String>> byPartition) {
    public static final StreamHolds NONE = new StreamHolds(Map.of());

    public boolean isEmpty() {
        return byPartition.isEmpty();
    }

    public int size() {
        return byPartition.values().stream().mapToInt(Set::size).sum();
    }

    public Set<Integer> partitionIds() {
        return byPartition.keySet();
    }

    public Set<String> in(int partitionId) {
        return byPartition.getOrDefault(partitionId, Set.of());
    }

    /** Returns those of a partition's failed streams that may be delivered. */
    public FailedStreams deliverableOf(int partitionId, FailedStreams streams) {
        FailedStreams others = streams;
        for (String id : in(partitionId)) {
            others = others.without(id);
        }
        return others;
    }
}
