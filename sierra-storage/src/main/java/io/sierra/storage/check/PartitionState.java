package io.sierra.storage.check;

import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.log.LogFollower;
import io.sierra.storage.log.UnconfirmedEntry;
import io.sierra.storage.segment.Checkpoint;
import io.sierra.storage.segment.FrameReader;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Progress of a walk over a bucket in the log of one partition, across damage too: the walk goes on
 * after an entry that does not fit, once that has been told.
 *
 * @param <E> part of an entry that is kept until it is confirmed
 * @deprecated {@link io.sierra.storage.log.LogWalk} follows all logs of a bucket
 */
@Deprecated
public final class PartitionState<E extends LogFollower.Entry> {
    private final LogFollower<E> log;
    private final Consumer<? super E> confirmed;
    private long lastLocation = FrameLocation.NONE;

    /** Whether a checkpoint has called the partition damaged, and no entry has come since. */
    private boolean damaged;

    /** Nothing of the partition has been seen yet. */
    public PartitionState(int partitionId) {
        this(partitionId, _ -> {});
    }

    /**
     * Nothing of the partition has been seen yet.
     *
     * @param confirmed is given each entry that is confirmed, in their order
     */
    public PartitionState(int partitionId, Consumer<? super E> confirmed) {
        this.log = new LogFollower<>(partitionId);
        this.confirmed = confirmed;
    }

    /** {@link FrameLocation} of its last entry, or of the checkpoint that told of it. */
    public long lastLocation() {
        return lastLocation;
    }

    /** Whether no entry of it has been seen or told of. */
    public boolean isEmpty() {
        return log.lastLogIndex() == 0;
    }

    /** Reason why an entry does not belong to the log, null if it does. */
    public @Nullable String misfitOf(FrameReader entry) {
        return log.misfitOf(entry);
    }

    /** Reason why a checkpoint does not fit this log, null if it does. */
    public @Nullable String misfitOf(Checkpoint.Position position) {
        return log.misfitOf(position);
    }

    /**
     * Goes on after an entry, whether it fits or not.
     *
     * @param kept part of the entry
     */
    public void moveBehind(FrameReader entry, E kept, long location) {
        if (log.misfitOf(entry) == null) {
            log.take(kept, entry.digest());
        } else {
            log.confirmUpTo(log.lastLogIndex(), confirmed);
            log.jumpBehind(kept, entry.digest());
            confirmed.accept(kept);
        }
        log.confirmBelow(entry.watermark(), confirmed);
        damaged = false;
        lastLocation = location;
    }

    /** Moves to the position in a checkpoint. */
    public void moveTo(Checkpoint.Position position, long location) {
        log.moveTo(position);
        damaged = position.damaged();
        lastLocation = location;
    }

    /** End of the log, as a checkpoint tells it. */
    public Checkpoint.Position position() {
        return log.position(damaged);
    }

    /**
     * @deprecated Use {@link #moveBehind(FrameReader, LogFollower.Entry, long)}. This method
     *     requires a raw type or the type argument {@link UnconfirmedEntry}.
     */
    @Deprecated
    @SuppressWarnings("unchecked")
    public void moveBehind(FrameReader entry, long location) {
        moveBehind(entry, (E) UnconfirmedEntry.of(entry), location);
    }
}
