package io.sierra.cluster.replica;

import static io.sierra.cluster.replica.CommittedEventsModel.violation;

import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.check.StoreCheckFinding;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.healing.HealingStatus;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.log.SegmentEnd;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentCheckpoint;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.ValidFrameFinder;
import io.sierra.storage.testing.CheckFindingRecorder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Corrupts the segments of up to three nodes, and runs the real healers. Every entry stays intact
 * on some node, so every sealed segment must heal.
 */
final class CorruptionScenario {
    private static final int SECTOR_BYTES = 512;
    private static final int CORRUPTED_NODES = 3;

    /** The only node whose open segment is corrupted, which may then need an empty disk. */
    private static final int NODE_WITH_OPEN_SEGMENT = 1;

    private final SimulationEnvironment world;
    private final List<SimulatedServer> servers;
    private boolean hasCorruptedOpenSegment;
    private int corruptions;

    private record EntryId(int partitionId, long logIndex, long term) {}

    private interface Corruption {
        void apply(MemoryDevice disk) throws IOException;
    }

    CorruptionScenario(
            SimulationEnvironment world, SimulatedNetwork network, List<SimulatedServer> servers) {
        this.world = world;
        this.servers = servers;
        new SimulatedHealers(world, network, servers).start();
    }

    /** Corrupts a random segment, unless that would destroy the last copy of an entry. */
    void corrupt() throws IOException {
        SimulatedServer server = servers.get(world.random().nextInt(CORRUPTED_NODES));
        SimulatedProcess node = server.process();
        int bucketId = world.random().nextInt(world.partitioning().bucketCount());
        if (node == null
                || !(node.store().buckets().get(bucketId).state()
                        instanceof Bucket.Open(BucketStore store))
                || store.failure() != null
                || server.disk().memory().usableBytes() < 1 << 20) {
            return;
        }
        int number = world.random().nextInt(store.segmentCount());
        boolean isOpen = number >= store.indexedSegmentCount();
        SegmentId segment = store.archiver().segmentId(number);
        MemoryDevice trial = server.disk().copy();
        if ((isOpen && server.index() != NODE_WITH_OPEN_SEGMENT)
                || !trial.exists(segment.dataFile())) {
            return;
        }
        Corruption corruption =
                isOpen
                        ? flipInCommittedEvent(trial, segment, store)
                        : anyCorruption(trial, segment);
        Set<EntryId> lost = intactEntries(trial, bucketId);
        corruption.apply(trial);
        lost.removeAll(intactEntries(trial, bucketId));
        for (SimulatedServer other : servers) {
            if (!other.equals(server)) {
                lost.removeAll(intactEntries(other.disk().copy(), bucketId));
            }
        }
        if (lost.isEmpty()) {
            world.note("-- node %d gets a corrupt %s", server.index(), segment.dataFile());
            corruption.apply(server.disk().memory());
            hasCorruptedOpenSegment |= isOpen;
            corruptions++;
            if (world.isOneIn(2)) {
                node.store().healer().scheduleCheck(bucketId, number);
            }
        }
    }

    private Corruption anyCorruption(MemoryDevice copy, SegmentId segment) throws IOException {
        String path = segment.dataFile();
        if (world.isOneIn(12)) {
            world.note("the file is deleted");
            return disk -> disk.delete(path);
        }
        ByteBuffer bytes = ByteBuffer.allocate(world.isOneIn(2) ? 1 : SECTOR_BYTES);
        long offset;
        try (DeviceFile file = copy.open(path)) {
            offset =
                    world.isOneIn(10)
                            ? 0
                            : world.random().nextLong(file.size())
                                    / bytes.capacity()
                                    * bytes.capacity();
            bytes.limit((int) Math.min(bytes.capacity(), file.size() - offset));
        }
        world.note("%d bytes at offset %d are zeroed", bytes.limit(), offset);
        return disk -> {
            try (DeviceFile file = disk.open(path)) {
                file.write(bytes.duplicate(), offset);
                file.sync();
            }
        };
    }

    private Corruption flipInCommittedEvent(MemoryDevice copy, SegmentId segment, BucketStore store)
            throws IOException {
        List<Long> offsets = new ArrayList<>();
        long durableEnd = 0;
        try (FrameWalk frames = walk(copy, segment)) {
            FrameReader frame = frames.frame();
            while (frames.nextValid()) {
                durableEnd = frame.durableEndOffset();
                if (frame.kind().hasEvents()
                        && frame.logIndex() <= store.committedLogIndex(frame.partitionId())) {
                    offsets.add(frame.fileOffset() + world.random().nextLong(frame.lengthBytes()));
                }
            }
        }
        long offset =
                offsets.isEmpty()
                        ? durableEnd
                        : offsets.get(world.random().nextInt(offsets.size()));
        // Recovery cannot tell later corruption from a torn write.
        return offset < durableEnd ? disk -> disk.flipBits(segment.dataFile(), offset, 1) : _ -> {};
    }

    /** Omits the originals of carried entries, which compaction may overwrite at any time. */
    private static Set<EntryId> intactEntries(MemoryDevice disk, int bucketId) throws IOException {
        Set<EntryId> entries = new HashSet<>();
        UUID storeId = StoreMetadata.read(disk).storeId();
        for (String name : disk.list(SegmentId.segmentsDirectory(bucketId))) {
            SegmentId segment =
                    new SegmentId(
                            bucketId,
                            SegmentId.parseDirectoryName(name),
                            SegmentId.saltOf(storeId));
            if (!disk.exists(segment.dataFile())) {
                continue;
            }
            SegmentEnd end = SegmentEnd.of(disk, segment, storeId);
            try (FrameWalk frames = walk(disk, segment)) {
                FrameReader frame = frames.frame();
                while (frames.nextValid()) {
                    SegmentCheckpoint.Position last =
                            end == null ? null : end.positionOf(frame.partitionId());
                    if (frame.kind().isLogEntry()
                            && (last == null
                                    || last.corrupted()
                                    || frame.logIndex() <= last.lastLogIndex())) {
                        LongStream.rangeClosed(frame.logIndex(), frame.lastLogIndex())
                                .forEach(index ->
                                        entries.add(
                                                new EntryId(
                                                        frame.partitionId(), index, frame.term())));
                    }
                }
            }
        }
        return entries;
    }

    private static FrameWalk walk(MemoryDevice disk, SegmentId segment) throws IOException {
        return FrameWalk.upTo(
                new ValidFrameFinder(segment, disk.openForReading(segment.dataFile())),
                FrameWalk.UNKNOWN_END);
    }

    /** Has every segment checked, as the scrub eventually does. */
    void suspectAll() {
        for (SimulatedServer server : servers) {
            StoreEngine store = Objects.requireNonNull(server.process()).store();
            for (Bucket bucket : store.buckets()) {
                IntStream.range(0, bucket.store().segmentCount())
                        .forEach(number -> store.healer().scheduleCheck(bucket.bucketId(), number));
            }
        }
    }

    /** Describes the corruption that still has to heal, or returns null. */
    @Nullable String unhealed() {
        List<String> found =
                servers.stream()
                        .filter(server -> !needsEmptyDisk(server) && !problemsOf(server).isEmpty())
                        .map(server ->
                                "node %d has %s".formatted(server.index(), problemsOf(server)))
                        .toList();
        return found.isEmpty() ? null : found.toString();
    }

    boolean needsEmptyDisk(SimulatedServer server) {
        return hasCorruptedOpenSegment
                && server.index() == NODE_WITH_OPEN_SEGMENT
                && problemsOf(server).stream()
                        .anyMatch(problem -> problem.remedy() == HealingStatus.Remedy.REPLACE_NODE);
    }

    private static List<HealingStatus.Problem> problemsOf(SimulatedServer server) {
        return Objects.requireNonNull(server.process()).store().healingStatus().problems();
    }

    /** Requires that {@code verify} finds nothing on any node. */
    void verify() throws IOException {
        for (SimulatedServer server : servers) {
            Collection<StoreCheckFinding> findings =
                    CheckFindingRecorder.ofVerify(server.disk().copy()).findings;
            if (!findings.isEmpty()) {
                throw violation("node %d has %s", server.index(), findings);
            }
        }
        world.note("-- %d corruptions are healed", corruptions);
    }
}
