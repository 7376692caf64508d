package io.sierra.storage.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.EventStore;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestStores;
import io.sierra.storage.archive.ArchiveGracePeriod;
import io.sierra.storage.archive.ArchiveOptions;
import io.sierra.storage.archive.ColdStorageRoot;
import io.sierra.storage.bucket.BucketReopener;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.bucket.ReplicatedLogs;
import io.sierra.storage.engine.Archiver;
import io.sierra.storage.healing.HealingContext;
import io.sierra.storage.healing.HealingDonors;
import io.sierra.storage.healing.HealingEntryDonor;
import io.sierra.storage.healing.HealingOptions;
import io.sierra.storage.healing.HealingStatus;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.read.StreamNameRange;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A one-bucket replica in memory, whose clock, healer and bucket thread a test runs. */
@SuppressWarnings("NullAway.Init") // set by start()
public final class HealingNode implements AutoCloseable {
    public static final int PARTITIONS = 3;
    public static final String MOUNT = "/mnt/archive";
    private static final StoreOptions OPTIONS =
            TestOptions.smallSegments(PARTITIONS, 1)
                    .withEraseDelayMillis(TimeUnit.DAYS.toMillis(30));

    public final MemoryDevice archive;
    public MemoryDevice disk;
    public FaultyDevice device;
    public EventStore store;
    public long nowMillis;
    public boolean isReachable = true;
    public boolean hasQuorum = true;

    /** If not null, this node can fetch no more entries once the file exists. */
    public @Nullable String cutOffByFile;

    private ManuallySteppedExecutors background;
    private HealingEntryDonor donor;
    private boolean isRunning;

    HealingNode() throws IOException {
        this(new MemoryDevice(), new MemoryDevice(), 1_700_000_000_000L);
        AtomicFile.write(archive, ColdStorageRoot.MARKER, new byte[0]);
        start();
    }

    private HealingNode(MemoryDevice disk, MemoryDevice archive, long nowMillis) {
        this.disk = disk;
        this.archive = archive;
        this.nowMillis = nowMillis;
    }

    /** Returns a stopped node with copies of this node's disks. */
    public HealingNode copy() {
        return new HealingNode(disk.copy(), archive.copy(), nowMillis);
    }

    public void start() throws IOException {
        disk.mount(MOUNT, archive);
        device = new FaultyDevice(disk);
        background = new ManuallySteppedExecutors(2);
        store =
                TestStores.open(
                        device,
                        OPTIONS,
                        SegmentSizeThresholds.DEFAULT,
                        background,
                        () -> Instant.ofEpochMilli(nowMillis),
                        nowMillis++,
                        /* quorum= */ (_, _) -> 0);
        store.engine().addFeature(FormatFeatures.REPLICAS);
        donor = new HealingEntryDonor(store.engine().buckets());
        isRunning = true;
    }

    public void restart() throws IOException {
        close();
        start();
    }

    public void losePower(RandomGenerator random) throws IOException {
        disk = disk.crash(random);
        try {
            close();
        } catch (IOException _) {
            // expected without power
        }
        start();
    }

    public BucketStore bucket() {
        return store.engine().bucket(0);
    }

    public ReplicatedLogs logs() {
        return bucket().replicatedLogs();
    }

    public void sync() throws IOException {
        bucket().write();
        bucket().sync();
        bucket().drainStagedLogEnds((_, _) -> {});
    }

    public void commit(int partitionId) throws IOException {
        sync();
        bucket().commit(partitionId, bucket().lastLogIndex(partitionId));
        bucket().endBatch();
    }

    public void seal() throws IOException {
        bucket().requestSegmentRoll(bucket().segmentCount() - 1);
        bucket().runMaintenance();
        settle();
    }

    public void settle() {
        var _ = background.settle(/* limit= */ 300);
    }

    /** Applies all tombstones to the files, and lets the node forget them. */
    public void compact() throws IOException {
        for (int i = 0; i < 5; i++) {
            nowMillis += 2 * OPTIONS.eraseDelayMillis();
            bucket().runMaintenance();
            settle();
        }
    }

    public void compress() throws IOException {
        store.setSegmentCodec(SegmentCodec.ZSTD);
        while (store.engine().compressNextSegment()) {
            settle();
        }
    }

    public void moveToColdStorage() {
        newArchiver(() -> {}).archiveDueSegments();
    }

    /** Returns an archiver that runs an action whenever it starts to access cold storage. */
    public Archiver newArchiver(Runnable duringPass) {
        nowMillis += 1_000;
        return new Archiver(
                store.engine(),
                device,
                new ArchiveOptions(MOUNT, Duration.ZERO),
                () -> Instant.ofEpochMilli(nowMillis),
                new ArchiveGracePeriod(
                        Duration.ZERO,
                        () -> {
                            duringPass.run();
                            return System.nanoTime();
                        }));
    }

    // ---- Corruption

    /** Opens the stored bytes of a segment, which may be in cold storage. */
    public DeviceFile openStored(int segment) throws IOException {
        Optional<String> cold = coldPathOf(segment);
        return cold.isPresent() ? archive.open(cold.get()) : disk.open(TestStore.dataFile(segment));
    }

    public Optional<String> coldPathOf(int segment) throws IOException {
        return disk.linkTarget(TestStore.dataFile(segment))
                .map(target -> target.substring(MOUNT.length() + 1));
    }

    public byte[] storedBytes(int segment) throws IOException {
        try (DeviceFile file = openStored(segment)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) file.size());
            file.read(bytes, 0);
            return bytes.array();
        }
    }

    public void zero(int segment, long offset, int length) throws IOException {
        try (DeviceFile file = openStored(segment)) {
            file.write(ByteBuffer.allocate((int) Math.min(length, file.size() - offset)), offset);
            file.sync();
        }
    }

    public void flip(int segment, int offset) throws IOException {
        byte flipped = (byte) (storedBytes(segment)[offset] ^ 0x10);
        try (DeviceFile file = openStored(segment)) {
            file.write(ByteBuffer.wrap(new byte[] {flipped}), offset);
            file.sync();
        }
    }

    /** Returns the offset of a text in the stored bytes of a segment. */
    public int offsetOf(int segment, String text) throws IOException {
        int offset =
                new String(storedBytes(segment), StandardCharsets.ISO_8859_1).lastIndexOf(text);
        assertThat(offset).as("offset of " + text).isNotNegative();
        return offset;
    }

    /** Flips a byte of a text, and reports the segment. */
    public void corrupt(int segment, String text) throws IOException {
        flip(segment, offsetOf(segment, text));
        store.engine().healer().scheduleCheck(0, segment);
    }

    // ---- Healing

    private final List<HealingNode> peers = new ArrayList<>();

    private final HealingDonors donors =
            new HealingDonors() {
                @Override
                public List<Integer> nodesFor(int partitionId) {
                    return IntStream.range(0, peers.size()).boxed().toList();
                }

                @Override
                public boolean isQuorumUnavailable(int partitionId) {
                    return !hasQuorum;
                }

                @Override
                public Reply fetch(int node, Request request) throws IOException {
                    if (!peers.get(node).isReachable
                            || (cutOffByFile != null && disk.exists(cutOffByFile))) {
                        throw new IOException("not reachable");
                    }
                    return peers.get(node).donor.handleFetch(request);
                }
            };

    /** Runs the healer for a simulated few minutes, and returns the remaining problems. */
    public List<HealingStatus.Problem> healFrom(HealingNode... others) throws IOException {
        for (int i = 0; i < 40 && device.faults().isRunning(); i++) {
            step(others);
            if (i > 5 && store.engine().healingStatus().problems().isEmpty()) {
                break;
            }
        }
        return store.engine().healingStatus().problems();
    }

    /** Runs one step of the healer, the bucket thread and the background work, in ten seconds. */
    public void step(HealingNode... others) throws IOException {
        peers.clear();
        peers.addAll(List.of(others));
        var _ =
                store.engine()
                        .healer()
                        .step(
                                new HealingContext(
                                        HealingOptions.withRecheckAfter(Duration.ofSeconds(10)),
                                        donors,
                                        () -> nowMillis,
                                        _ -> {},
                                        () -> false));
        BucketReopener reopening = store.engine().buckets().getFirst().pendingReopener();
        if (reopening != null) {
            var _ = reopening.tryReopen();
        }
        if (bucket().failure() == null && device.faults().isRunning()) {
            bucket().runMaintenance();
            settle();
        }
        nowMillis += 10_000;
    }

    public List<Integer> offlinePartitions() {
        return IntStream.range(0, PARTITIONS)
                .filter(id -> store.engine().failureOf(id) != null)
                .boxed()
                .toList();
    }

    /** Returns what readers see through each of the three indexes, and through the catalogue. */
    public List<Object> contents() throws IOException {
        List<Object> seen = new ArrayList<>();
        long[] ends = new long[PARTITIONS];
        for (int id = 0; id < PARTITIONS; id++) {
            ends[id] = store.engine().reader().watermark(id);
            List<StoredEvent> events = new ArrayList<>();
            store.scanPartition(
                    id,
                    0,
                    Long.MAX_VALUE,
                    Long.MAX_VALUE,
                    event -> events.add(StoredEvent.of(event)));
            seen.addAll(events);
            for (StoredEvent event : events) {
                seen.add(store.get(event.id(), _ -> true));
            }
            for (String name : HealingCluster.STREAMS) {
                StreamId stream = StreamId.of(name + id);
                seen.add(
                        store.engine().reader().streamVersion(stream, TestStore.key(id), ends[id]));
                store.engine()
                        .reader()
                        .scanStream(
                                stream,
                                TestStore.key(id),
                                0,
                                Long.MAX_VALUE,
                                Long.MAX_VALUE,
                                ends[id],
                                event -> seen.add(event.partitionSequence()));
            }
        }
        seen.addAll(
                store.engine()
                        .reader()
                        .listStreams(new StreamNameRange(new byte[0], new byte[0]), 100, ends)
                        .streams());
        return seen;
    }

    /** Asserts that this node is online, intact, and shows the same as another node. */
    public void assertEquals(HealingNode other) throws IOException {
        assertThat(store.engine().healingStatus().problems()).isEmpty();
        assertThat(contents()).isEqualTo(other.contents());
        assertThat(CheckFindingRecorder.ofVerify(disk).findings).isEmpty();
        assertThat(disk.list("buckets/00000"))
                .noneMatch(name -> name.startsWith("healing-") || name.equals("damage.json"));
    }

    @Override
    public void close() throws IOException {
        if (isRunning) {
            isRunning = false;
            store.close();
        }
    }
}
