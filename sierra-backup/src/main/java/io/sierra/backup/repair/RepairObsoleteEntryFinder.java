package io.sierra.backup.repair;

import io.sierra.backup.repair.SegmentPatch.Source.Generated;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.index.IndexCheck;
import io.sierra.storage.log.PartitionLogTracker.Place;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.LogEntry;
import io.sierra.storage.segment.ReplicaState;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds, for the repair of a replica, the superseded log entries near corrupt parts of its segment
 * files. Such an entry is still in a file but no longer part of the log, because a later leader
 * replaced it or it was copied to the next segment. The repair overwrites these entries with
 * padding, so that recording a data loss neither commits them nor reports them as lost.
 *
 * <p>A corrupt range without a readable header may have held the replacement of an uncommitted
 * entry. Unless something proves that the log continues from that entry, the entry counts as lost
 * too.
 */
final class RepairObsoleteEntryFinder {
    private final StoreFiles view;
    private final Map<Integer, Log> logs = new HashMap<>();
    private final List<Frame> obsolete = new ArrayList<>();
    private final Map<SegmentId, List<ByteRange>> hiddenRanges = new HashMap<>();

    /** The total size of the corrupt ranges so far that may hide entries of any partition. */
    private long hiddenBytes;

    /** The exclusive end offset of the frames that were carried over to the current segment. */
    private long carriedEnd;

    /**
     * A log entry with a readable header.
     *
     * @param digest null if the body is corrupt
     * @param corruptions the value of {@link Log#corruptions} before this frame
     * @param replaced the frames that return to the log if this one is overwritten
     */
    private record Frame(
            int partitionId,
            SegmentId segment,
            ByteRange range,
            Place place,
            @Nullable Integer digest,
            long hiddenBytes,
            int corruptions,
            List<Frame> replaced) {}

    RepairObsoleteEntryFinder(StoreFiles view, int bucketId, LongConsumer bytesRead)
            throws IOException {
        this.view = view;
        view.partitionIds(bucketId).forEach(id -> logs.put(id, new Log()));
        for (SegmentFile file : view.segments(bucketId)) {
            if (file.hasFrames()) {
                try (FrameWalk frames =
                        view.walkFrames(RepairPlanner.withEnd(view, file), bytesRead)) {
                    while (frames.next()) {
                        read(file, frames.frame(), frames.corruptRange());
                    }
                }
            } else if (file.kind() == SegmentFile.Kind.MISSING) {
                hide(view.metadata().segmentSizeBytes());
            }
        }
        for (Log log : logs.values()) {
            log.endCarryOver();
            log.settleFirst(log.pending.size());
        }
    }

    void forEachFiller(BiConsumer<SegmentId, SegmentPatch> action) {
        for (Frame frame : obsolete) {
            var fillers = new ReplacementFrameBuilder(frame.segment, frame.range.start());
            fillers.fill(frame.range.end());
            Generated source =
                    frame.digest == null ? Generated.GIVEN_UP : Generated.GIVEN_UP_READABLE;
            action.accept(frame.segment, fillers.patch(/* zerosEnd= */ 0, source));
        }
    }

    private void read(SegmentFile file, FrameReader frame, @Nullable CorruptRange corruption)
            throws IOException {
        if (corruption != null && corruption.entryHeader() == null) {
            ByteRange range = ByteRange.of(corruption, file);
            hiddenRanges.computeIfAbsent(file.id(), _ -> new ArrayList<>()).add(range);
            hide(range.hasEnd() ? range.end() - range.start() : view.metadata().segmentSizeBytes());
        } else if (frame.kind().isLogEntry()) {
            Log log = logs.get(frame.partitionId());
            if (log != null) {
                log.onEntry(frame, /* isCorrupt= */ corruption != null);
            }
        } else if (frame.kind() == FrameKind.CHECKPOINT) {
            carriedEnd = frame.fileOffset() + frame.storedBytes() + frame.carriedOverBytes();
            for (Position position : frame.checkpoint()) {
                Log log = logs.get(position.partitionId());
                if (log != null) {
                    log.onCheckpoint(position);
                }
            }
        } else if (frame.kind() == FrameKind.REPLICAS) {
            for (ReplicaState state : frame.replicaStates()) {
                Log log = logs.get(state.partitionId());
                if (log != null) {
                    log.onWatermark(state.watermark());
                }
            }
        }
    }

    private void hide(long lengthBytes) {
        logs.values().forEach(Log::endCarryOver);
        hiddenBytes += lengthBytes;
        logs.values().forEach(log -> log.corruptions++);
    }

    private void discard(Frame frame) {
        obsolete.add(frame);
        frame.replaced.forEach(this::discard);
    }

    /** Returns true if the log provably leads from a frame to a later entry. */
    private boolean leadsTo(Frame frame, Place next, long bytesBetween) throws IOException {
        Place place = frame.place;
        if (bytesBetween == 0 || place.term() == next.term()) {
            return true;
        }
        if (frame.digest != null && place.lastLogIndex() + 1 == next.logIndex()) {
            return frame.digest == next.chain();
        }
        long replacementBytes =
                (next.logIndex() - place.logIndex()) * FrameEncoder.lengthOfEmptyFrame();
        return place.endSequence() <= next.firstSequence()
                && place.term() < next.term()
                && (bytesBetween < replacementBytes
                        || chainsThroughTermStart(frame, next)
                        || isIndexed(frame, next));
    }

    /** Returns true if only the first entry of the next term, which has no body, lies between. */
    private static boolean chainsThroughTermStart(Frame frame, Place next) {
        long index = frame.place.lastLogIndex() + 1;
        if (frame.digest == null || index + 1 != next.logIndex()) {
            return false;
        }
        LogEntry start =
                new LogEntry(
                        FrameKind.TERM_START,
                        frame.partitionId,
                        /* eventCount= */ 0,
                        index,
                        next.term(),
                        frame.place.endSequence(),
                        frame.digest,
                        /* transactionIdMostSignificantBits= */ 0,
                        /* transactionIdLeastSignificantBits= */ 0,
                        new PartitionKey(0, 0),
                        /* salt= */ 0);
        ByteBuffer buffer =
                ByteBuffer.allocate((int) FrameEncoder.lengthOfEmptyFrame())
                        .order(ByteOrder.LITTLE_ENDIAN);
        var stamp =
                new FrameStamp(
                        frame.segment, frame.range.end(), /* durableEnd= */ 0, /* watermark= */ 0);
        return new FrameEncoder().encodeControlEntry(buffer, stamp, start, new byte[0])
                == next.chain();
    }

    /**
     * Returns true if an index proves that the frame was committed. An index that was rebuilt from
     * the corrupt segment may list replaced frames, but it has no event in a hidden range, and does
     * not continue the partition after the gap.
     */
    private boolean isIndexed(Frame frame, Place next) throws IOException {
        List<ByteRange> hidden =
                hiddenRanges.getOrDefault(frame.segment, List.of()).stream()
                        .filter(range -> range.start() > frame.range.start())
                        .toList();
        var listed =
                new IndexCheck.NumberVisitor() {
                    boolean hasFrame;
                    boolean hasHiddenEvent;
                    boolean reachesNext;
                    boolean continues;

                    @Override
                    public void visit(long keyHigh, long partitionId, long sequence, long offset) {
                        hasFrame |= frame.range.contains(offset);
                        boolean isOwn = partitionId == frame.partitionId;
                        reachesNext |= isOwn && sequence == next.firstSequence() - 1;
                        for (ByteRange range : hidden) {
                            hasHiddenEvent |= range.contains(offset);
                            continues |=
                                    isOwn
                                            && sequence >= next.firstSequence()
                                            && offset > range.start();
                        }
                    }
                };
        new IndexCheck(view.device(), SegmentId.bucketDirectory(frame.segment.bucketId()))
                .visitSegmentEntries(frame.segment.segmentNumber(), listed, (_, _, _, _) -> {});
        return listed.hasFrame
                && (hidden.isEmpty()
                        || listed.hasHiddenEvent
                        || (listed.reachesNext && listed.continues));
    }

    private final class Log {
        /** The entries that are not known to be committed, by ascending log index. */
        final List<Frame> pending = new ArrayList<>();

        /** Counts the corrupt ranges and offline marks that concern this log. */
        int corruptions;

        /** The value of {@link #corruptions} before the last committed entry. */
        int settledCorruptions;

        long watermark;

        /** The entries that were carried over after an offline mark, and are not yet applied. */
        final List<Frame> carried = new ArrayList<>();

        boolean isMarked;

        /** The last entry since a checkpoint with a position, committed or not. */
        @Nullable Frame newest;

        void onEntry(FrameReader entry, boolean isCorrupt) throws IOException {
            int before = corruptions;
            corruptions += isCorrupt ? 1 : 0;
            Frame frame =
                    new Frame(
                            entry.partitionId(),
                            entry.segment(),
                            new ByteRange(
                                    entry.fileOffset(), entry.fileOffset() + entry.storedBytes()),
                            Place.of(entry),
                            isCorrupt ? null : entry.digest(),
                            hiddenBytes,
                            before,
                            new ArrayList<>());
            if (isMarked && entry.fileOffset() < carriedEnd) {
                carried.add(frame);
            } else {
                endCarryOver();
                append(frame);
                onWatermark(entry.watermark());
            }
        }

        void append(Frame frame) {
            frame.replaced.addAll(truncate(frame.place.logIndex()));
            pending.add(frame);
            newest = frame;
        }

        /**
         * Applies the carried entries, unless they would truncate the log. Startup stops reading a
         * log at its first loss, so an offline partition may carry only the entries before it.
         */
        void endCarryOver() {
            if (!carried.isEmpty() && mayContinueAfter(carried.getLast())) {
                carried.forEach(RepairObsoleteEntryFinder.this::discard);
            } else {
                carried.forEach(this::append);
            }
            carried.clear();
            isMarked = false;
        }

        boolean mayContinueAfter(Frame copy) {
            if (newest == null) {
                return false;
            }
            long laterEntries = newest.place.lastLogIndex() - copy.place.lastLogIndex();
            return laterEntries > 0 || (laterEntries == 0 && newest.hiddenBytes < hiddenBytes);
        }

        void onCheckpoint(Position end) throws IOException {
            endCarryOver();
            if (end.corrupted()) {
                isMarked = true;
                corruptions++;
                return;
            }
            long index = end.lastLogIndex() + 1;
            long sequence = end.nextSequence();
            var _ = truncate(index);
            newest = null;
            settle(
                    pending,
                    new Place(index, index, end.lastTerm(), sequence, sequence, end.digest()),
                    hiddenBytes);
            settledCorruptions = corruptions;
        }

        /** Ignores entries before a hidden range: the watermark may refer to their replacements. */
        void onWatermark(long sequence) throws IOException {
            if (sequence <= watermark) {
                return;
            }
            watermark = sequence;
            for (int count = pending.size(); count > 0; count--) {
                Frame frame = pending.get(count - 1);
                if (frame.hiddenBytes == hiddenBytes && frame.place.firstSequence() < sequence) {
                    settleFirst(count);
                    return;
                }
            }
        }

        /** Removes the entries from an index on, and returns those that can stay in the file. */
        List<Frame> truncate(long logIndex) {
            List<Frame> removed = new ArrayList<>();
            while (!pending.isEmpty() && pending.getLast().place.logIndex() >= logIndex) {
                removed.add(pending.removeLast());
            }
            if (corruptions
                    == (pending.isEmpty() ? settledCorruptions : pending.getLast().corruptions)) {
                return removed;
            }
            removed.forEach(RepairObsoleteEntryFinder.this::discard);
            return List.of();
        }

        /** Settles the first pending entries, the last of which is known to be in the log. */
        void settleFirst(int count) throws IOException {
            if (count > 0) {
                Frame last = pending.remove(count - 1);
                settle(pending.subList(0, count - 1), last.place, last.hiddenBytes);
                settledCorruptions = last.corruptions;
            }
        }

        /** Discards the frames that do not lead to their successor, and clears the list. */
        void settle(List<Frame> frames, Place successor, long hiddenBefore) throws IOException {
            Place next = successor;
            long hidden = hiddenBefore;
            for (Frame frame : frames.reversed()) {
                if (leadsTo(frame, next, hidden - frame.hiddenBytes)) {
                    next = frame.place;
                    hidden = frame.hiddenBytes;
                } else if (frame.digest != null
                        || frame.place.endSequence() > next.firstSequence()) {
                    discard(frame); // any other corrupt frame may have to hold the loss marker
                }
            }
            frames.clear();
        }
    }
}
