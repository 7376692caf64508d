package io.sierra.storage.check;

import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.log.LogFollower;
import io.sierra.storage.log.UnconfirmedEntry;
import io.sierra.storage.segment.Checkpoint;
import io.sierra.storage.segment.FrameReader;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks one partition's log during a walk over a bucket, continuing across corruption.
 *
 * @param <E> the part of an entry that is kept until the entry is committed
 * @deprecated {@link io.sierra.storage.log.LogWalk} follows all logs of a bucket
 */
@Deprecated
public final class PartitionState<E extends LogFollower.Entry> {
    private final LogFollower<E> log;
    private final Consumer<? super E> confirmed;
    private long lastLocation = FrameLocation.NONE;

    /** True if a checkpoint marked the partition as corrupt and no entry has followed since. */
    private boolean damaged;

    public PartitionState(int partitionId) {
        this(partitionId, _ -> {});
    }

    /** Creates an empty state that passes each committed entry to {@code confirmed}, in order. */
    public PartitionState(int partitionId, Consumer<? super E> confirmed) {
        this.log = new LogFollower<>(partitionId);
        this.confirmed = confirmed;
    }

    /** Returns the {@link FrameLocation} of the last entry, or of the checkpoint that named it. */
    public long lastLocation() {
        return lastLocation;
    }

    /** Returns true if no entry or checkpoint has advanced the log yet. */
    public boolean isEmpty() {
        return log.lastLogIndex() == 0;
    }

    /** Returns why an entry does not continue the log, or null if it does. */
    public @Nullable String misfitOf(FrameReader entry) {
        return log.misfitOf(entry);
    }

    /** Returns why a checkpoint position does not match the log, or null if it does. */
    public @Nullable String misfitOf(Checkpoint.Position position) {
        return log.misfitOf(position);
    }

    /** Advances past an entry, even a misfit, and keeps {@code kept} until it is committed. */
    public void moveBehind(FrameReader entry, E kept, long location) {
        if (log.misfitOf(entry) == null) {
            log.take(kept, entry.digest());
        } else {
            log.confirmUpTo(log.lastLogIndex(), confirmed);
            log.skipPast(kept, entry.digest());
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

    /** Returns the end of the log as a checkpoint position. */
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
