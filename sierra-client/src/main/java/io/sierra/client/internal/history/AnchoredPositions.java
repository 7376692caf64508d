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
 * these hashes, the consumer's start and its checkpoint in a single stream without other
 * components.
 */
public final class AnchoredPositions extends AbstractMap<Integer, Long> {
    /** The start of a consumer that has yet to ask the server for the time. */
    public static final long NOT_STARTED = -1;

    private final Map<Integer, AnchoredCheckpoint> checkpoints;
    private final Map<Integer, Long> positions;
    private final long startMillis;
    private final AnchoredCheckpoint stream;

    public AnchoredPositions(Map<Integer, AnchoredCheckpoint> checkpoints) {
        this(checkpoints, impliedStartOf(checkpoints));
    }

    public AnchoredPositions(Map<Integer, AnchoredCheckpoint> checkpoints, long startMillis) {
        this(checkpoints, startMillis, AnchoredCheckpoint.START);
    }

    public AnchoredPositions(
            Map<Integer, AnchoredCheckpoint> checkpoints,
            long startMillis,
            AnchoredCheckpoint stream) {
        this.startMillis = startMillis;
        this.stream = stream;
        Map<Integer, Long> sorted = new TreeMap<>();
        checkpoints.forEach((partition, at) -> sorted.put(partition, at.position()));
        this.checkpoints = Collections.unmodifiableMap(new TreeMap<>(checkpoints));
        this.positions = Collections.unmodifiableMap(sorted);
    }

    /** Without positions, a consumer starts now. Otherwise, all trims count as later ones. */
    public static long impliedStartOf(Map<Integer, ?> positions) {
        return positions.isEmpty() ? NOT_STARTED : 0;
    }

    /** Returns the consumer's start for any map of positions. Earlier trims hide their events. */
    public static long startOf(Map<Integer, Long> positions) {
        return positions instanceof AnchoredPositions anchored
                ? anchored.startMillis
                : impliedStartOf(positions);
    }

    /** Returns the checkpoint by version, which only a subscription to one stream advances. */
    public static AnchoredCheckpoint streamOf(Map<Integer, Long> positions) {
        return positions instanceof AnchoredPositions anchored
                ? anchored.stream
                : AnchoredCheckpoint.START;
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
