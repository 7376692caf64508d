package io.sierra.storage.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.bucket.BucketReindexer;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.index.IndexOptions;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.DiskFaultInjector;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.testing.FrameScanner.Frame;
import io.sierra.testing.PollingSupport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;

/** A one-bucket store on an in-memory disk, which tests can kill, corrupt and reopen. */
public final class TestStore implements AutoCloseable {
    private final StoreOptions options;
    private MemoryDevice disk;
    private FaultyDevice device;
    private EventStore store;

    public TestStore(int partitions) throws IOException {
        this(TestOptions.smallSegments(partitions, 1));
    }

    public TestStore(StoreOptions options) throws IOException {
        this(options, new MemoryDevice());
    }

    public TestStore(StoreOptions options, MemoryDevice disk) throws IOException {
        this.options = options;
        this.disk = disk;
        this.device = new FaultyDevice(disk);
        this.store = InlineWriteExecutors.open(device, options);
    }

    /** Opens a copy of another store's current disk. */
    public TestStore(TestStore original) throws IOException {
        this.options = original.options;
        original.kill();
        this.disk = original.disk.copy();
        original.start();
        this.device = new FaultyDevice(disk);
        this.store = InlineWriteExecutors.open(device, options);
    }

    public StoreOptions options() {
        return options;
    }

    public EventStore store() {
        return store;
    }

    public BucketStore bucket() {
        return store.engine().bucket(0);
    }

    public MemoryDevice disk() {
        return disk;
    }

    public DiskFaultInjector faults() {
        return device.faults();
    }

    /** Returns a partition key that maps to the given partition. */
    public static PartitionKey key(int partitionId) {
        return new PartitionKey(partitionId, Long.MIN_VALUE | (long) partitionId << 46);
    }

    /** Appends one event and asserts success. */
    public AppendResult.Appended append(int partitionId, String payload) {
        return append(key(partitionId), List.of(event(partitionId, payload)));
    }

    /** Appends a transaction and asserts success, retrying during index back-pressure. */
    public AppendResult.Appended append(PartitionKey key, List<NewEvent> events) {
        AppendResult result = store.append(key, events);
        while (result instanceof AppendResult.Refused(Failure.MailboxFull _)) {
            PollingSupport.pause();
            result = store.append(key, events);
        }
        assertThat(result).isInstanceOf(AppendResult.Appended.class);
        return (AppendResult.Appended) result;
    }

    public AppendResult tryAppend(int partitionId, String payload) {
        return store.append(key(partitionId), List.of(event(partitionId, payload)));
    }

    public static NewEvent event(int partitionId, String payload) {
        return TestEventFactory.event("stream-" + partitionId, payload);
    }

    /** Writes appends without syncing them, so that they stay unacknowledged. */
    public void writeUnsynced(int partitionId, String... payloads) throws IOException {
        for (String payload : payloads) {
            AppendResult result =
                    bucket().stageAppend(
                                    key(partitionId),
                                    List.of(event(partitionId, payload)),
                                    BucketStore.ALONE_TERM,
                                    0);
            assertThat(result).isInstanceOf(AppendResult.Appended.class);
        }
        bucket().write();
    }

    /** Writes, syncs and commits the staged appends, as the end of a batch does. */
    public void commit() throws IOException {
        bucket().write();
        bucket().sync();
        commitUnsynced();
    }

    /** Commits the written appends without a sync, as a lazy sync policy does. */
    public void commitUnsynced() {
        bucket().drainStagedLogEnds(bucket()::commit);
        bucket().endBatch();
    }

    public List<String> payloads(int partitionId) throws IOException {
        return payloads(store, partitionId);
    }

    public static List<String> payloads(EventStore store, int partitionId) throws IOException {
        List<String> payloads = new ArrayList<>();
        store.scanPartition(
                partitionId,
                0,
                Long.MAX_VALUE,
                Long.MAX_VALUE,
                event -> payloads.add(StoredEvent.of(event).payload()));
        return payloads;
    }

    public List<String> findings() {
        return store.engine().recoveryFindings(0);
    }

    public void shutDown() throws IOException {
        store.close();
    }

    /** Replaces the disk of the closed store. */
    public void replaceDisk(MemoryDevice other) {
        disk = other;
    }

    /** Kills the process. Unsynced data stays in the page cache. */
    public void kill() {
        device.faults().crashAfter(0);
        closeQuietly();
    }

    /** Cuts the power, dropping all unsynced data. */
    public void losePower() {
        MemoryDevice killed = disk;
        disk = killed.crashLosingAllUnsynced();
        closeQuietly();
    }

    /** Cuts the power, keeping a random part of the unsynced data. */
    public void losePower(RandomGenerator random) {
        MemoryDevice killed = disk;
        disk = killed.crash(random);
        closeQuietly();
    }

    private void closeQuietly() {
        try {
            store.close();
        } catch (IOException _) {
            return; // expected after the crash
        }
    }

    public void start() throws IOException {
        device = new FaultyDevice(disk);
        store = InlineWriteExecutors.open(device, options);
    }

    public void startWithUsableBytes(long bytes) throws IOException {
        device = new FaultyDevice(disk);
        device.faults().setUsableBytes(bytes);
        store = InlineWriteExecutors.open(device, options);
    }

    /** Starts with a fault that fails the operation on every path containing {@code pathPart}. */
    public void startWithFault(DiskFaultInjector.Operation operation, String pathPart)
            throws IOException {
        device = new FaultyDevice(disk);
        device.faults().failAt(operation, pathPart);
        store = InlineWriteExecutors.open(device, options);
    }

    /** Starts with a fault that fails the {@code nth} such operation. */
    public void startWithFailure(DiskFaultInjector.Operation operation, int nth)
            throws IOException {
        startWithFailures(operation, nth, /* times= */ 1);
    }

    /** Starts with a fault that fails {@code times} such operations, from the {@code nth} on. */
    public void startWithFailures(DiskFaultInjector.Operation operation, int nth, int times)
            throws IOException {
        device = new FaultyDevice(disk);
        device.faults().fail(operation, nth, times);
        store = InlineWriteExecutors.open(device, options);
    }

    /** Starts with a segment's bytes from {@code start} to {@code end} (exclusive) unreadable. */
    public void startWithBadSectors(int segmentNumber, long start, long end) throws IOException {
        device = new FaultyDevice(disk);
        device.faults().makeUnreadable(dataFile(segmentNumber), start, end);
        store = InlineWriteExecutors.open(device, options);
    }

    /** Starts with unreadable memory mappings for every path containing {@code pathPart}. */
    public void startWithUnreadableMappings(String pathPart) throws IOException {
        device = new FaultyDevice(disk);
        device.faults().makeMappingsUnreadable(pathPart);
        store = InlineWriteExecutors.open(device, options);
    }

    public void restart() throws IOException {
        kill();
        start();
    }

    /** Waits until the indexes of all sealed segments are written. */
    public void awaitIndexes() {
        while (bucket().status().index().pendingSeals() > 0) {
            PollingSupport.pause();
        }
    }

    /** Waits until all indexes are written and no index merge is due. */
    public void awaitMerges() {
        awaitIndexes();
        while (bucket().status().index().segmentTables() >= IndexOptions.DEFAULT_FAN_OUT) {
            PollingSupport.pause();
        }
    }

    public static String dataFile(int segmentNumber) {
        return new SegmentId(0, segmentNumber, 0).dataFile();
    }

    public void flip(int segmentNumber, long fileOffset) throws IOException {
        disk.flipBits(dataFile(segmentNumber), fileOffset, 0x10);
    }

    public void cut(int segmentNumber, long lengthBytes) throws IOException {
        try (DeviceFile file = disk.open(dataFile(segmentNumber))) {
            file.setSize(lengthBytes);
            file.sync();
        }
    }

    public void overwrite(int segmentNumber, long fileOffset, int lengthBytes, int value)
            throws IOException {
        byte[] bytes = new byte[lengthBytes];
        Arrays.fill(bytes, (byte) value);
        try (DeviceFile file = disk.open(dataFile(segmentNumber))) {
            file.write(ByteBuffer.wrap(bytes), fileOffset);
            file.sync();
        }
    }

    /** Creates a segment's file with the given contents. */
    public void create(int segmentNumber, byte[] bytes) throws IOException {
        try (DeviceFile file = disk.create(dataFile(segmentNumber))) {
            file.write(ByteBuffer.wrap(bytes), 0);
            file.sync();
        }
    }

    public byte[] bytesOf(int segmentNumber) throws IOException {
        try (DeviceFile file = disk.openForReading(dataFile(segmentNumber))) {
            ByteBuffer bytes = ByteBuffer.allocate((int) file.size());
            file.read(bytes, 0);
            return bytes.array();
        }
    }

    /** Returns the valid frames of a segment, starting with its checkpoint. */
    public List<Frame> frames(int segmentNumber) throws IOException {
        FrameScanner frames = new FrameScanner(disk);
        return frames.of(frames.segments(0).get(segmentNumber));
    }

    /** Returns the frame of a segment's nth log entry, counted from 0. */
    public Frame entry(int segmentNumber, int n) throws IOException {
        return entryFrames(segmentNumber).get(n);
    }

    /** Returns the number of log entries in a segment. */
    public int entries(int segmentNumber) throws IOException {
        return entryFrames(segmentNumber).size();
    }

    private List<Frame> entryFrames(int segmentNumber) throws IOException {
        return frames(segmentNumber).stream()
                .filter(frame -> frame.kind() == FrameKind.EVENTS)
                .toList();
    }

    public void assertOffline(int partitionId) {
        assertThat(bucket().corruptionOf(partitionId)).isNotNull();
        assertThat(tryAppend(partitionId, "refused"))
                .isInstanceOfSatisfying(
                        AppendResult.Refused.class,
                        rejected ->
                                assertThat(rejected.failure())
                                        .isInstanceOf(Failure.PartitionFailed.class));
        assertThatThrownBy(() -> payloads(partitionId))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("offline");
    }

    /** Rebuilds the indexes of a closed store, and returns the losses by partition. */
    public static Map<Integer, String> reindex(Device device) throws IOException {
        StoreFiles files = StoreFiles.open(device);
        try (BucketReindexer reindex =
                new BucketReindexer(device, files.metadata().storeId(), 0, files.partitionIds(0))) {
            for (SegmentFile segment : files.segments(0)) {
                if (segment.kind() == SegmentFile.Kind.SEALED) {
                    reindex.rebuild(segment.id().segmentNumber());
                }
            }
            reindex.finish();
            return reindex.corruptionByPartition();
        }
    }

    @Override
    public void close() throws IOException {
        store.close();
    }
}
