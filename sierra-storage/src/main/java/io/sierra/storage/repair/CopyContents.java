package io.sierra.storage.repair;

import io.sierra.storage.check.Finding.Loss;
import io.sierra.storage.check.LogEnd;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.log.Gap;
import io.sierra.storage.log.LogWalk;
import io.sierra.storage.segment.Checkpoint.Position;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.DamagedRange;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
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

/** Contents of a backup's copy of a segment, as a walk has seen them. */
final class CopyContents implements LogWalk.Listener {
    private final LogWalk walk;
    private final GivenUpEntries givenUp;

    /** Parts of the segment that its bytes are wanted for, by their start. */
    private final NavigableMap<Long, Wanted> wanted = new TreeMap<>();

    private final Set<Long> bounds = new HashSet<>(List.of(0L));
    private @Nullable List<Position> checkpoint;
    private boolean isWhole = true;

    @Nullable SegmentHeader header;
    long lastFrameStart;

    /** Time of its last rewrite; 0 if there was none. */
    long erasedNanos;

    /** Whether events have expired in it. */
    boolean hasExpired;

    /** Whether more may have followed, as the last frame is no durable end. */
    boolean endsWithEntry;

    /** What the copy has in a damaged part of the segment. */
    static final class Wanted {
        final ByteRange range;
        final List<Loss> events = new ArrayList<>();

        /** Events that lost frames stand for. */
        final List<Loss> lost = new ArrayList<>();

        /** Bytes of entries that the store has given up since. */
        final List<ByteRange> dropped = new ArrayList<>();

        /** Place of each partition's last item in {@link #events}. */
        private final Map<Integer, Integer> lastEvents = new HashMap<>();

        private Wanted(ByteRange range) {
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

        private boolean hasRoomForFillers() {
            return dropped.stream()
                    .allMatch(part -> part.end() - part.start() >= FrameEncoder.lengthOfEmpty());
        }
    }

    /**
     * Reads all of a copy, and closes its walk.
     *
     * @param ranges of the segment that its bytes are wanted for
     */
    CopyContents(
            FrameWalk frames,
            DeviceFile file,
            List<Integer> partitionIds,
            List<ByteRange> ranges,
            GivenUpEntries givenUp)
            throws IOException {
        this.walk = new LogWalk(partitionIds, this);
        this.givenUp = givenUp;
        ranges.forEach(range -> wanted.put(range.start(), new Wanted(range)));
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
            walk.read(frames);
        } catch (CorruptSegmentException _) {
            isWhole = false;
        }
    }

    @Override
    public void onDamage(DamagedRange damage) {
        isWhole = false;
    }

    @Override
    public void onGap(Gap gap) {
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
            erasedNanos = frame.erasedNanos();
        }
        hasExpired = hasExpired || hasExpired(frame);
        Long first = wanted.floorKey(start);
        for (Wanted part : wanted.subMap(first == null ? start : first, true, end, true).values()) {
            ByteRange range = part.range;
            if (range.start() == end || range.end() == end) {
                bounds.add(end);
            }
            if (range.start() == end || range.end() <= start) {
                continue;
            }
            boolean isLost = frame.kind() == FrameKind.LOST;
            if (endsWithEntry
                    ? !isLost && givenUp.contains(frame)
                    : frame.kind() == FrameKind.DURABLE_END && part.isDroppedUpTo(start)) {
                part.drop(start, end);
                bounds.add(
                        Math.max(
                                start,
                                range.start())); // the frames in its place have other lengths
                bounds.add(Math.min(end, range.end()));
            } else if (endsWithEntry) {
                Loss sequences =
                        new Loss(frame.partitionId(), frame.firstSequence(), frame.endSequence());
                if (isLost) {
                    part.lost.add(sequences);
                } else if (frame.kind() != FrameKind.GONE) {
                    part.add(sequences);
                }
            }
        }
    }

    private static boolean hasExpired(FrameReader frame) {
        boolean isFound = frame.kind() == FrameKind.GONE;
        if (frame.kind() == FrameKind.ERASED) {
            frame.rewindEvents();
            while (!isFound && frame.nextEvent()) {
                isFound = frame.isExpired();
            }
        }
        return isFound;
    }

    /** Events in all wanted parts, by partition. */
    List<Loss> events() {
        return wanted.values().stream()
                .flatMap(part -> part.events.stream())
                .sorted(Comparator.comparingInt(Loss::partitionId))
                .toList();
    }

    /** Whether everything in it is as it was written. */
    boolean isWhole() {
        return isWhole && checkpoint != null;
    }

    /** Those wanted parts at whose start and end frames begin. */
    List<Wanted> parts() {
        return wanted.values().stream()
                .filter(Wanted::hasRoomForFillers)
                .filter(part ->
                        bounds.contains(part.range.start())
                                && (!part.range.hasEnd() || bounds.contains(part.range.end())))
                .toList();
    }

    /** Whether it begins where a log ends. */
    boolean beginsAt(LogEnd end) {
        Map<Integer, Position> before = new HashMap<>();
        end.positions().forEach(position -> before.put(position.partitionId(), position));
        for (Position position : Objects.requireNonNull(checkpoint)) {
            Position last =
                    Objects.requireNonNullElse(
                            before.remove(position.partitionId()),
                            Position.none(position.partitionId()));
            boolean fits =
                    last.lastLogIndex() == position.lastLogIndex()
                            && last.nextSequence() == position.nextSequence()
                            && last.digest() == position.digest();
            if (!position.damaged() && !fits) {
                return false;
            }
        }
        return before.isEmpty()
                && Objects.requireNonNull(header).previousDataEnd() == end.fileOffset();
    }

    /** Whether the logs end as the next segment's checkpoint says, where that is to be trusted. */
    boolean endsAt(List<Position> positions) {
        return positions.stream().allMatch(position -> position.damaged() || walk.fits(position));
    }
}
