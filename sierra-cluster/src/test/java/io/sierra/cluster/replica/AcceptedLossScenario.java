package io.sierra.cluster.replica;

import static io.sierra.cluster.replica.CommittedEventsModel.violation;

import io.sierra.backup.BackupListener;
import io.sierra.backup.repair.RepairExecutor;
import io.sierra.backup.repair.RepairPlan;
import io.sierra.backup.repair.RepairPlanner;
import io.sierra.backup.restore.RestoreSettings;
import io.sierra.cluster.status.ClusterStatus.Conflict;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FrameLayout;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.HistoryIdFile;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.testing.StoredEvent;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Corrupts entries of one partition, and accepts their loss with the real repair. A replica may
 * then lack an event only if it lost that event itself, or if no replica had the event when it was
 * copied.
 */
final class AcceptedLossScenario {
    private static final Instant NOW = Instant.ofEpochSecond(1_800_000_000L);

    private final SimulationEnvironment world;
    private final CommittedEventsModel confirmed;
    private final int partitionId;
    private final long firstSequence;

    /** By node: the sequences that it may lack. */
    private final Map<Integer, Set<Long>> excused = new HashMap<>();

    AcceptedLossScenario(
            SimulationEnvironment world, CommittedEventsModel confirmed, int partitionId) {
        this.world = world;
        this.confirmed = confirmed;
        this.partitionId = partitionId;
        this.firstSequence = confirmed.end(partitionId);
        confirmed.excuse((node, event) ->
                event.partitionId() == partitionId
                        && excusedAt(node).contains(event.partitionSequence()));
    }

    private Set<Long> excusedAt(int node) {
        return excused.computeIfAbsent(node, _ -> new HashSet<>());
    }

    /** Stops the replicas, and makes the first {@code count} lose overlapping ranges of events. */
    void accept(List<SimulatedServer> copies, int count) throws IOException {
        List<SimulatedServer> current = copies.stream().filter(it -> !it.isHeld()).toList();
        long end = endOfLosableEvents();
        for (SimulatedServer copy : current) {
            end =
                    Math.min(
                            end,
                            Objects.requireNonNull(copy.process())
                                            .store()
                                            .reader()
                                            .watermark(partitionId)
                                    - 5);
        }
        copies.forEach(SimulatedServer::hold);
        for (SimulatedServer copy : current.subList(0, Math.min(count, current.size()))) {
            lose(copy, firstSequence + world.random().nextInt(8), end - world.random().nextInt(8));
        }
        Set<Long> lost = lostAtAll(current);
        copies.forEach(copy -> excusedAt(copy.index()).addAll(lost));
    }

    /** Makes a stopped replica lose the end of its log. */
    void acceptAtEnd(SimulatedServer copy) throws IOException {
        confirmed.ignore(copy.index());
        lose(copy, confirmed.end(partitionId) - 1 - world.random().nextInt(8), Long.MAX_VALUE);
    }

    /**
     * Describes a replica that neither follows the leader nor reports a conflict without events.
     */
    @Nullable String unreportedAt(SimulatedServer copy) {
        ReplicaStateView view = Objects.requireNonNull(copy.process()).viewOf(partitionId);
        Conflict conflict = view.conflict();
        boolean isSettled =
                conflict == null
                        ? view.leader() != null && view.lag() == 0
                        : conflict.firstSequence() == conflict.endSequence();
        return isSettled ? null : view.toString();
    }

    /** Spares the last event of each stream, because the model forbids the reuse of a version. */
    private long endOfLosableEvents() {
        Map<String, Long> last = new HashMap<>();
        for (StoredEvent event : confirmed.eventsOf(partitionId)) {
            if (event.partitionSequence() >= firstSequence) {
                last.put(event.streamId(), event.partitionSequence());
            }
        }
        return last.values().stream().min(Long::compare).orElse(firstSequence);
    }

    private Set<Long> lostAtAll(List<SimulatedServer> copies) {
        Set<Long> lost = new HashSet<>(excusedAt(copies.getFirst().index()));
        copies.forEach(copy -> lost.retainAll(excusedAt(copy.index())));
        return lost;
    }

    /** Requires a new disk to receive every event that another replica has. */
    void beforeReplacing(SimulatedServer replaced, List<SimulatedServer> copies) {
        excused.put(
                replaced.index(),
                lostAtAll(copies.stream().filter(it -> !it.equals(replaced)).toList()));
    }

    private void lose(SimulatedServer server, long from, long end) throws IOException {
        MemoryDevice disk = server.disk().copy();
        try (StoreFiles files = StoreFiles.open(disk)) {
            for (SegmentFile segment : files.segments(world.partitioning().bucketOf(partitionId))) {
                for (long offset :
                        offsetsOf(files, segment, from, end, excusedAt(server.index()))) {
                    var _ = disk.flipBits(segment.id().dataFile(), offset, 1);
                }
            }
            RepairPlan plan =
                    RepairPlanner.plan(files, Optional.empty(), Optional.of(NOW), _ -> {});
            world.note("-- node %d accepts %s", server.index(), plan.accepted());
            if (!plan.lost().isEmpty()) {
                throw violation("node %d cannot accept %s", server.index(), plan.lost());
            }
            HistoryIdFile.LOSS.create(disk);
            var _ =
                    RepairExecutor.execute(
                            files, plan, NOW, RestoreSettings.DEFAULT, BackupListener.NONE);
        }
        server.disk().setBack(disk.copy());
    }

    /** Returns an offset in each entry of a range, and adds their sequences to a set. */
    private List<Long> offsetsOf(
            StoreFiles files, SegmentFile segment, long from, long end, Set<Long> sequences)
            throws IOException {
        List<Long> offsets = new ArrayList<>();

        if (!segment.hasFrames() || !isPlain(files, segment)) {
            return offsets;
        }
        // Corruption of the last write looks like a torn write, so the log would lose its end.
        boolean mustKeepEnd = end != Long.MAX_VALUE && !segment.hasSuccessor();
        long offsetEnd = mustKeepEnd ? recordedDurableEnd(files, segment) : Long.MAX_VALUE;
        try (FrameWalk frames = files.walkFrames(segment, _ -> {})) {
            FrameReader frame = frames.frame();
            while (frames.nextValid() && frame.fileOffset() < offsetEnd) {
                // A corrupt header in the open segment could also cost other partitions their end.
                boolean isStart = frame.kind() == FrameKind.TERM_START && segment.hasSuccessor();
                boolean losesHeader =
                        isStart
                                || (end == Long.MAX_VALUE
                                        && (!frame.kind().hasEvents() || world.isOneIn(8)));
                if ((frame.kind().hasEvents()
                                || (losesHeader && frame.kind() == FrameKind.TERM_START))
                        && frame.partitionId() == partitionId
                        && Tombstone.readFrom(frame)
                                == null // the simulation has no remote reads (L8)
                        && frame.firstSequence() >= from
                        && frame.endSequence() <= end) {
                    offsets.add(frame.fileOffset() + (losesHeader ? 0 : FrameLayout.HEADER_LENGTH));
                    LongStream.range(frame.firstSequence(), frame.endSequence())
                            .forEach(sequences::add);
                }
            }
        }

        return offsets;
    }

    /** Returns the offset up to which later frames prove that the segment was synced. */
    private static long recordedDurableEnd(StoreFiles files, SegmentFile segment)
            throws IOException {
        long durableEnd = 0;
        try (FrameWalk frames = files.walkFrames(segment, _ -> {})) {
            while (frames.nextValid()) {
                durableEnd = Math.max(durableEnd, frames.frame().durableEndOffset());
            }
        }
        return durableEnd;
    }

    /** Returns true if the frames are at their logical offsets in the file. */
    private static boolean isPlain(StoreFiles files, SegmentFile segment) throws IOException {
        try (DeviceFile file = files.device().openForReading(segment.id().dataFile())) {
            return file.compressedSegment() == null && files.lastCompactionNanos(segment.id()) == 0;
        }
    }

    /** Requires that no replica reports a conflict, and that each store is consistent. */
    void verify(List<SimulatedServer> copies) throws IOException {
        for (SimulatedServer copy : copies) {
            ReplicaStateView view = Objects.requireNonNull(copy.process()).viewOf(partitionId);
            try (StoreFiles files = StoreFiles.open(copy.disk().copy())) {
                RepairPlan plan =
                        RepairPlanner.plan(files, Optional.empty(), Optional.empty(), _ -> {});
                if (view.conflict() != null || !plan.lost().isEmpty()) {
                    throw violation("node %d has %s and %s", copy.index(), view, plan.lost());
                }
            }
        }
    }
}
