package io.sierra.storage.check;

import io.sierra.storage.index.EventSink;
import io.sierra.storage.log.LogFollower;
import io.sierra.storage.log.UnconfirmedEntry;
import io.sierra.storage.segment.Checkpoint.Position;
import io.sierra.storage.segment.FrameReader;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Ends of the logs of a bucket's partitions, as of the frames read so far. */
final class LogEnds {
    private final Map<Integer, PartitionState<LogFollower.Entry>> states = new TreeMap<>();
    private final @Nullable EventSink events;

    /**
     * The ends of logs before the first frame.
     *
     * @param events takes those of confirmed entries; null if only the ends matter
     */
    LogEnds(Collection<Position> positions, @Nullable EventSink events) {
        this.events = events;
        positions.forEach(this::moveTo);
    }

    private void moveTo(Position position) {
        stateOf(position.partitionId()).moveTo(position, 0);
    }

    private PartitionState<LogFollower.Entry> stateOf(int partitionId) {
        return states.computeIfAbsent(
                partitionId,
                id -> new PartitionState<>(id, entry -> addEvents(entry, partitionId)));
    }

    void follow(FrameReader frame) {
        switch (frame.kind()) {
            case CHECKPOINT -> frame.checkpoint().forEach(this::moveTo);
            case EVENTS, ERASED, TERM_START, LOST, CONFIGURATION -> {
                LogFollower.Entry kept =
                        events == null ? LogFollower.Place.of(frame) : UnconfirmedEntry.of(frame);
                stateOf(frame.partitionId()).moveBehind(frame, kept, frame.fileOffset());
            }
            case DURABLE_END, FILLER, REPLICAS -> {}
        }
    }

    /** Adds events, but none that do not fit after a damaged place: a start leaves them out too. */
    private void addEvents(LogFollower.Entry entry, int partitionId) {
        if (events == null || !(entry instanceof UnconfirmedEntry withEvents)) {
            return;
        }
        try {
            withEvents.addTo(events, partitionId);
        } catch (IllegalArgumentException _) {
            return;
        }
    }

    /** Ends of the logs, by ascending partition; the last frame has been seen. */
    List<Position> end() {
        states.values().forEach(state -> state.endAt(null));
        return states.values().stream().map(PartitionState::position).toList();
    }
}
