package io.sierra.storage.repair;

import io.sierra.storage.Features;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.SegmentFile.Kind;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.index.IndexCheck;
import io.sierra.storage.log.Gap;
import io.sierra.storage.log.LogWalk;
import io.sierra.storage.segment.Checkpoint.Position;
import io.sierra.storage.segment.DamagedRange;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.LostEntries.Versions;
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
 * Finds the entries of a bucket that are lost for good, and holes for frames that stand for them.
 * Good frames stay at their offsets, so the indexes stay right for all other partitions wherever a
 * repair is killed.
 *
 * <p>If a log goes on after a gap, the missing entries were in holes after its last entry, and the
 * next entry tells exactly how many they were. Losses come in the order of the entries after them,
 * and each takes the first hole that has room: the one that later losses can use least. All find
 * room that way wherever the real frames had it.
 *
 * <p>If nothing follows, their number is unknown. An acknowledged sequence must not be given to
 * another event, so the partition goes on after as many sequences as can have been in the holes. A
 * frame for these is put at the end of the bucket's log, because a hole may have no room for one of
 * each partition.
 */
final class LossAcceptance implements LogWalk.Listener {
    /** All segments, in order. */
    final List<Hole.Segment> segments = new ArrayList<>();

    /** Losses for the end of the bucket's log: the most that partitions can have lost there. */
    final List<Hole.Loss> endLosses = new ArrayList<>();

    final KnownVersions knownVersions = new KnownVersions();

    private final StoreFiles view;
    private final Consumer<String> problems;
    private final LogWalk walk;
    private final Map<DamagedRange, Hole> holes = new HashMap<>();

    /** Holes that had the checkpoint of their segment. */
    private final List<Hole> heads = new ArrayList<>();

    /** Losses in holes, each with the holes where it may be. */
    private final Map<Hole.Loss, List<Hole>> placed = new LinkedHashMap<>();

    /**
     * Looks for losses.
     *
     * @param view the store with everything that backups have
     * @param problems is told what cannot be accepted, and why
     */
    LossAcceptance(StoreFiles view, int bucketId, LongConsumer bytesRead, Consumer<String> problems)
            throws IOException {
        this.view = view;
        this.problems = problems;
        this.walk = new LogWalk(view.partitionIds(bucketId), this);
        for (SegmentFile file : view.segments(bucketId)) {
            if (file.kind() != Kind.NOT_BEGUN) {
                read(RepairPlanner.withEnd(view, file), bytesRead);
            }
        }
        view.partitionIds(bucketId).forEach(this::endLog);
        placed.forEach(this::addVersions);
        for (Hole head : heads) {
            if (leftBytes(head)
                    < 0) { // a replica's checkpoint did not name partitions without a confirmed
                // entry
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
        Hole.Segment segment =
                new Hole.Segment(file, view.headerDamage(id) == null ? view.header(id) : null);
        walk.positions().stream()
                .filter(position -> position.lastLogIndex() > 0)
                .forEach(position -> segment.partitionsBegun.add(position.partitionId()));
        segments.add(segment);
        if (file.hasFrames()) {
            try (FrameWalk frames = view.walk(file, bytesRead)) {
                walk.read(frames);
                segment.framesEnd = frames.fileOffset();
                segment.hasTornTail = frames.hasTornTail();
            }
        } else {
            long end =
                    file.dataEnd() == SegmentFile.UNKNOWN_END
                            ? ByteRange.UNKNOWN_END
                            : file.dataEnd();
            walk.noteDamage(
                    new DamagedRange(
                            id.segmentNumber(), SegmentHeader.LENGTH_BYTES, end, "missing", null));
        }
        if (!segment.holes.isEmpty()) {
            knownVersions.read(
                    new IndexCheck(view.device(), SegmentId.bucketDirectory(id.bucketId())),
                    segment);
        }
    }

    @Override
    public void onDamage(DamagedRange damage) {
        Hole.Segment segment = segments.getLast();
        Hole hole = new Hole(segment, ByteRange.of(damage, segment.file), damage.entry());
        segment.holes.add(hole);
        holes.put(damage, hole);
        if (hole.hasCheckpoint()) {
            heads.add(hole);
        }
    }

    @Override
    public void onGap(Gap gap) {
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

    private List<Hole> holesOf(List<DamagedRange> damages) {
        return damages.stream().map(damage -> Objects.requireNonNull(holes.get(damage))).toList();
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

    /** Accepts the entries that may be lost after the last one of a partition. */
    private void endLog(int id) {
        Position last = walk.positionOf(id);
        List<Hole> since = new ArrayList<>();
        for (Hole hole : holesOf(walk.doubtsOf(id))) {
            since.add(hole);
            DamagedRange.Header entry = hole.entry;
            if (entry != null && entry.lastLogIndex() > last.lastLogIndex()) {
                // Its header tells exactly what there was up to here.
                long end = entry.endSequence();
                boolean hasPlace =
                        place(
                                lostAfter(last, entry.lastLogIndex(), end, last.digest()),
                                List.copyOf(since));
                assert hasPlace : hole.range + " is too small for its frame";
                last =
                        new Position(
                                id,
                                last.digest(),
                                entry.lastLogIndex(),
                                last.lastTerm(),
                                end,
                                /* watermark= */ end,
                                /* damaged= */ false);
                since.clear();
            }
        }
        since.removeIf(hole -> hole.entry != null);
        long empty = FrameEncoder.lengthOfEmpty();
        long entries =
                since.stream()
                        .mapToLong(hole -> longestBytes(hole) / empty + lostNumbers(hole))
                        .sum();
        long events =
                since.stream()
                        .mapToLong(hole ->
                                (longestBytes(hole) - empty) / Hole.SHORTEST_EVENT_BYTES
                                        + lostNumbers(hole))
                        .sum();
        if (entries > 0) {
            endLosses.add(
                    new Hole.Loss(
                            lostAfter(
                                    last,
                                    last.lastLogIndex() + entries,
                                    last.nextSequence() + events,
                                    last.digest())));
        }
    }

    /** Most bytes that frames may have had in a hole. */
    private long longestBytes(Hole hole) {
        // A gone frame stands for entries whose room lies anywhere behind it.
        boolean mayBeGone =
                hole.segment.file.hasSuccessor()
                        && view.meta().features().contains(Features.EXPIRED);
        long end =
                hole.range.hasEnd() && !mayBeGone
                        ? hole.range.end()
                        : Math.max(view.meta().segmentSizeBytes(), hole.segment.file.lengthBytes());
        return Math.max(end - hole.range.start(), FrameEncoder.lengthOfEmpty());
    }

    /**
     * Most numbers that lost frames of an earlier repair may have stood for in a hole. If no header
     * tells, the length of all segments is the limit: all of it was in one of them before.
     */
    private long lostNumbers(Hole hole) {
        SegmentHeader header = hole.segment.header;
        return header != null
                ? header.lostNumbers()
                : segments.size() * view.meta().segmentSizeBytes() / Hole.SHORTEST_EVENT_BYTES;
    }

    /** Puts a loss into the first of these holes that has room; returns whether there is one. */
    private boolean place(LostEntries entries, List<Hole> candidates) {
        Hole.Loss loss = new Hole.Loss(entries);
        // A hole with a header is of no use to other partitions.
        Optional<Hole> first =
                Stream.concat(
                                candidates.stream().filter(hole -> hole.entry != null),
                                candidates.stream())
                        .filter(hole -> hasRoom(hole, loss))
                        .findFirst();
        first.ifPresent(hole -> {
            hole.losses.add(loss);
            placed.put(loss, candidates);
        });
        return first.isPresent();
    }

    /** Whether a loss fits into a hole, and the checkpoints that it lengthens into theirs. */
    private boolean hasRoom(Hole hole, Hole.Loss loss) {
        hole.losses.add(loss);
        boolean fits =
                leftBytes(hole) >= 0
                        && heads.stream()
                                .filter(head ->
                                        !head.segment.partitionsBegun.contains(
                                                loss.entries.partitionId()))
                                .allMatch(head -> leftBytes(head) >= 0);
        hole.losses.removeLast();
        return fits;
    }

    long leftBytes(Hole hole) {
        return hole.leftBytes(hole.hasCheckpoint() ? partitionsBefore(hole.segment).size() : 0);
    }

    /** Partitions with entries before a segment, lost ones too: its checkpoint has to name them. */
    Set<Integer> partitionsBefore(Hole.Segment segment) {
        Set<Integer> partitions = new TreeSet<>(segment.partitionsBegun);
        for (Hole.Segment earlier : segments.subList(0, segments.indexOf(segment))) {
            for (Hole hole : earlier.holes) {
                hole.losses.forEach(loss -> partitions.add(loss.entries.partitionId()));
                if (hole.entry != null) {
                    partitions.add(hole.entry.partitionId());
                }
            }
        }
        return partitions;
    }

    /** Adds the lost versions, when all losses have holes; the frame may move to a larger one. */
    private void addVersions(Hole.Loss loss, List<Hole> candidates) {
        List<Versions> versions = knownVersions.of(loss.entries);
        if (versions.isEmpty()) {
            return;
        }
        long needed =
                loss.entries.withVersions(versions).lengthBytes() - loss.entries.lengthBytes();
        Hole held =
                candidates.stream()
                        .filter(hole -> hole.losses.contains(loss))
                        .findFirst()
                        .orElseThrow();
        held.losses.remove(loss);
        Hole best =
                candidates.stream()
                        .filter(hole -> hasRoom(hole, loss))
                        .max(
                                Comparator.comparing((Hole hole) ->
                                                leftBytes(hole) - loss.entries.lengthBytes()
                                                                >= needed
                                                        && knownVersions.isIn(hole, loss.entries))
                                        .thenComparing(this::leftBytes))
                        .orElse(held);
        loss.take(versions, leftBytes(best));
        best.losses.add(loss);
    }
}
