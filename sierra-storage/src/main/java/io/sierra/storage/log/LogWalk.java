package io.sierra.storage.log;

import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.segment.Bookmark;
import io.sierra.storage.segment.Checkpoint.Position;
import io.sierra.storage.segment.DamagedRange;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.ReplicaState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Follows the logs of a bucket's partitions from frame to frame and from segment to segment, and
 * tells its listener what it meets. A start, an index rebuild, erasing, {@code verify}, the scrub,
 * {@code repair}, backups and {@code stats} are listeners, so all of them agree on what a log holds
 * and on what is lost. For one thread.
 *
 * <pre>
 * met                                           the partition
 * an entry or a checkpoint that fits its log    has lost nothing since the one before
 * one that does not fit: a {@link Gap}                  has a loss
 * damage in an entry whose header can be read   has a loss
 * other damage                                  is in doubt, like all others, until one fits
 * </pre>
 */
public final class LogWalk {
    /** Takes what a walk meets, in the order of the files. */
    public interface Listener {
        /** Whether {@link #onConfirmed} needs the events of entries. */
        default boolean needsEvents() {
            return false;
        }

        /** Whether a log ends at its first loss, as in a server; if not, it goes on after gaps. */
        default boolean stopsAtLosses() {
            return false;
        }

        /** A valid frame, before the logs follow it. */
        default void onFrame(FrameReader frame) {}

        /** An entry is the last one of its log now; a later one may still replace it. */
        default void onEntry(FrameReader entry) {}

        /** An entry stays in its log. */
        default void onConfirmed(int partitionId, UnconfirmedEntry entry) {}

        default void onDamage(DamagedRange damage) {}

        default void onGap(Gap gap) {}
    }

    private final class Log {
        final LogFollower<UnconfirmedEntry> entries;
        final Consumer<UnconfirmedEntry> confirmed;

        /** Number of the {@link #damages} that came before its last entry or position. */
        int passedDamages;

        /** Whether a checkpoint has called it damaged, and no entry has come since. */
        boolean isMarked;

        @Nullable String loss;

        Log(LogFollower<UnconfirmedEntry> entries) {
            this.entries = entries;
            this.confirmed = entry -> listener.onConfirmed(entries.partitionId(), entry);
        }

        boolean isStopped() {
            return loss != null && listener.stopsAtLosses();
        }
    }

    private final Listener listener;
    private final Map<Integer, Log> logs = new HashMap<>();
    private final List<DamagedRange> damages = new ArrayList<>();

    private boolean hasMetFrame;

    /** A walk over the logs of these partitions; it passes over the entries of others. */
    public LogWalk(Collection<Integer> partitionIds, Listener listener) {
        this.listener = listener;
        partitionIds.forEach(this::add);
    }

    /** Adds a partition, and reads its entries into the caller's empty log. */
    public void followInto(LogFollower<UnconfirmedEntry> entries) {
        logs.put(entries.partitionId(), new Log(entries));
    }

    /** Adds the partitions that a frame names, for callers who do not know them beforehand. */
    public void followAllIn(FrameReader frame) {
        if (frame.kind() == FrameKind.CHECKPOINT) {
            frame.checkpoint().forEach(position -> add(position.partitionId()));
        } else if (frame.kind().isLogEntry()) {
            add(frame.partitionId());
        }
    }

    private void add(int partitionId) {
        logs.computeIfAbsent(partitionId, id -> new Log(new LogFollower<>(id)));
    }

    /** Begins at a bookmark, from which the frames go on then. */
    public void beginAt(Bookmark bookmark, FrameWalk frames) throws IOException {
        bookmark.positions().forEach(this::adopt);
        for (long offset : bookmark.unconfirmed()) {
            step(frames.from(offset));
        }
        frames.from(bookmark.fileOffset());
    }

    /** Follows all frames that are left. */
    public void read(FrameWalk frames) throws IOException {
        boolean hasMore = true;
        while (hasMore) {
            hasMore = step(frames);
        }
    }

    private boolean step(FrameWalk frames) throws IOException {
        if (!frames.next()) {
            return false;
        }
        DamagedRange damage = frames.damage();
        if (damage == null) {
            follow(frames.frame());
        } else {
            noteDamage(damage);
        }
        return true;
    }

    /** Follows the next valid frame. */
    public void follow(FrameReader frame) {
        listener.onFrame(frame);
        switch (frame.kind()) {
            case CHECKPOINT -> onCheckpoint(frame);
            case EVENTS, ERASED, TERM_START, LOST, GONE, CONFIGURATION -> onEntry(frame);
            case REPLICAS -> frame.replicas().forEach(this::onReplica);
            case DURABLE_END, FILLER -> {}
        }
        hasMetFrame = true;
    }

    /** Takes the next damage, also such that no frame shows: a bad header, a missing file. */
    public void noteDamage(DamagedRange damage) {
        damages.add(damage);
        DamagedRange.Header entry = damage.entry();
        if (entry != null) {
            noteLoss(entry.partitionId(), damage.problem());
        }
        listener.onDamage(damage);
    }

    /** Notes that a partition has lost entries; the first reason stays. */
    public void noteLoss(int partitionId, String reason) {
        Log log = logs.get(partitionId);
        if (log != null && log.loss == null) {
            log.loss = reason;
        }
    }

    private void onCheckpoint(FrameReader frame) {
        int segment = frame.segment().segmentNumber();
        boolean isFirstSegment =
                !hasMetFrame
                        && (damages.isEmpty() || damages.getFirst().segmentNumber() == segment);
        if (isFirstSegment && segment > 0) { // nothing else tells where the logs stand
            frame.checkpoint().forEach(this::adopt);
            return;
        }
        Map<Integer, Position> named = new HashMap<>();
        frame.checkpoint().forEach(position -> named.put(position.partitionId(), position));
        logs.forEach((id, log) -> {
            Position position = named.getOrDefault(id, Position.none(id));
            if (position.damaged()) {
                log.isMarked = true; // its position is where its loss was noticed
            } else if (!named.containsKey(id) && log.entries.lastLogIndex() > 0) {
                noteGap(
                        frame,
                        position,
                        "partition %d has entries but no recorded position".formatted(id));
            } else {
                String misfit = log.entries.misfitOf(position);
                if (misfit != null) {
                    noteGap(frame, position, misfit);
                }
                moveTo(log, position);
            }
        });
    }

    private void adopt(Position position) {
        Log log = logs.get(position.partitionId());
        if (log != null) {
            moveTo(log, position);
        }
        if (position.damaged()) {
            noteLoss(
                    position.partitionId(),
                    "partition %d has lost entries in an older segment"
                            .formatted(position.partitionId()));
        }
    }

    private void moveTo(Log log, Position position) {
        log.entries.moveTo(position);
        log.isMarked = position.damaged();
        log.passedDamages = damages.size();
    }

    private void onEntry(FrameReader frame) {
        Log log = logs.get(frame.partitionId());
        if (log == null || log.isStopped()) {
            return;
        }
        String misfit = log.entries.misfitOf(frame);
        if (misfit != null) {
            noteGap(frame, Position.before(frame), misfit + ": entries are missing");
            if (log.isStopped()) {
                return;
            }
        }
        UnconfirmedEntry entry =
                listener.needsEvents()
                        ? UnconfirmedEntry.of(frame)
                        : UnconfirmedEntry.withoutEvents(frame);
        if (misfit == null) {
            log.entries.take(entry, frame.digest());
            listener.onEntry(frame);
        } else {
            log.entries.endAt(null, log.confirmed);
            log.entries.jumpBehind(entry, frame.digest());
            listener.onEntry(frame);
            log.confirmed.accept(entry);
        }
        // Keeps the unconfirmed suffix short however long the segment is.
        log.entries.confirmBelow(frame.watermark(), log.confirmed);
        log.isMarked = false;
        log.passedDamages = damages.size();
    }

    private void onReplica(ReplicaState state) {
        Log log = logs.get(state.partitionId());
        if (log != null) {
            log.entries.confirmBelow(state.watermark(), log.confirmed);
        }
    }

    private void noteGap(FrameReader frame, Position next, String misfit) {
        int id = next.partitionId();
        noteLoss(id, "%s at offset %d: %s".formatted(frame.file(), frame.fileOffset(), misfit));
        long location = FrameLocation.pack(frame.segment().segmentNumber(), frame.fileOffset());
        listener.onGap(new Gap(positionOf(id), next, location, misfit, doubtsOf(id)));
    }

    /**
     * Ends a segment: confirms what its end calls confirmed, see {@link LogFollower#endAt}.
     *
     * @param end null to confirm all entries
     */
    public void endSegment(@Nullable SegmentEnd end) {
        logs.forEach((id, log) ->
                log.entries.endAt(end == null ? null : end.positionOf(id), log.confirmed));
    }

    /** First reason why a partition has certainly lost something; null if there is none. */
    public @Nullable String lossOf(int partitionId) {
        return logOf(partitionId).loss;
    }

    /** Damage after the last entry or position of a partition that may have held more of it. */
    public List<DamagedRange> doubtsOf(int partitionId) {
        return damages.subList(logOf(partitionId).passedDamages, damages.size()).stream()
                .filter(damage -> damage.mayHold(partitionId))
                .toList();
    }

    /** Whether a partition has neither a loss nor a doubt. */
    public boolean isWhole(int partitionId) {
        return lossOf(partitionId) == null && doubtsOf(partitionId).isEmpty();
    }

    /** Whether a position is the confirmed end of its log, or can be. */
    public boolean fits(Position position) {
        Log log = logs.get(position.partitionId());
        return log != null && log.entries.misfitOf(position) == null;
    }

    /** Position of a partition after its last entry, confirmed or not. */
    public Position positionOf(int partitionId) {
        return logOf(partitionId).entries.position(/* damaged= */ false);
    }

    /** Those of the partitions that have entries or are marked as damaged, by ascending id. */
    public List<Position> positions() {
        return new TreeMap<>(logs)
                .values().stream()
                        .filter(log -> log.isMarked || log.entries.lastLogIndex() > 0)
                        .map(log -> log.entries.position(log.isMarked))
                        .toList();
    }

    private Log logOf(int partitionId) {
        return Objects.requireNonNull(logs.get(partitionId));
    }
}
