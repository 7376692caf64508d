package io.sierra.backup.repair;

import io.sierra.storage.check.LogEnd;
import io.sierra.storage.check.StoreCheckFinding.Loss;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.log.LogWalk;
import io.sierra.storage.log.PartitionLogGap;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Scans a backup's copy of a corrupt segment, to check that the copy is intact and to find what it
 * holds in each of the segment's corrupt byte ranges.
 */
final class BackupSegmentScan implements LogWalk.Listener {
    private final LogWalk walk;
    private final AcceptedDataLossIndex acceptedLosses;

    /** The store's corrupt ranges that the copy should fill, by start offset. */
    private final NavigableMap<Long, RangeContents> requested = new TreeMap<>();

    private final Set<Long> bounds = new HashSet<>(List.of(0L));
    private @Nullable List<Position> checkpoint;
    private boolean isWhole = true;

    @Nullable SegmentHeader header;
    long lastFrameStart;

    /** The time of the copy's last compaction, or 0 if there was none. */
    long erasedNanos;

    boolean hasExpired;

    /** True if the copy ends with a log entry, so that more entries may have followed. */
    boolean endsWithEntry;

    /** The contents of the copy in one corrupt range of the segment. */
    static final class RangeContents {
        final ByteRange range;
        final List<Loss> events = new ArrayList<>();

        /** The events that loss markers in the range record as lost. */
        final List<Loss> lost = new ArrayList<>();

        /** The byte ranges of entries that must stay lost; see {@link AcceptedDataLossIndex}. */
        final List<ByteRange> dropped = new ArrayList<>();

        /** The index of each partition's last element in {@link #events}. */
        private final Map<Integer, Integer> lastEvents = new HashMap<>();

        private RangeContents(ByteRange range) {
            this.range = range;
        }

        private void add(Loss added) {
            Integer at = lastEvents.get(added.partitionId());
            if (at != null && events.get(at).endSequence() == added.firstSequence()) {
                events.set(
                        at,
                        new Loss(
                                added.partitionId(),
                                events.get(at).firstSequence(),
                                added.endSequence()));
            } else {
                lastEvents.put(added.partitionId(), events.size());
                events.add(added);
            }
        }

        private boolean isDroppedUpTo(long fileOffset) {
            return !dropped.isEmpty() && dropped.getLast().end() == fileOffset;
        }

        private void drop(long start, long end) {
            dropped.add(
                    new ByteRange(
                            isDroppedUpTo(start)
                                    ? dropped.removeLast().start()
                                    : Math.max(start, range.start()),
                            Math.min(end, range.end())));
        }

        private boolean hasSpaceForFillers() {
            return dropped.stream()
                    .allMatch(
                            part -> part.end() - part.start() >= FrameEncoder.lengthOfEmptyFrame());
        }
    }

    /** Reads the whole copy and closes it; {@code ranges} are the segment's corrupt ranges. */
    BackupSegmentScan(
            FrameWalk frames,
            DeviceFile file,
            List<Integer> partitionIds,
            List<ByteRange> ranges,
            AcceptedDataLossIndex acceptedLosses)
            throws IOException {
        this.walk = new LogWalk(partitionIds, this);
        this.acceptedLosses = acceptedLosses;
        ranges.forEach(range -> requested.put(range.start(), new RangeContents(range)));
        bounds.add((long) SegmentHeader.LENGTH_BYTES);
        try (frames;
                file) {
            SegmentId segment = frames.frame().segment();
            SegmentHeader read = SegmentHeader.read(file, segment);
            isWhole =
                    SegmentId.saltOf(
                                    new UUID(
                                            read.storeIdMostSignificantBits(),
                                            read.storeIdLeastSignificantBits()))
                            == segment.storeSalt();
            header = read;
            walk.replayAll(frames);
        } catch (CorruptSegmentException _) {
            isWhole = false;
        }
    }

    @Override
    public void onCorruption(CorruptRange corruption) {
        isWhole = false;
    }

    @Override
    public void onGap(PartitionLogGap gap) {
        isWhole = false;
    }

    @Override
    public void onFrame(FrameReader frame) {
        long start = frame.fileOffset();
        long end = start + frame.storedBytes();
        lastFrameStart = start;
        endsWithEntry = frame.kind().isLogEntry();
        if (frame.kind() == FrameKind.CHECKPOINT) {
            checkpoint = frame.checkpoint();
            erasedNanos = frame.lastCompactionNanos();
        }
        hasExpired = hasExpired || hasExpired(frame);
        Long first = requested.floorKey(start);
        for (RangeContents part :
                requested.subMap(first == null ? start : first, true, end, true).values()) {
            ByteRange range = part.range;
            if (range.start() == end || range.end() == end) {
                bounds.add(end);
            }
            if (range.start() == end || range.end() <= start) {
                continue;
            }
            boolean isLost = frame.kind() == FrameKind.LOST;
            if (endsWithEntry
                    ? !isLost && acceptedLosses.contains(frame)
                    : frame.kind() == FrameKind.DURABLE_END && part.isDroppedUpTo(start)) {
                part.drop(start, end);
                bounds.add(
                        Math.max(start, range.start())); // the fillers have other frame boundaries
                bounds.add(Math.min(end, range.end()));
            } else if (endsWithEntry) {
                Loss sequences =
                        new Loss(frame.partitionId(), frame.firstSequence(), frame.endSequence());
                if (frame.isAcceptedLoss()) {
                    part.lost.add(sequences);
                } else if (!frame.kind().isGapMarker()) {
                    part.add(sequences);
                }
            }
        }
    }

    private static boolean hasExpired(FrameReader frame) {
        return frame.kind() == FrameKind.GONE
                || (frame.kind() == FrameKind.ERASED && frame.hasExpiredEvent());
    }

    /** Returns the events in all requested ranges, ordered by partition. */
    List<Loss> events() {
        return requested.values().stream()
                .flatMap(part -> part.events.stream())
                .sorted(Comparator.comparingInt(Loss::partitionId))
                .toList();
    }

    boolean isWhole() {
        return isWhole && checkpoint != null;
    }

    /** Returns the copy's checkpoint. Requires {@link #isWhole}. */
    List<Position> start() {
        return Objects.requireNonNull(checkpoint);
    }

    /** Returns the requested ranges that start and end at frame boundaries of the copy. */
    List<RangeContents> parts() {
        return requested.values().stream()
                .filter(RangeContents::hasSpaceForFillers)
                .filter(part ->
                        bounds.contains(part.range.start())
                                && (!part.range.hasEnd() || bounds.contains(part.range.end())))
                .toList();
    }

    /** Returns true if the copy starts exactly where the previous segment's log ends. */
    boolean beginsAt(LogEnd end) {
        Map<Integer, Position> before = new HashMap<>();
        end.positions().forEach(position -> before.put(position.partitionId(), position));
        for (Position position : Objects.requireNonNull(checkpoint)) {
            Position last =
                    Objects.requireNonNullElse(
                            before.remove(position.partitionId()),
                            Position.empty(position.partitionId()));
            boolean fits =
                    last.lastLogIndex() == position.lastLogIndex()
                            && last.nextSequence() == position.nextSequence()
                            && last.digest() == position.digest();
            if (!position.corrupted() && !fits) {
                return false;
            }
        }
        return before.isEmpty()
                && Objects.requireNonNull(header).previousDataEnd() == end.fileOffset();
    }

    /** Returns true if the logs end at the next checkpoint's positions, except for corrupt ones. */
    boolean endsAt(List<Position> positions) {
        return positions.stream()
                .allMatch(position -> position.corrupted() || walk.isValidLogEnd(position));
    }
}
