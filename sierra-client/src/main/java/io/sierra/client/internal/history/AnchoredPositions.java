package io.sierra.client.internal.history;

import java.util.AbstractMap;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An immutable, sorted map from partition to consumer position that also carries the event hash
 * with which each position detects a restored store. It lets the record {@code Positions} hold
 * these hashes without another component.
 */
public final class AnchoredPositions extends AbstractMap<Integer, Long> {
    private final Map<Integer, AnchoredCheckpoint> checkpoints;
    private final Map<Integer, Long> positions;

    public AnchoredPositions(Map<Integer, AnchoredCheckpoint> checkpoints) {
        Map<Integer, Long> sorted = new TreeMap<>();
        checkpoints.forEach((partition, at) -> sorted.put(partition, at.position()));
        this.checkpoints = Collections.unmodifiableMap(new TreeMap<>(checkpoints));
        this.positions = Collections.unmodifiableMap(sorted);
    }

    /** Returns the checkpoints of any map of positions, sorted by partition. */
    public static Map<Integer, AnchoredCheckpoint> checkpointsOf(Map<Integer, Long> positions) {
        if (positions instanceof AnchoredPositions anchored) {
            return anchored.checkpoints;
        }
        Map<Integer, AnchoredCheckpoint> checkpoints = new TreeMap<>();
        positions.forEach((partition, at) -> checkpoints.put(partition, AnchoredCheckpoint.at(at)));
        return checkpoints;
    }

    @Override
    public @Nullable Long get(Object partition) {
        return positions.get(partition);
    }

    @Override
    public Set<Entry<Integer, Long>> entrySet() {
        return positions.entrySet();
    }
}
