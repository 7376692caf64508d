package io.sierra.storage.repair;

import io.sierra.storage.check.Finding.Loss;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.read.StreamKey;
import io.sierra.storage.repair.Patch.Source.Copy;
import io.sierra.storage.repair.Patch.Source.Nowhere;
import io.sierra.storage.segment.Checkpoint.Position;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.LostEntries.Versions;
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
import java.util.function.LongConsumer;

/**
 * Bytes that replace what a {@link LossAcceptance} gives up: the head of a segment, frames in the
 * place of lost entries, fillers for the rest.
 *
 * <p>A checkpoint that is lost is written with all partitions out of service. {@link
 * CheckpointPatcher} repairs it like any other, and knows their positions.
 */
final class AcceptedPatches {
    private final StoreFiles view;
    private final LossAcceptance acceptance;
    private final long nowNanos;
    private final Map<SegmentId, List<Patch>> patches = new LinkedHashMap<>();
    private final List<Place> places = new ArrayList<>();
    private final List<Patch> beforehand = new ArrayList<>();

    private record Place(
            SegmentId segment, long fileOffset, Hole.Loss loss, boolean isUpperBound) {}

    /**
     * The patches.
     *
     * @param nowNanos since the Unix epoch
     */
    AcceptedPatches(StoreFiles view, LossAcceptance acceptance, long nowNanos) {
        this.view = view;
        this.acceptance = acceptance;
        this.nowNanos = nowNanos;
        long previousEnd = 0;
        for (Hole.Segment segment : acceptance.segments) {
            previousEnd = layOut(segment, previousEnd);
        }
    }

    /** By segment; the lowest first. */
    Map<SegmentId, List<Patch>> patches() {
        return patches;
    }

    /**
     * Patches that have to be in the last segment before another one is changed: the upper bounds
     * of losses are known only as long as the damage is there.
     */
    List<Patch> beforehand() {
        return beforehand;
    }

    private void add(SegmentId segment, Patch patch) {
        patches.computeIfAbsent(segment, _ -> new ArrayList<>()).add(patch);
    }

    /** Lays out a segment's patches; returns the new end of its frames. */
    private long layOut(Hole.Segment segment, long previousEnd) {
        SegmentId id = segment.file.id();
        long end = Math.max(segment.framesEnd, segment.file.dataEnd());
        boolean endIsChosen = false;
        for (Hole hole : segment.holes) {
            HoleFrames frames = layOut(segment, hole);
            end = hole.range.hasEnd() ? Math.max(end, frames.end()) : frames.end();
            endIsChosen |= !hole.range.hasEnd();
            if (frames.end() > hole.range.start()) {
                add(id, frames.patch(/* zerosEnd= */ 0, Nowhere.GIVEN_UP));
            }
        }
        boolean isLast = segment == acceptance.segments.getLast();
        boolean atTheEnd = isLast && !acceptance.endLosses.isEmpty();
        if (isLast && (atTheEnd || endIsChosen)) {
            layOutEnd(segment, end, endIsChosen || segment.hasTornTail, previousEnd);
        }
        List<Hole.Loss> losses = new ArrayList<>(isLast ? acceptance.endLosses : List.of());
        segment.holes.forEach(hole -> losses.addAll(hole.losses));
        header(segment, previousEnd, losses).ifPresent(patch -> add(id, patch));
        return end;
    }

    /** New header of a segment, if the old one is damaged or does not tell of new losses. */
    private Optional<Patch> header(Hole.Segment segment, long previousEnd, List<Hole.Loss> losses) {
        SegmentHeader old = segment.header;
        SegmentHeader header =
                old != null
                        ? old
                        : SegmentHeader.of(
                                segment.file.id(), view.meta().storeId(), nowNanos, previousEnd);
        if (!losses.isEmpty()) {
            long numbers = losses.stream().mapToLong(loss -> loss.entries.numbers()).sum();
            header = header.withLossAcceptedAt(nowNanos, numbers);
        }
        if (header.equals(old)) {
            return Optional.empty();
        }
        return Optional.of(
                Patch.of(
                        header.encode(),
                        0,
                        old == null ? new Copy("the log (rebuilt segment header)") : Nowhere.MARK));
    }

    private HoleFrames layOut(Hole.Segment segment, Hole hole) {
        HoleFrames frames = new HoleFrames(segment.file.id(), hole.range.start());
        if (hole.hasCheckpoint()) {
            Set<Integer> positions = acceptance.partitionsBefore(segment);
            boolean isFilled = hole.losses.isEmpty();
            frames.addCheckpoint(
                    positions.stream().map(AcceptedPatches::outOfService).toList(),
                    isFilled ? fillerOf(acceptance.leftBytes(hole)) : 0);
        }
        long filler = fillerOf(acceptance.leftBytes(hole));
        hole.losses.sort(Comparator.comparingInt(loss -> loss.entries.partitionId()));
        for (Hole.Loss loss : hole.losses) {
            boolean isLast = loss == hole.losses.getLast();
            places.add(new Place(segment.file.id(), frames.end(), loss, /* isUpperBound= */ false));
            frames.addLost(loss.entries, loss.entries.lengthBytes() + (isLast ? filler : 0));
        }
        if (hole.range.hasEnd()) {
            frames.fill(hole.range.end());
        }
        return frames;
    }

    /** Bytes after a frame that become part of it, as no other frame fits in there. */
    private static long fillerOf(long leftBytes) {
        return leftBytes < FrameEncoder.lengthOfEmpty() ? leftBytes : 0;
    }

    private static Position outOfService(int partitionId) {
        return new Position(partitionId, 0, 0, 0, 0, 0, /* damaged= */ true);
    }

    private void layOutEnd(Hole.Segment segment, long end, boolean zeroTheRest, long previousEnd) {
        SegmentId id = segment.file.id();
        HoleFrames frames = new HoleFrames(id, end);
        long longest = Math.max(view.meta().segmentSizeBytes(), segment.file.lengthBytes());
        long room = longest - end - FrameEncoder.lengthOfEmpty();
        room -= acceptance.endLosses.size() * FrameEncoder.lengthOfEmpty();
        for (Hole.Loss loss : acceptance.endLosses) {
            loss.take(
                    acceptance.knownVersions.of(loss.entries),
                    FrameEncoder.lengthOfEmpty() + Math.max(0, room));
            room -= loss.entries.lengthBytes() - FrameEncoder.lengthOfEmpty();
            places.add(new Place(id, frames.end(), loss, /* isUpperBound= */ true));
            frames.addLost(loss.entries, loss.entries.lengthBytes());
        }
        frames.addDurableEnd();
        Patch patch = frames.patch(zeroTheRest ? segment.file.lengthBytes() : 0, Nowhere.MARK);
        add(id, patch);
        boolean damageIsElsewhere =
                acceptance.segments.stream().anyMatch(s -> s != segment && !s.holes.isEmpty());
        if (damageIsElsewhere) {
            beforehand.add(patch);
            header(segment, previousEnd, acceptance.endLosses).ifPresent(beforehand::add);
        }
    }

    /** Losses that are accepted, for people. */
    List<AcceptedLoss> losses(int bucketId, LongConsumer bytesRead) throws IOException {
        Set<StreamKey> keys = new HashSet<>();
        for (Place place : places) {
            place.loss().entries.versions().forEach(v -> keys.add(keyOf(v)));
            place.loss().forgotten.forEach(v -> keys.add(keyOf(v)));
        }
        StreamNames names = new StreamNames(view, bucketId, keys, bytesRead);
        return places.stream().map(place -> describe(place, names)).toList();
    }

    private AcceptedLoss describe(Place place, StreamNames names) {
        Hole.Loss loss = place.loss();
        LostEntries lost = loss.entries;
        return new AcceptedLoss(
                view.describe(place.segment().dataFile()),
                place.fileOffset(),
                new Loss(lost.partitionId(), lost.firstSequence(), lost.endSequence()),
                place.isUpperBound(),
                lost.versions().stream().map(v -> describe(v, names)).toList(),
                loss.forgotten.stream().map(v -> describe(v, names)).toList(),
                !place.isUpperBound() && loss.areVersionsKnown());
    }

    private static StreamKey keyOf(Versions versions) {
        return new StreamKey(versions.keyHigh(), versions.keyLow());
    }

    private static String describe(Versions lost, StreamNames names) {
        String stream = "stream " + names.nameOf(keyOf(lost));
        return lost.count() == 1
                ? "%s version %d".formatted(stream, lost.firstVersion())
                : "%s versions %d to %d"
                        .formatted(
                                stream,
                                lost.firstVersion(),
                                lost.firstVersion() + lost.count() - 1);
    }
}
