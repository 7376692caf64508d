package io.sierra.backup.repair;

import io.sierra.backup.repair.UnrecoverableSegmentRange.Loss;
import io.sierra.backup.repair.UnrecoverableSegmentRange.Segment;
import io.sierra.backup.restore.PendingJumps;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.SegmentFile.Kind;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.index.IndexCheck;
import io.sierra.storage.log.LogWalk;
import io.sierra.storage.log.PartitionLogGap;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.LostEntries.Versions;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/**
 * Plans how a repair records permanent data loss in a bucket. It finds the log entries that no
 * backup has, and assigns their placeholders (LOST frames) to <i>holes</i>, the corrupt ranges that
 * no backup can fill. Valid frames keep their offsets, so the indexes of all other partitions stay
 * correct even if the repair is killed.
 *
 * <p>If a log continues after a gap, the missing entries were in holes after its last entry, and
 * the next entry shows exactly how many there were. Losses are processed in the order of those next
 * entries. Each takes the first hole with enough space, which is the least useful to later losses.
 * This always succeeds, because the original frames fitted.
 *
 * <p>If no entry follows, the number of lost entries is unknown. An acknowledged sequence must
 * never be reused, so the partition skips as many sequences as the holes could have held. That LOST
 * frame goes at the end of the bucket's log, because a hole may be too small for one per partition.
 */
final class DataLossPlanner implements LogWalk.Listener {
    /**
     * The further sequences that a partition skips if the end of the log is lost, because any
     * number of segments may have followed. At 30,000 events per second, a partition needs a year
     * for them.
     */
    private static final long NUMBERS_IN_LOST_SEGMENTS = 1_000_000_000_000L;

    final List<Segment> segments = new ArrayList<>();

    /** Losses of unknown size, recorded by their upper bound at the end of the log. */
    final List<Loss> endLosses = new ArrayList<>();

    /**
     * The jumps that a restore has left to this repair. They precede the {@link #endLosses}, so
     * that a consumer which has read beyond the surviving events diverges.
     */
    final List<LostEntries> jumps = new ArrayList<>();

    final LostStreamVersionLookup lostVersions = new LostStreamVersionLookup();

    private final StoreFiles view;
    private final Consumer<String> problems;
    private final LogWalk walk;
    private final PendingJumps pendingJumps;
    private final Map<CorruptRange, UnrecoverableSegmentRange> holes = new HashMap<>();

    /** The corrupt ranges that contained their segment's checkpoint. */
    private final List<UnrecoverableSegmentRange> checkpointHoles = new ArrayList<>();

    /** The placed losses, each with all corrupt ranges that could hold its marker. */
    private final Map<Loss, List<UnrecoverableSegmentRange>> placed = new LinkedHashMap<>();

    /** Scans the patched {@code view} of a bucket; unacceptable losses go to {@code problems}. */
    DataLossPlanner(
            StoreFiles view, int bucketId, LongConsumer bytesRead, Consumer<String> problems)
            throws IOException {
        this.view = view;
        this.problems = problems;
        this.pendingJumps = PendingJumps.read(view.device());
        this.walk = new LogWalk(view.partitionIds(bucketId), this);
        for (SegmentFile file : view.segments(bucketId)) {
            if (file.kind() != Kind.NOT_BEGUN) {
                read(RepairPlanner.withEnd(view, file), bytesRead);
            }
        }
        view.partitionIds(bucketId).forEach(this::endLog);
        placed.forEach(this::addVersions);
        for (UnrecoverableSegmentRange head : checkpointHoles) {
            // Possible if a replica's checkpoint omitted partitions without a committed entry.
            if (leftBytes(head) < 0) {
                problems.accept(
                        "cannot accept the loss: not enough space in the segment for the checkpoint"
                                + " frame of "
                                + view.describe(head.segment.file.id().dataFile()));
                head.segment.holes.remove(head);
            }
        }
    }

    private void read(SegmentFile file, LongConsumer bytesRead) throws IOException {
        SegmentId id = file.id();
        Segment segment =
                new Segment(file, view.headerCorruption(id) == null ? view.header(id) : null);
        walk.positions().stream()
                .filter(position -> position.lastLogIndex() > 0)
                .forEach(position -> segment.partitionsBegun.add(position.partitionId()));
        segments.add(segment);
        if (file.hasFrames()) {
            try (FrameWalk frames = view.walkFrames(file, bytesRead)) {
                walk.replayAll(frames);
                segment.framesEnd = frames.fileOffset();
                segment.hasTornTail = frames.hasTornTail();
            }
        } else {
            long end =
                    file.dataEnd() == SegmentFile.UNKNOWN_END
                            ? ByteRange.UNKNOWN_END
                            : file.dataEnd();
            walk.recordCorruption(
                    new CorruptRange(
                            id.segmentNumber(), SegmentHeader.LENGTH_BYTES, end, "missing", null));
        }
        if (!segment.holes.isEmpty()) {
            lostVersions.read(
                    new IndexCheck(view.device(), SegmentId.bucketDirectory(id.bucketId())),
                    segment);
        }
    }

    @Override
    public void onCorruption(CorruptRange corruption) {
        Segment segment = segments.getLast();
        UnrecoverableSegmentRange hole =
                new UnrecoverableSegmentRange(
                        segment, ByteRange.of(corruption, segment.file), corruption.entryHeader());
        segment.holes.add(hole);
        holes.put(corruption, hole);
        if (hole.hasCheckpoint()) {
            checkpointHoles.add(hole);
        }
    }

    @Override
    public void onGap(PartitionLogGap gap) {
        Position last = gap.last();
        Position next = gap.next();
        if (next.lastLogIndex() <= last.lastLogIndex()
                || next.nextSequence() < last.nextSequence()) {
            problems.accept("cannot accept the loss: " + gap.misfit());
        } else if (!place(
                lostAfter(last, next.lastLogIndex(), next.nextSequence(), next.digest()),
                holesOf(gap.causes()))) {
            problems.accept(
                    "cannot accept the loss, because no corrupt range explains the gap: "
                            + gap.misfit());
        }
    }

    private List<UnrecoverableSegmentRange> holesOf(List<CorruptRange> corruptions) {
        return corruptions.stream()
                .map(corruption -> Objects.requireNonNull(holes.get(corruption)))
                .toList();
    }

    private static LostEntries lostAfter(
            Position last, long lastLogIndex, long endSequence, int digest) {
        return new LostEntries(
                last.partitionId(),
                last.lastLogIndex() + 1,
                lastLogIndex,
                last.lastTerm(),
                last.nextSequence(),
                endSequence,
                last.digest(),
                digest,
                List.of());
    }

    /** Accepts the entries that may have been lost after a partition's last surviving entry. */
    private void endLog(int id) {
        Position last = walk.positionOf(id);
        List<UnrecoverableSegmentRange> since = new ArrayList<>();
        for (UnrecoverableSegmentRange hole : holesOf(walk.suspectRangesOf(id))) {
            since.add(hole);
            CorruptRange.Header entry = hole.entry;
            if (entry != null && entry.lastLogIndex() > last.lastLogIndex()) {
                // The frame's header shows exactly which entries existed up to here.
                long end = entry.endSequence();
                boolean hasPlace =
                        place(
                                lostAfter(last, entry.lastLogIndex(), end, last.digest()),
                                List.copyOf(since));
                assert hasPlace : hole.range + " is too small for its frame";
                last =
                        Position.committed(
                                id, last.digest(), entry.lastLogIndex(), last.lastTerm(), end);
                since.clear();
            }
        }
        since.removeIf(hole -> hole.entry != null);
        long empty = FrameEncoder.lengthOfEmptyFrame();
        long entries =
                since.stream()
                        .mapToLong(hole -> maxLostBytes(hole) / empty + lostNumbers(hole))
                        .sum();
        long events =
                since.stream()
                        .mapToLong(hole ->
                                (maxLostBytes(hole) - empty)
                                                / UnrecoverableSegmentRange.SHORTEST_EVENT_BYTES
                                        + lostNumbers(hole))
                        .sum();
        if (since.stream().anyMatch(this::isLostEndOfLog)) {
            entries += NUMBERS_IN_LOST_SEGMENTS;
            events += NUMBERS_IN_LOST_SEGMENTS;
        }
        if (entries > 0) {
            LostEntries jump = pendingJumps.jumpAfter(last).orElse(null);
            if (jump != null) {
                jumps.add(jump);
                last =
                        Position.committed(
                                id,
                                jump.digest(),
                                jump.lastLogIndex(),
                                jump.term(),
                                jump.endSequence());
            }
            long lastIndex = last.lastLogIndex() + entries;
            long endSequence = last.nextSequence() + events;
            endLosses.add(new Loss(lostAfter(last, lastIndex, endSequence, last.digest())));
        }
    }

    /** Returns the sequences that the events of a loss had, before any jump moved the loss. */
    LostEntries originalRangeOf(LostEntries loss) {
        for (LostEntries jump : jumps) {
            if (jump.partitionId() == loss.partitionId()
                    && jump.endSequence() == loss.firstSequence()) {
                long end = jump.firstSequence() + loss.endSequence() - loss.firstSequence();
                return jump.withEnd(loss.lastLogIndex(), end, loss.digest());
            }
        }
        return loss;
    }

    private boolean isLostEndOfLog(UnrecoverableSegmentRange hole) {
        return !hole.range.hasEnd() && hole.segment == segments.getLast();
    }

    /** Returns an upper bound of the original size of the frames lost in a corrupt range. */
    private long maxLostBytes(UnrecoverableSegmentRange hole) {
        // A GONE frame stands for entries whose original bytes may lie anywhere after it.
        boolean mayBeGone =
                hole.segment.file.hasSuccessor()
                        && view.metadata().features().contains(FormatFeatures.EXPIRED);
        long longest =
                Math.max(view.metadata().segmentSizeBytes(), hole.segment.file.lengthBytes());
        long end = hole.range.hasEnd() && !mayBeGone ? hole.range.end() : longest;
        return Math.max(end - hole.range.start(), FrameEncoder.lengthOfEmptyFrame());
    }

    /**
     * Returns an upper bound of the sequences that earlier loss markers in a corrupt range covered.
     * Without a segment header, the bound is the capacity of all segments.
     */
    private long lostNumbers(UnrecoverableSegmentRange hole) {
        SegmentHeader header = hole.segment.header;
        return header != null
                ? header.lostNumbers()
                : segments.size()
                        * view.metadata().segmentSizeBytes()
                        / UnrecoverableSegmentRange.SHORTEST_EVENT_BYTES;
    }

    /** Assigns a loss to the first candidate hole with enough space; returns false if none has. */
    private boolean place(LostEntries entries, List<UnrecoverableSegmentRange> candidates) {
        Loss loss = new Loss(entries);
        // Prefer a hole with a readable header, which no other partition can use.
        Optional<UnrecoverableSegmentRange> first =
                Stream.concat(
                                candidates.stream().filter(hole -> hole.entry != null),
                                candidates.stream())
                        .filter(hole -> hasSpace(hole, loss))
                        .findFirst();
        first.ifPresent(hole -> {
            hole.losses.add(loss);
            placed.put(loss, candidates);
        });
        return first.isPresent();
    }

    /** Returns true if the loss marker fits in the range, and all checkpoints still fit. */
    private boolean hasSpace(UnrecoverableSegmentRange hole, Loss loss) {
        hole.losses.add(loss);
        boolean fits =
                leftBytes(hole) >= 0
                        && checkpointHoles.stream()
                                .filter(head ->
                                        !head.segment.partitionsBegun.contains(
                                                loss.entries.partitionId()))
                                .allMatch(head -> leftBytes(head) >= 0);
        hole.losses.removeLast();
        return fits;
    }

    long leftBytes(UnrecoverableSegmentRange hole) {
        return hole.leftBytes(hole.hasCheckpoint() ? partitionsBefore(hole.segment).size() : 0);
    }

    /** Returns the partitions that a segment's checkpoint must list, counting lost entries too. */
    Set<Integer> partitionsBefore(Segment segment) {
        Set<Integer> partitions = new TreeSet<>(segment.partitionsBegun);
        for (Segment earlier : segments.subList(0, segments.indexOf(segment))) {
            for (UnrecoverableSegmentRange hole : earlier.holes) {
                hole.losses.forEach(loss -> partitions.add(loss.entries.partitionId()));
                if (hole.entry != null) {
                    partitions.add(hole.entry.partitionId());
                }
            }
        }
        return partitions;
    }

    /** Adds the lost stream versions to a marker, which may move it to a larger range. */
    private void addVersions(Loss loss, List<UnrecoverableSegmentRange> candidates) {
        List<Versions> versions = lostVersions.of(loss.entries);
        if (versions.isEmpty()) {
            return;
        }
        long needed =
                loss.entries.withVersions(versions).lengthBytes() - loss.entries.lengthBytes();
        UnrecoverableSegmentRange held =
                candidates.stream()
                        .filter(hole -> hole.losses.contains(loss))
                        .findFirst()
                        .orElseThrow();
        held.losses.remove(loss);
        UnrecoverableSegmentRange best =
                candidates.stream()
                        .filter(hole -> hasSpace(hole, loss))
                        .max(
                                Comparator.comparing((UnrecoverableSegmentRange hole) ->
                                                leftBytes(hole) - loss.entries.lengthBytes()
                                                                >= needed
                                                        && lostVersions.isIn(hole, loss.entries))
                                        .thenComparingLong(this::leftBytes))
                        .orElse(held);
        loss.take(versions, leftBytes(best));
        best.losses.add(loss);
    }
}
