package io.sierra.storage.compaction;

import static io.sierra.storage.read.EventFieldCopier.payloadOf;
import static io.sierra.storage.testing.TombstoneFixture.AMPLE_BYTES;
import static io.sierra.storage.testing.TombstoneFixture.HOUR;
import static io.sierra.storage.testing.TombstoneFixture.cart;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.io.PathRemappingDevice;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.read.StreamNameRange;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.testing.CheckFindingRecorder;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.storage.testing.ErasurePayloads;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestOptions;
import io.sierra.storage.testing.TombstoneFixture;
import io.sierra.storage.testing.TombstoneFixture.Machine;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests tombstones that exceed their share of the heap, and the progress that startup records. */
final class TombstoneHeapTest {
    private static final int CARTS = 1_200;
    private static final int FITTING = 100;
    private static final long SMALL_BYTES = FITTING * 600;
    private static final long SECOND = 1_000;
    private static final List<StreamId> STREAMS =
            Stream.of("t-{1}a", "t-{1}a~", "t-{1}keep", "t-2", "t-größe", "u-{1}", "u-5", "u-6")
                    .map(StreamId::of)
                    .toList();

    private final MemoryDevice disk = new MemoryDevice();
    private final Machine machine = new Machine(disk, TestOptions.smallSegments(1, 1));
    private final Machine leader = new Machine(new MemoryDevice(), TestOptions.smallSegments(1, 1));

    private void deleteCarts(Machine on, boolean compacts) throws IOException {
        try (TombstoneFixture node = on.start(AMPLE_BYTES)) {
            node.deleteCarts(0, CARTS);
            if (compacts) {
                node.compactAll();
            }
        }
    }

    private long recordedProgress() {
        return CompactionCheckpoint.readFirstPendingTombstones(disk, 0).applyAsLong(0);
    }

    @Test
    @SystemTest
    void startupWithASmallerHeap_hidesAllEvents_andCompactsThemWithoutFurtherDelays()
            throws IOException {
        deleteCarts(machine, /* compacts= */ false);

        try (TombstoneFixture node = machine.start(SMALL_BYTES)) {
            node.assertCartsHidden(CARTS, 1);
            assertThat(node.pending()).isEqualTo(CARTS);
            assertThat(node.store.eraseStatus(cart(CARTS - 1)).waiting()).isEqualTo(1);
            assertThat(node.store.eraseStatus(cart(CARTS)).waiting()).isZero();
            assertThat(node.bucket.hasTooManyTombstones()).isTrue();

            node.pass(HOUR);
            for (int second = 0; second < 50; second++) {
                assertThat(node.tombstonesInHeap()).isLessThanOrEqualTo(FITTING);
                assertThat(recordedProgress()).isEqualTo(CARTS - node.pending());
                node.pass(SECOND);
            }
            assertThat(node.pending()).isZero();
            assertThat(DiskContentSearcher.in(disk, "secret")).isEmpty();
            node.pass(HOUR);
            assertThat(node.bucket.hasPendingTombstones()).isFalse();
        }
    }

    @Test
    void startup_deletesTheBlockThatACrashHasLeft() throws IOException {
        try (TombstoneFixture node = machine.start(AMPLE_BYTES)) {
            node.store.append(TestEventFactory.event(cart(0).toString(), "secret"));
            node.store.trimAll(cart(0));
        }
        String block = SegmentId.bucketDirectory(0) + "/tombstones.tmp";
        disk.create(block).close();

        machine.start(AMPLE_BYTES).close();

        assertThat(disk.exists(block)).isFalse();
    }

    @Test
    void startupOnAFullDisk_hidesAllEvents() throws IOException {
        deleteCarts(machine, /* compacts= */ false);
        disk.setUsableBytes(0);

        try (TombstoneFixture node = machine.start(SMALL_BYTES)) {
            node.pass(HOUR);
            node.pass(HOUR);

            node.assertCartsHidden(CARTS, 1);
            assertThat(node.tombstonesInHeap()).isLessThanOrEqualTo(FITTING);
            assertThat(node.bucket.isReclaimingTombstoneMemory()).isFalse();
            disk.setUsableBytes(Long.MAX_VALUE / 2);
            node.compactAll();
            assertThat(DiskContentSearcher.in(disk, "secret")).isEmpty();
        }
    }

    @Test
    void voterWhoseCompactionIsNotDue_hidesAllEvents_andLetsACopyContinue() throws IOException {
        try (TombstoneFixture source = leader.start(AMPLE_BYTES);
                TombstoneFixture voter = machine.startReplica(SMALL_BYTES)) {
            List<EncodedEntry> entries = new ArrayList<>();
            source.bucket.setAppendListener(entries::add);
            source.deleteCarts(0, CARTS);

            voter.receive(entries);
            voter.pass(SECOND);

            voter.assertCartsHidden(CARTS, 1);
            assertThat(voter.tombstonesInHeap()).isLessThanOrEqualTo(FITTING);
            assertThat(voter.bucket.isReclaimingTombstoneMemory()).isFalse();
            assertThat(entries.stream().map(voter.bucket.replicatedLogs()::stripDeletedEvents))
                    .as("entries for other nodes")
                    .noneMatch(entry -> new String(entry.frame(), UTF_8).contains("secret"));
        }
    }

    @Test
    @SystemTest
    void copyOfOldTombstones_waitsOnlyBrieflyForRoom() throws IOException {
        deleteCarts(leader, /* compacts= */ true);
        machine.clock().set(leader.clock().get());

        try (TombstoneFixture source = leader.start(AMPLE_BYTES);
                TombstoneFixture copy = machine.startReplica(SMALL_BYTES)) {
            int pausedSeconds = 0;
            while (copy.bucket.lastLogIndex(0) < source.bucket.lastLogIndex(0)) {
                long next = copy.bucket.lastLogIndex(0) + 1;
                copy.receive(source.bucket.replicatedLogs().read(0, next, /* maxBytes= */ 10_000));
                assertThat(copy.pending()).isLessThan(2 * FITTING);
                while (copy.bucket.isReclaimingTombstoneMemory()) {
                    assertThat(++pausedSeconds).isLessThan(50);
                    copy.pass(SECOND);
                }
            }
            assertThat(pausedSeconds).isPositive();
            copy.compactAll();
            assertThat(recordedProgress()).isEqualTo(CARTS);
        }
    }

    @Test
    void tombstonesNewerThanTheCopy_doNotPauseIt() throws IOException {
        try (TombstoneFixture source = leader.start(AMPLE_BYTES);
                TombstoneFixture copy = machine.startReplica(SMALL_BYTES)) {
            assertThat(copy.bucket.isReclaimingTombstoneMemory()).isFalse();
            List<EncodedEntry> entries = new ArrayList<>();
            source.bucket.setAppendListener(entries::add);
            source.pass(SECOND);
            source.deleteCarts(0, 2 * FITTING);

            copy.receive(entries);

            assertThat(copy.pending()).isGreaterThan(copy.tombstonesInHeap());
            assertThat(copy.bucket.isReclaimingTombstoneMemory()).isFalse();
        }
    }

    @Test
    void compactionBlockedByCorruption_keepsAllEventsHidden_andRecordsNoProgress()
            throws IOException {
        try (TombstoneFixture node = machine.start(AMPLE_BYTES)) {
            node.store.append(TestEventFactory.event("other", "x".repeat(20_000)));
            node.deleteCarts(0, CARTS);
        }

        try (TombstoneFixture node = machine.startReplica(SMALL_BYTES)) {
            assertThat(disk.flipBits(new SegmentId(0, 0, 0).dataFile(), 10_000, 1)).isTrue();
            for (int round = 0; round < 4; round++) {
                node.pass(HOUR);
            }
            node.pass(SECOND);

            assertThat(node.store.eraseStatus(null).problem()).isNotNull();
            assertThat(node.store.eraseStatus(cart(CARTS - 1)).problem()).isNotNull();
            assertThat(node.pending()).isEqualTo(CARTS);
            assertThat(node.tombstonesInHeap()).isLessThanOrEqualTo(FITTING);
            assertThat(node.bucket.isReclaimingTombstoneMemory()).isFalse();
            assertThat(recordedProgress()).isZero();
            node.assertCartsHidden(CARTS, 1);
        }
    }

    @Test
    void firstStartupWithoutCheckpoint_recordsWhatItHasProven() throws IOException {
        deleteCarts(machine, /* compacts= */ true);
        try (TombstoneFixture node = machine.start(AMPLE_BYTES)) {
            node.deleteCarts(CARTS, CARTS + 10);
        }
        CompactionCheckpoint.delete(disk, 0);

        try (TombstoneFixture node = machine.start(SMALL_BYTES)) {
            assertThat(recordedProgress()).isEqualTo(CARTS);
            assertThat(node.pending()).isEqualTo(10);
            node.assertCartsHidden(CARTS + 10, 1);
        }
    }

    @Test
    void provenTombstonesAfterAPrefixTombstone_areRecordedByTheFirstCompaction()
            throws IOException {
        try (TombstoneFixture node = machine.start(AMPLE_BYTES)) {
            node.store.append(TestEventFactory.event("old-1", "secret"));
            NewEvent prefix = ExpiryTombstoneFactory.createPrefixExpiry(0, "old-", List.of(), 0, 1);
            node.store.append(Tombstone.partitionKeyOf(0), List.of(prefix));
            node.deleteCarts(0, CARTS);
            node.compactAll();
        }
        CompactionCheckpoint.delete(disk, 0);

        try (TombstoneFixture node = machine.start(SMALL_BYTES)) {
            assertThat(recordedProgress()).isZero();
            node.pass(SECOND);
            assertThat(recordedProgress()).isEqualTo(CARTS + 1);
        }
    }

    @Test
    void restartDuringCompaction_listsNoDeletedStream() throws IOException {
        try (TombstoneFixture node = machine.start(AMPLE_BYTES)) {
            node.deleteCarts(0, CARTS);
            int uncompacted = DiskContentSearcher.in(disk, "secret").size();
            node.passWithCompactionOnly(HOUR);
            assertThat(DiskContentSearcher.in(disk, "secret")).hasSizeLessThan(uncompacted);
        }

        try (TombstoneFixture node = machine.start(AMPLE_BYTES)) {
            StreamNameRange carts = new StreamNameRange("cart-".getBytes(UTF_8), new byte[0]);
            long[] watermarks = {node.store.engine().reader().watermark(0)};
            assertThat(node.store.engine().reader().listStreams(carts, 10, watermarks).streams())
                    .isEmpty();
            assertThat(recordedProgress()).isZero();
        }
    }

    @Test
    void verify_doesNotOpenASegmentForEachDeletedStream() throws IOException {
        deleteCarts(machine, /* compacts= */ true);
        AtomicInteger opened = new AtomicInteger();
        Device counting =
                new PathRemappingDevice(disk, path -> path) {
                    @Override
                    public DeviceFile openForReading(String path) throws IOException {
                        opened.addAndGet(path.endsWith("data.evts") ? 1 : 0);
                        return super.openForReading(path);
                    }
                };

        assertThat(CheckFindingRecorder.ofVerify(counting).findings).isEmpty();

        assertThat(opened.get()).isLessThan(CARTS / 2);
    }

    /** A leader strips an event once it has the tombstone, even if it has sent earlier events. */
    @Test
    void trimWhoseLastEventArrivedExpired_isNotTakenForApplied() throws IOException {
        StreamId sensor = StreamId.of("{a}sensor");
        try (TombstoneFixture source = leader.start(AMPLE_BYTES);
                TombstoneFixture replica = machine.startReplica(AMPLE_BYTES)) {
            List<EncodedEntry> entries = new ArrayList<>();
            source.bucket.setAppendListener(entries::add);
            source.store.append(TestEventFactory.event(sensor.toString(), "first"));
            source.store.append(
                    source.store.partitionKeyOf(sensor),
                    List.of(
                            TestEventFactory.event(sensor.toString(), "second"),
                            TestEventFactory.event("{a}other", "kept")));
            source.store.trimAll(sensor);
            entries.set(1, source.bucket.replicatedLogs().stripDeletedEvents(entries.get(1)));
            source.deleteCarts(0, CARTS);
            replica.receive(entries);
        }
        machine.clock().addAndGet(2 * HOUR);

        try (TombstoneFixture replica = machine.startReplica(AMPLE_BYTES)) {
            assertThat(replica.store.eraseStatus(sensor).waiting()).isEqualTo(1);
            assertThat(recordedProgress()).isZero();
        }
    }

    @Test
    void formerReplica_keepsItsCheckpointAcrossARestart() throws IOException {
        deleteCarts(machine, /* compacts= */ true);
        StreamId cart = cart(0);
        byte[] payload = ErasurePayloads.of(cart, cart.defaultPartitionKey(), 0, 0, 0, 0);
        try (TombstoneFixture node = machine.startReplica(AMPLE_BYTES)) {
            node.bucket.applyTombstoneToRemovedReplica(
                    0, CARTS, /* timeNanos= */ 0, payload, Long.MAX_VALUE);
            node.compactAll();
        }

        try (TombstoneFixture node = machine.startReplica(AMPLE_BYTES)) {
            assertThat(node.bucket.hasPendingTombstones()).isFalse();
            assertThat(recordedProgress()).isEqualTo(CARTS);
        }
    }

    /** Runs the same random operations on a store with an ample heap and one with a tiny heap. */
    @ParameterizedTest
    @MethodSource("seeds")
    @SystemTest
    void tinyHeap_showsReadersTheSameAsAnAmpleHeap(long seed) throws IOException {
        StoreOptions options = TestOptions.smallSegments(3, 1);
        List<Machine> machines =
                List.of(new Machine(new MemoryDevice(), options), new Machine(disk, options));
        Random random = new Random(seed);
        boolean hadExcess = false;
        for (int start = 0; start < 4; start++) {
            try (TombstoneFixture ample = machines.get(0).start(AMPLE_BYTES);
                    TombstoneFixture tiny = machines.get(1).start(random.nextInt(6_000))) {
                for (int step = 0; step < 200; step++) {
                    while (tiny.bucket.hasTooManyTombstones()) { // before a trim would be rejected
                        ample.pass(HOUR);
                        tiny.pass(HOUR);
                    }
                    long operation = random.nextLong();
                    runOperation(ample, new Random(operation), "event " + operation);
                    runOperation(tiny, new Random(operation), "event " + operation);
                    hadExcess |= tiny.pending() > tiny.tombstonesInHeap();
                    if (step % 10 == 0) {
                        assertThat(visibleIn(tiny)).isEqualTo(visibleIn(ample));
                    }
                }
                if (start % 2 == 1) {
                    ample.compactAll();
                    tiny.compactAll();
                    assertThat(visibleIn(tiny)).isEqualTo(visibleIn(ample));
                    assertThat(storedEvents(machines.get(1)))
                            .isEqualTo(storedEvents(machines.get(0)));
                }
            }
            if (random.nextBoolean()) {
                CompactionCheckpoint.delete(disk, 0);
            }
        }
        assertThat(hadExcess).isTrue();
    }

    static LongStream seeds() {
        return RandomTestSeeds.from(1, 4);
    }

    private static void runOperation(TombstoneFixture node, Random random, String payload)
            throws IOException {
        EventStore store = node.store;
        StreamId stream = STREAMS.get(random.nextInt(STREAMS.size()));
        int partitionId = store.partitioning().partitionOf(store.partitionKeyOf(stream));
        long version = Math.max(0, store.streamVersion(stream) - random.nextInt(4));
        long end = store.engine().reader().watermark(partitionId);
        switch (random.nextInt(40)) {
            case 0, 1 -> store.trim(stream, version);
            case 2 -> store.trimAll(stream);
            case 3, 4 -> {
                StreamId snapshots = StreamId.of(stream + "~");
                if (STREAMS.contains(snapshots)) { // required if the stream has been trimmed
                    store.erase(snapshots, 0, Long.MAX_VALUE);
                }
                store.erase(stream, version, version + random.nextInt(2));
            }
            case 5 -> {
                String prefix = random.nextBoolean() ? "t-" : "t-{";
                NewEvent tombstone =
                        ExpiryTombstoneFactory.createPrefixExpiry(
                                partitionId, prefix, List.of("t-{1}k*", "t-2"), 0, end - 3);
                store.append(Tombstone.partitionKeyOf(partitionId), List.of(tombstone));
            }
            case 6, 7, 8, 9 -> node.pass(random.nextBoolean() ? SECOND : HOUR / 3);
            default -> store.append(TestEventFactory.event(stream.toString(), payload));
        }
        node.settle();
    }

    private static List<String> visibleIn(TombstoneFixture node) throws IOException {
        List<String> events = new ArrayList<>();
        for (StreamId stream : STREAMS) {
            node.store.scanStream(
                    stream,
                    0,
                    Long.MAX_VALUE,
                    Long.MAX_VALUE,
                    event ->
                            events.add(
                                    "%s %d %s"
                                            .formatted(
                                                    stream,
                                                    event.streamVersion(),
                                                    new String(payloadOf(event), UTF_8))));
        }
        return events;
    }

    /** Returns the number of event payloads in a machine's segments. */
    private static int storedEvents(Machine machine) throws IOException {
        return DiskContentSearcher.in(machine.device(), "event ").stream()
                .mapToInt(file -> DiskContentSearcher.count(machine.device(), file, "event "))
                .sum();
    }
}
