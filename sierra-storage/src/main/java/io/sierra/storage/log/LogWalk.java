package io.sierra.storage.log;

import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.RecoveryBookmark;
import io.sierra.storage.segment.ReplicaState;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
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
 * Replays the logs of a bucket's partitions across frames and segments, and reports to a listener.
 * Recovery, index rebuilds, compaction, {@code verify}, the scrub, {@code repair}, backups and
 * {@code stats} all use this class, so they agree on what is stored and lost. Not thread-safe.
 *
 * <pre>
 * the walk finds                                so the partition
 * an entry or checkpoint that fits the log      has lost nothing since the previous one
 * one that does not fit (a {@link PartitionLogGap})                 has a loss
 * a corrupt entry with a readable header        has a loss
 * other corruption                              is in doubt until its next entry fits
 * </pre>
 */
public final class LogWalk {
    /** Receives the walk's findings in file order. */
    public interface Listener {
        /** Returns true if {@link #onCommitted} needs the entries' events. */
        default boolean needsEvents() {
            return false;
        }

        /** Returns true to stop reading a log at its first lost entry; false to skip gaps. */
        default boolean shouldStopAtFirstLoss() {
            return false;
        }

        /** Called for each valid frame, before the frame is applied to its log. */
        default void onFrame(FrameReader frame) {}

        /** Called when an entry is appended to its log. A later entry may still replace it. */
        default void onEntry(FrameReader entry) {}

        /** Called when an entry is known to be committed. */
        default void onCommitted(int partitionId, UncommittedEntry entry) {}

        default void onCorruption(CorruptRange corruption) {}

        default void onGap(PartitionLogGap gap) {}
    }

    private final class LogState {
        final PartitionLogTracker<UncommittedEntry> entries;
        final Consumer<UncommittedEntry> confirmed;

        /** True if the log comes from {@link #trackPartition}. */
        final boolean belongsToCaller;

        /** Number of {@link #corruptions} that precede this log's last entry or position. */
        int passedCorruptions;

        /** True if a checkpoint marked the partition as corrupt, and no entry has followed. */
        boolean isMarked;

        @Nullable String loss;

        LogState(PartitionLogTracker<UncommittedEntry> entries, boolean belongsToCaller) {
            this.entries = entries;
            this.belongsToCaller = belongsToCaller;
            this.confirmed = entry -> listener.onCommitted(entries.partitionId(), entry);
        }

        boolean isStopped() {
            return loss != null && listener.shouldStopAtFirstLoss();
        }
    }

    private final Listener listener;
    private final Map<Integer, LogState> logs = new HashMap<>();
    private final List<CorruptRange> corruptions = new ArrayList<>();

    private boolean hasSeenFrame;

    /** Creates a walk over the given partitions. Entries of other partitions are skipped. */
    public LogWalk(Collection<Integer> partitionIds, Listener listener) {
        this.listener = listener;
        partitionIds.forEach(this::add);
    }

    /**
     * Adds a partition, whose entries are replayed into the caller's empty log. That log also
     * learns the commits that only a replicas frame records.
     */
    public void trackPartition(PartitionLogTracker<UncommittedEntry> entries) {
        logs.put(entries.partitionId(), new LogState(entries, /* belongsToCaller= */ true));
    }

    /** Adds the partitions that a frame mentions, for callers that do not know them in advance. */
    public void trackPartitionsIn(FrameReader frame) {
        if (frame.kind() == FrameKind.CHECKPOINT) {
            frame.checkpoint().forEach(position -> add(position.partitionId()));
        } else if (frame.kind().isLogEntry()) {
            add(frame.partitionId());
        }
    }

    private void add(int partitionId) {
        logs.computeIfAbsent(
                partitionId,
                id -> new LogState(new PartitionLogTracker<>(id), /* belongsToCaller= */ false));
    }

    /** Restores the logs from a bookmark, and positions {@code frames} at the bookmark. */
    public void resumeAt(RecoveryBookmark bookmark, FrameWalk frames) throws IOException {
        bookmark.positions().forEach(this::adopt);
        for (long offset : bookmark.unconfirmed()) {
            step(frames.startingAt(offset));
        }
        frames.startingAt(bookmark.fileOffset());
    }

    public void replayAll(FrameWalk frames) throws IOException {
        boolean hasMore = true;
        while (hasMore) {
            hasMore = step(frames);
        }
    }

    private boolean step(FrameWalk frames) throws IOException {
        if (!frames.next()) {
            return false;
        }
        CorruptRange corruption = frames.corruptRange();
        if (corruption == null) {
            replayFrame(frames.frame());
        } else {
            recordCorruption(corruption);
        }
        return true;
    }

    /** Applies the next valid frame. */
    public void replayFrame(FrameReader frame) {
        listener.onFrame(frame);
        switch (frame.kind()) {
            case CHECKPOINT -> onCheckpoint(frame);
            case EVENTS, ERASED, TERM_START, LOST, GONE, CONFIGURATION -> onEntry(frame);
            case REPLICAS -> frame.replicaStates().forEach(this::onReplica);
            case DURABLE_END, FILLER -> {}
        }
        hasSeenFrame = true;
    }

    /** Records the next corrupt range, which may also be a bad segment header or a missing file. */
    public void recordCorruption(CorruptRange corruption) {
        corruptions.add(corruption);
        CorruptRange.Header entry = corruption.entryHeader();
        if (entry != null) {
            recordLoss(entry.partitionId(), corruption.problem());
        }
        listener.onCorruption(corruption);
    }

    /** Records that a partition has lost entries. The first reason is kept. */
    public void recordLoss(int partitionId, String reason) {
        LogState log = logs.get(partitionId);
        if (log != null && log.loss == null) {
            log.loss = reason;
        }
    }

    private void onCheckpoint(FrameReader frame) {
        int segment = frame.segment().segmentNumber();
        boolean isFirstSegment =
                !hasSeenFrame
                        && (corruptions.isEmpty()
                                || corruptions.getFirst().segmentNumber() == segment);
        if (isFirstSegment && segment > 0) { // no earlier position is known
            frame.checkpoint().forEach(this::adopt);
            return;
        }
        Map<Integer, Position> named = new HashMap<>();
        frame.checkpoint().forEach(position -> named.put(position.partitionId(), position));
        logs.forEach((id, log) -> {
            Position position = named.getOrDefault(id, Position.empty(id));
            if (position.corrupted()) {
                log.isMarked = true; // this position is where the loss was detected
            } else if (!named.containsKey(id) && log.entries.lastLogIndex() > 0) {
                noteGap(
                        frame,
                        position,
                        "partition %d has entries but no recorded position".formatted(id));
            } else {
                String misfit = log.entries.mismatchReason(position);
                if (misfit != null) {
                    noteGap(frame, position, misfit);
                }
                moveTo(log, position);
            }
        });
    }

    private void adopt(Position position) {
        LogState log = logs.get(position.partitionId());
        if (log != null) {
            moveTo(log, position);
        }
        if (position.corrupted()) {
            recordLoss(
                    position.partitionId(),
                    "partition %d has lost entries in an older segment"
                            .formatted(position.partitionId()));
        }
    }

    private void moveTo(LogState log, Position position) {
        log.entries.resetTo(position);
        log.isMarked = position.corrupted();
        log.passedCorruptions = corruptions.size();
    }

    private void onEntry(FrameReader frame) {
        LogState log = logs.get(frame.partitionId());
        if (log == null || log.isStopped()) {
            return;
        }
        String misfit = log.entries.mismatchReason(frame);
        if (misfit != null) {
            noteGap(frame, Position.before(frame), misfit + ": entries are missing");
            if (log.isStopped()) {
                return;
            }
        }
        UncommittedEntry entry =
                listener.needsEvents()
                        ? UncommittedEntry.of(frame)
                        : UncommittedEntry.withoutEvents(frame);
        if (misfit == null) {
            log.entries.append(entry, frame.digest());
            listener.onEntry(frame);
        } else {
            log.entries.endSegmentAt(null, log.confirmed);
            log.entries.appendAfterGap(entry, frame.digest());
            listener.onEntry(frame);
            log.confirmed.accept(entry);
        }
        // Keeps the uncommitted suffix short, however long the segment is.
        log.entries.commitBelowSequence(frame.watermark(), log.confirmed);
        log.isMarked = false;
        log.passedCorruptions = corruptions.size();
    }

    /**
     * The walk's own logs wait for the next checkpoint instead, which alone decides where an entry
     * belongs. Release 0.1.0 build 2 ignores this watermark, so its next segment may carry entries
     * that the watermark covers.
     */
    private void onReplica(ReplicaState state) {
        LogState log = logs.get(state.partitionId());
        if (log != null && log.belongsToCaller) {
            log.entries.commitBelowSequence(state.watermark(), log.confirmed);
        }
    }

    private void noteGap(FrameReader frame, Position next, String misfit) {
        int id = next.partitionId();
        recordLoss(
                id, "%s at offset %d: %s".formatted(frame.fileName(), frame.fileOffset(), misfit));
        long location = FrameLocation.pack(frame.segment().segmentNumber(), frame.fileOffset());
        listener.onGap(
                new PartitionLogGap(positionOf(id), next, location, misfit, suspectRangesOf(id)));
    }

    /**
     * Ends a segment and commits its entries, see {@link PartitionLogTracker#endSegmentAt}.
     *
     * @param end null to commit all entries
     */
    public void endSegment(@Nullable SegmentEnd end) {
        logs.forEach((id, log) ->
                log.entries.endSegmentAt(end == null ? null : end.positionOf(id), log.confirmed));
    }

    /** Returns the first proof that the partition has lost entries, or null if there is none. */
    public @Nullable String lossReasonOf(int partitionId) {
        return logOf(partitionId).loss;
    }

    /** Returns the corrupt ranges that may hide entries after the partition's last entry. */
    public List<CorruptRange> suspectRangesOf(int partitionId) {
        return corruptions
                .subList(logOf(partitionId).passedCorruptions, corruptions.size())
                .stream()
                .filter(corruption -> corruption.mayContainPartition(partitionId))
                .toList();
    }

    /** Returns true if the partition has neither a proven nor a possible loss. */
    public boolean isIntact(int partitionId) {
        return lossReasonOf(partitionId) == null && suspectRangesOf(partitionId).isEmpty();
    }

    /** Returns true if the position can be the committed end of its partition's log. */
    public boolean isValidLogEnd(Position position) {
        LogState log = logs.get(position.partitionId());
        return log != null && log.entries.mismatchReason(position) == null;
    }

    /** Returns the partition's position after its last entry, committed or not. */
    public Position positionOf(int partitionId) {
        return logOf(partitionId).entries.endPosition(/* corrupted= */ false);
    }

    /** Returns the positions of all non-empty or corrupt partitions, by ascending id. */
    public List<Position> positions() {
        return new TreeMap<>(logs)
                .values().stream()
                        .filter(log -> log.isMarked || log.entries.lastLogIndex() > 0)
                        .map(log -> log.entries.endPosition(log.isMarked))
                        .toList();
    }

    private LogState logOf(int partitionId) {
        return Objects.requireNonNull(logs.get(partitionId));
    }
}
