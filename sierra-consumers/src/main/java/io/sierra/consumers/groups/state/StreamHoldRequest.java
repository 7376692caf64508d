package io.sierra.consumers.groups.state;

import java.util.Map;
import java.util.Set;

/**
 * The streams that a polling consumer is still processing, and whose further events it asks the
 * group to withhold with the {@code HOLD} option, by partition id.
 */
public record StreamHoldRequest(Map<Integer, Set<String>> byPartition) {
    public static final StreamHoldRequest NONE = new StreamHoldRequest(Map.of());

    public boolean isEmpty() {
        return byPartition.isEmpty();
    }

    public int size() {
        return byPartition.values().stream().mapToInt(Set::size).sum();
    }

    public Set<Integer> partitionIds() {
        return byPartition.keySet();
    }

    public Set<String> heldStreamsOf(int partitionId) {
        return byPartition.getOrDefault(partitionId, Set.of());
    }

    /** Returns those of a partition's failed streams that may be delivered. */
    public FailedStreams withoutHeldStreams(int partitionId, FailedStreams streams) {
        FailedStreams others = streams;
        for (String id : heldStreamsOf(partitionId)) {
            others = others.withoutStream(id);
        }
        return others;
    }
}
