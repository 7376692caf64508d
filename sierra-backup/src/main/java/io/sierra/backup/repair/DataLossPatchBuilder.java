package io.sierra.backup.repair;

import io.sierra.backup.repair.SegmentPatch.Source.Copy;
import io.sierra.backup.repair.SegmentPatch.Source.Generated;
import io.sierra.backup.repair.UnrecoverableSegmentRange.Segment;
import io.sierra.storage.check.StoreCheckFinding.Loss;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.LostEntries.Versions;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.LongConsumer;

/**
 * Builds the bytes that a repair writes over the corrupt parts of a segment that no backup can
 * restore, as planned by {@link DataLossPlanner}: segment headers, placeholder records (LOST
 * frames) for the lost log entries, and padding for the remaining space.
 *
 * <p>A lost checkpoint is written with all partitions offline. {@link SegmentCheckpointPatcher},
 * which knows their positions, then repairs it like any other checkpoint.
 */
final class DataLossPatchBuilder {
    private final StoreFiles view;
    private final DataLossPlanner lossPlan;
    private final long epochNanos;
    private final Map<SegmentId, List<SegmentPatch>> patches = new LinkedHashMap<>();
    private final List<PlacedLoss> placedLosses = new ArrayList<>();
    private final List<SegmentPatch> beforehand = new ArrayList<>();

    private record PlacedLoss(
            SegmentId segment,
            long fileOffset,
            UnrecoverableSegmentRange.Loss loss,
            boolean isUpperBound) {}

    DataLossPatchBuilder(StoreFiles view, DataLossPlanner lossPlan, long epochNanos) {
        this.view = view;
        this.lossPlan = lossPlan;
        this.epochNanos = epochNanos;
        long previousEnd = 0;
        for (Segment segment : lossPlan.segments) {
            previousEnd = layOut(segment, previousEnd);
        }
    }

    /** Returns the patches by segment, in the order in which they are applied. */
    Map<SegmentId, List<SegmentPatch>> patches() {
        return patches;
    }

    /**
     * Returns the patches that must be in the last segment before any other segment changes,
     * because the upper bounds of the losses can only be computed while the corruption is present.
     */
    List<SegmentPatch> beforehand() {
        return beforehand;
    }

    private void add(SegmentId segment, SegmentPatch patch) {
        patches.computeIfAbsent(segment, _ -> new ArrayList<>()).add(patch);
    }

    /** Lays out a segment's patches; returns the new end of its frames. */
    private long layOut(Segment segment, long previousEnd) {
        SegmentId id = segment.file.id();
        long end = Math.max(segment.framesEnd, segment.file.dataEnd());
        boolean endIsChosen = false;
        for (UnrecoverableSegmentRange hole : segment.holes) {
            ReplacementFrameBuilder frames = layOut(segment, hole);
            end = hole.range.hasEnd() ? Math.max(end, frames.end()) : frames.end();
            endIsChosen |= !hole.range.hasEnd();
            if (frames.end() > hole.range.start()) {
                add(id, frames.patch(/* zerosEnd= */ 0, Generated.GIVEN_UP));
            }
        }
        boolean isLast = segment == lossPlan.segments.getLast();
        boolean atTheEnd = isLast && !lossPlan.endLosses.isEmpty();
        if (isLast && (atTheEnd || endIsChosen)) {
            layOutEnd(segment, end, endIsChosen || segment.hasTornTail, previousEnd);
        }
        List<UnrecoverableSegmentRange.Loss> losses =
                new ArrayList<>(isLast ? lossPlan.endLosses : List.of());
        segment.holes.forEach(hole -> losses.addAll(hole.losses));
        header(segment, previousEnd, losses).ifPresent(patch -> add(id, patch));
        return end;
    }

    /** Returns a new segment header if the old one is corrupt or must record new losses. */
    private Optional<SegmentPatch> header(
            Segment segment, long previousEnd, List<UnrecoverableSegmentRange.Loss> losses) {
        SegmentHeader old = segment.header;
        UUID storeId = view.metadata().storeId();
        SegmentHeader header =
                old != null
                        ? old
                        : SegmentHeader.of(segment.file.id(), storeId, epochNanos, previousEnd);
        if (!losses.isEmpty()) {
            long numbers = losses.stream().mapToLong(loss -> loss.entries.lostCount()).sum();
            header = header.withLossAcceptedAt(epochNanos, numbers);
        }
        if (segment == lossPlan.segments.getLast()) {
            header =
                    header.withSkippedSequences(
                            lossPlan.jumps.stream().mapToLong(LostEntries::lostCount).sum());
        }
        if (header.equals(old)) {
            return Optional.empty();
        }
        SegmentPatch.Source source =
                old == null ? new Copy("the log (rebuilt segment header)") : Generated.MARK;
        return Optional.of(SegmentPatch.of(header.encode(), 0, source));
    }

    private ReplacementFrameBuilder layOut(Segment segment, UnrecoverableSegmentRange hole) {
        ReplacementFrameBuilder frames =
                new ReplacementFrameBuilder(segment.file.id(), hole.range.start());
        if (hole.hasCheckpoint()) {
            Set<Integer> positions = lossPlan.partitionsBefore(segment);
            boolean isFilled = hole.losses.isEmpty();
            frames.addCheckpoint(
                    positions.stream().map(DataLossPatchBuilder::offlinePosition).toList(),
                    isFilled ? paddingOf(lossPlan.leftBytes(hole)) : 0);
        }
        long filler = paddingOf(lossPlan.leftBytes(hole));
        hole.losses.sort(Comparator.comparingInt(loss -> loss.entries.partitionId()));
        for (UnrecoverableSegmentRange.Loss loss : hole.losses) {
            boolean isLast = loss == hole.losses.getLast();
            placedLosses.add(
                    new PlacedLoss(
                            segment.file.id(), frames.end(), loss, /* isUpperBound= */ false));
            frames.addLost(loss.entries, loss.entries.lengthBytes() + (isLast ? filler : 0));
        }
        if (hole.range.hasEnd()) {
            frames.fill(hole.range.end());
        }
        return frames;
    }

    /** Returns the leftover bytes if they are too few for a frame and must pad the previous one. */
    private static long paddingOf(long leftBytes) {
        return leftBytes < FrameEncoder.lengthOfEmptyFrame() ? leftBytes : 0;
    }

    private static Position offlinePosition(int partitionId) {
        return new Position(partitionId, 0, 0, 0, 0, 0, /* corrupted= */ true);
    }

    private void layOutEnd(Segment segment, long end, boolean zeroTheRest, long previousEnd) {
        SegmentId id = segment.file.id();
        ReplacementFrameBuilder frames = new ReplacementFrameBuilder(id, end);
        long longest = Math.max(view.metadata().segmentSizeBytes(), segment.file.lengthBytes());
        lossPlan.jumps.forEach(jump -> frames.addLost(jump, jump.lengthBytes()));
        long availableBytes = longest - frames.end() - FrameEncoder.lengthOfEmptyFrame();
        availableBytes -= lossPlan.endLosses.size() * FrameEncoder.lengthOfEmptyFrame();
        for (UnrecoverableSegmentRange.Loss loss : lossPlan.endLosses) {
            loss.take(
                    lossPlan.lostVersions.of(lossPlan.originalRangeOf(loss.entries)),
                    FrameEncoder.lengthOfEmptyFrame() + Math.max(0, availableBytes));
            availableBytes -= loss.entries.lengthBytes() - FrameEncoder.lengthOfEmptyFrame();
            placedLosses.add(new PlacedLoss(id, frames.end(), loss, /* isUpperBound= */ true));
            frames.addLost(loss.entries, loss.entries.lengthBytes());
        }
        frames.addDurableEnd();
        SegmentPatch patch =
                frames.patch(zeroTheRest ? segment.file.lengthBytes() : 0, Generated.MARK);
        add(id, patch);
        boolean hasHolesElsewhere =
                lossPlan.segments.stream().anyMatch(s -> s != segment && !s.holes.isEmpty());
        if (hasHolesElsewhere) {
            beforehand.add(patch);
            header(segment, previousEnd, lossPlan.endLosses).ifPresent(beforehand::add);
        }
    }

    List<AcceptedDataLoss> losses(int bucketId, LongConsumer bytesRead) throws IOException {
        Set<StreamKey> keys = new HashSet<>();
        for (PlacedLoss placed : placedLosses) {
            placed.loss().entries.versions().forEach(v -> keys.add(keyOf(v)));
            placed.loss().forgotten.forEach(v -> keys.add(keyOf(v)));
        }
        StreamNameResolver names = new StreamNameResolver(view, bucketId, keys, bytesRead);
        return placedLosses.stream().map(placed -> describe(placed, names)).toList();
    }

    private AcceptedDataLoss describe(PlacedLoss placed, StreamNameResolver names) {
        UnrecoverableSegmentRange.Loss loss = placed.loss();
        LostEntries lost = lossPlan.originalRangeOf(loss.entries);
        return new AcceptedDataLoss(
                view.describe(placed.segment().dataFile()),
                placed.fileOffset(),
                new Loss(lost.partitionId(), lost.firstSequence(), lost.endSequence()),
                placed.isUpperBound(),
                loss.entries.versions().stream().map(v -> describe(v, names)).toList(),
                loss.forgotten.stream().map(v -> describe(v, names)).toList(),
                !placed.isUpperBound() && loss.areVersionsKnown());
    }

    private static StreamKey keyOf(Versions versions) {
        return new StreamKey(versions.keyHigh(), versions.keyLow());
    }

    private static String describe(Versions lost, StreamNameResolver names) {
        String stream = "stream " + names.nameOf(keyOf(lost));
        long lastVersion = lost.firstVersion() + lost.count() - 1;
        return lost.count() == 1
                ? "%s version %d".formatted(stream, lost.firstVersion())
                : "%s versions %d to %d".formatted(stream, lost.firstVersion(), lastVersion);
    }
}
