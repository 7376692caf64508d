package io.sierra.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestStores;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.io.DiskOperationPause;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.read.PartitionFailedException;
import io.sierra.storage.read.PartitionLoadingException;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.testing.FrameScanner;
import io.sierra.storage.testing.FrameScanner.Frame;
import io.sierra.storage.testing.ManuallySteppedExecutors;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestOptions;
import io.sierra.storage.testing.TestStore;
import io.sierra.storage.write.SegmentSizeThresholds;
import io.sierra.testing.PollingSupport;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests background loading. Bucket 1 lacks its indexes; bucket 0 (partitions 0 and 2) does not. */
@Timeout(60)
final class BucketLoadingTest {
    private static final int SEALED_SEGMENTS = 3;
    private static final int LENGTH_OFFSET = 12;
    private static final StoreOptions WAITING = TestOptions.smallSegments(4, 2);
    private static final StoreOptions AT_ONCE = WAITING.withMaxRebuildBytesAtOpen(0);

    private final MemoryDevice disk = new MemoryDevice();
    private final List<List<String>> written = new ArrayList<>();
    private final List<EventId> ids = new ArrayList<>();
    private FaultyDevice device = new FaultyDevice(disk);
    private ManuallySteppedExecutors background = new ManuallySteppedExecutors(8);
    private @Nullable EventStore running;

    @BeforeEach
    void fill() throws IOException {
        try (EventStore first = EventStore.open(new FaultyDevice(disk), WAITING)) {
            IntStream.range(0, 4).forEach(_ -> written.add(new ArrayList<>()));
            for (int n = 0; !isFull(first); n++) {
                String payload = n + "x".repeat(9_000);
                AppendResult.Appended result = appended(append(first, n % 4, payload));
                written.get(n % 4).add(StoredEvent.digest(TestEventFactory.utf8(payload)));
                ids.add(result.events().getFirst().id());
            }
            for (Bucket bucket : first.engine().buckets()) {
                while (bucket.store().status().index().pendingSeals() > 0) {
                    PollingSupport.pause();
                }
            }
        }
        deleteIndexes();
    }

    @AfterEach
    void close() throws IOException {
        if (running != null) {
            running.close();
        }
    }

    private EventStore store() {
        return Objects.requireNonNull(running);
    }

    private static boolean isFull(EventStore store) {
        return store.engine().buckets().stream()
                .allMatch(bucket -> bucket.store().status().segments() > SEALED_SEGMENTS);
    }

    private static PartitionKey key(int partitionId) {
        return TestStore.key(partitionId);
    }

    private static AppendResult append(EventStore store, int partitionId, String payload) {
        AppendResult result =
                store.append(key(partitionId), List.of(TestStore.event(partitionId, payload)));
        while (result instanceof AppendResult.Refused(Failure.MailboxFull _)) {
            PollingSupport.pause(); // indexes are being written
            result = store.append(key(partitionId), List.of(TestStore.event(partitionId, payload)));
        }
        return result;
    }

    private static AppendResult.Appended appended(AppendResult result) {
        assertThat(result).isInstanceOf(AppendResult.Appended.class);
        return (AppendResult.Appended) result;
    }

    private void deleteIndexes() throws IOException {
        for (String segment : disk.list(SegmentId.segmentsDirectory(1))) {
            String directory = SegmentId.segmentsDirectory(1) + "/" + segment;
            for (String name : disk.list(directory)) {
                if (!name.equals("data.evts")) {
                    disk.delete(directory + "/" + name);
                }
            }
        }
    }

    /** Opens the store; {@link #finishLoading} runs its background work. */
    private void start() throws IOException {
        background = new ManuallySteppedExecutors(8);
        running =
                TestStores.open(
                        device,
                        AT_ONCE,
                        SegmentSizeThresholds.DEFAULT,
                        background,
                        InstantSource.system(),
                        1);
    }

    private void startOnThreads() throws IOException {
        running = EventStore.open(device, AT_ONCE);
    }

    private void finishLoading() {
        assertThat(background.stepRebuilding()).isTrue();
    }

    private Bucket.State state() {
        return store().engine().buckets().get(1).state();
    }

    private List<String> payloads(int partitionId) throws IOException {
        return TestStore.payloads(store(), partitionId);
    }

    private void assertServed(int partitionId) throws IOException {
        assertThat(payloads(partitionId)).isEqualTo(written.get(partitionId));
        appended(append(store(), partitionId, "more"));
        written.get(partitionId).add("more");
        assertThat(payloads(partitionId)).isEqualTo(written.get(partitionId));
    }

    /** Asserts that every operation that depends on sealed segments is rejected as loading. */
    private void assertLoading(int partitionId) {
        assertThat(store().engine().failureOf(partitionId))
                .isInstanceOf(Failure.PartitionLoading.class);
        assertThat(append(store(), partitionId, "refused"))
                .isEqualTo(new AppendResult.Refused(new Failure.PartitionLoading(1, 0)));
        assertThatThrownBy(() -> payloads(partitionId))
                .isInstanceOf(PartitionLoadingException.class)
                .hasMessageContaining("bucket 1 are loading")
                .hasMessageContaining("0 % done");
        var stream = TestStore.event(partitionId, "").streamId();
        var reader = store().engine().reader();
        assertThatThrownBy(() -> reader.streamVersion(stream, key(partitionId), 100))
                .isInstanceOf(PartitionLoadingException.class);
        assertThatThrownBy(
                        () -> reader.scanStream(stream, key(partitionId), 0, 9, 9, 100, _ -> true))
                .isInstanceOf(PartitionLoadingException.class);
        assertThatThrownBy(() -> store().engine().bucket(1))
                .isInstanceOf(IllegalStateException.class);
    }

    @Test
    void loadingBucket_isUnavailableUntilLoaded_whileOthersServe() throws IOException {
        start();

        assertThat(state()).isInstanceOf(Bucket.Loading.class);
        assertServed(0);
        assertLoading(1);
        assertServed(2);
        assertLoading(3);

        finishLoading();

        assertThat(state()).isInstanceOf(Bucket.Open.class);
        assertThat(store().engine().bucket(1).status().index().rebuilds())
                .isEqualTo(SEALED_SEGMENTS);
        for (int id = 0; id < 4; id++) {
            assertServed(id);
        }
        assertIdsAreFound();
    }

    private void assertIdsAreFound() throws IOException {
        for (EventId id : ids) {
            assertThat(store().get(id, _ -> true)).as("event %s", id).isTrue();
        }
        assertThat(store().get(new EventId(1, 2), _ -> true)).isFalse();
    }

    /** The loading bucket may hold any id, even one whose hash names another partition. */
    @Test
    void eventLookup_whileLoading_neverReportsNotFound() throws IOException {
        start();

        for (int n = 0; n < ids.size(); n++) {
            EventId id = ids.get(n);
            if (n % 2 == 0) {
                assertThat(store().get(id, _ -> true)).isTrue();
            } else {
                assertThatThrownBy(() -> store().get(id, _ -> true))
                        .isInstanceOf(PartitionLoadingException.class);
            }
        }
        EventId unknown = new EventId(1, 0);
        assertThat(store().partitioning().partitionNamedBy(unknown)).isZero();
        assertThatThrownBy(() -> store().get(unknown, _ -> true))
                .isInstanceOf(PartitionLoadingException.class);
    }

    /** The lookup has no partition key, so the stream could be in the loading bucket. */
    @Test
    void streamLookup_whileLoading_neverReportsNotFound() throws IOException {
        start();

        assertThat(hasStream(TestStore.event(2, "").streamId())).isTrue();
        StreamId loading = TestStore.event(3, "").streamId();
        StreamId unknown = StreamId.of("no such stream");
        assertThatThrownBy(() -> hasStream(loading)).isInstanceOf(PartitionLoadingException.class);
        assertThatThrownBy(() -> hasStream(unknown)).isInstanceOf(PartitionLoadingException.class);

        finishLoading();

        assertThat(hasStream(loading)).isTrue();
        assertThat(hasStream(unknown)).isFalse();
        assertThat(store().engine().reader().hasStream(loading, new long[4]))
                .as("not yet then")
                .isFalse();
    }

    private boolean hasStream(StreamId streamId) throws IOException {
        return store().engine()
                .reader()
                .hasStream(streamId, written.stream().mapToLong(List::size).toArray());
    }

    @Test
    void watermarks_areKnownWhileLoading() throws IOException {
        start();

        for (int id = 0; id < 4; id++) {
            assertThat(store().engine().reader().watermark(id)).isEqualTo(written.get(id).size());
        }
    }

    /** A bucket that served requests while loading would have missed the corruption. */
    @Test
    void corruptSealedSegment_isDetectedBeforeTheBucketServes() throws IOException {
        Frame lost =
                new FrameScanner(disk).of(new FrameScanner(disk).segments(1).getFirst()).get(1);
        disk.flipBits(new SegmentId(1, 0, 0).dataFile(), lost.start() + LENGTH_OFFSET, 0x10);
        start();

        assertLoading(1);
        assertLoading(3);
        finishLoading();

        assertThat(store().engine().failureOf(1)).isInstanceOf(Failure.PartitionFailed.class);
        assertThat(append(store(), 1, "refused"))
                .isInstanceOfSatisfying(
                        AppendResult.Refused.class,
                        rejected ->
                                assertThat(rejected.failure())
                                        .isInstanceOf(Failure.PartitionFailed.class));
        assertThatThrownBy(() -> payloads(1)).isInstanceOf(PartitionFailedException.class);
        assertThatThrownBy(() -> store().get(new EventId(1, 0), _ -> true))
                .as("the id may belong to a lost event")
                .isInstanceOf(PartitionFailedException.class);
        assertThat(store().engine().recoveryFindings(1))
                .singleElement()
                .asString()
                .contains("partitions [1]");
        assertServed(3);
        assertServed(0);
    }

    @Test
    void plannedBytes_coverOnlySegmentsWithoutAnIndex() throws IOException {
        start();

        Bucket.Loading progress = store().engine().buckets().get(1).loadingProgress();
        assertThat(progress.plannedBytes())
                .isBetween(
                        (SEALED_SEGMENTS - 1) * StoreOptions.MIN_SEGMENT_BYTES,
                        (SEALED_SEGMENTS + 1) * StoreOptions.MIN_SEGMENT_BYTES);
        assertThat(store().engine().buckets().get(0).loadingProgress().plannedBytes()).isZero();
        finishLoading();
        assertThat(progress.readBytes()).isEqualTo(progress.plannedBytes());
    }

    @Test
    void open_rebuildsSynchronouslyOnlyWithinTheByteLimit() throws IOException {
        start();
        long planned = store().engine().buckets().get(1).loadingProgress().plannedBytes();
        store().close();
        device = new FaultyDevice(disk.copy());
        running = EventStore.open(device, AT_ONCE.withMaxRebuildBytesAtOpen(planned));
        assertThat(state()).isInstanceOf(Bucket.Open.class);
        assertIdsAreFound();
        store().close();

        device = new FaultyDevice(disk.copy());
        try (DiskOperationPause _ = device.faults().pauseNext(Operation.CREATE)) {
            running = EventStore.open(device, AT_ONCE.withMaxRebuildBytesAtOpen(planned - 1));
            assertThat(state()).isInstanceOf(Bucket.Loading.class);
        }
    }

    @Test
    void close_duringIndexRebuild_isFastAndTheRebuildRestarts() throws Exception {
        DiskOperationPause pause = device.faults().pauseNext(Operation.CREATE);
        startOnThreads();
        pause.awaitReached();
        Thread closing = Thread.ofPlatform().start(this::closeStore);
        while (closing.getState() != Thread.State.WAITING) {
            PollingSupport.pause(); // waits for the running rebuild
        }
        pause.release();
        closing.join();
        assertThat(disk.list(SegmentId.segmentsDirectory(1) + "/0000000001"))
                .as("the other segments were left alone")
                .containsExactly("data.evts");

        device = new FaultyDevice(disk);
        running = EventStore.open(device, WAITING);
        assertIdsAreFound();
    }

    /** Closes a store whose disk has crashed. */
    private void closeDown() {
        try {
            store().close();
        } catch (IOException _) {
            return; // expected after the crash
        } finally {
            running = null;
        }
    }

    private void closeStore() {
        try {
            store().close();
            running = null;
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void kill_duringIndexRebuild_restartsTheRebuildAtNextStartup() throws IOException {
        start();
        device.faults().crashAfter(20);
        finishLoading();
        assertThat(state()).isInstanceOf(Bucket.Failed.class);
        closeDown();

        device = new FaultyDevice(disk);
        start();
        assertLoading(1);
        finishLoading();
        assertIdsAreFound();
    }

    @Test
    void indexesThatCannotBeWritten_areKeptInMemory() throws IOException {
        start();
        device.faults().failAt(Operation.CREATE, "index");
        finishLoading();

        assertThat(state()).isInstanceOf(Bucket.Open.class);
        assertThat(store().engine().bucket(1).status().index().pendingSeals())
                .isEqualTo(SEALED_SEGMENTS);
        assertServed(1);
    }

    @Test
    void unreadableSegment_keepsTheBucketOfflineUntilItIsReadable() throws IOException {
        start();
        device.faults().failAt(Operation.OPEN, "00001/segments/0000000001/data.evts");
        finishLoading();

        assertThat(state()).isInstanceOf(Bucket.Failed.class);
        assertThat(store().engine().failureOf(3))
                .isInstanceOfSatisfying(
                        Failure.PartitionFailed.class,
                        failed ->
                                assertThat(failed.reason())
                                        .contains("cannot be rebuilt", "fails as told"));
        assertThatThrownBy(() -> payloads(1)).isInstanceOf(PartitionFailedException.class);
        assertThatThrownBy(() -> store().get(new EventId(1, 0), _ -> true))
                .isInstanceOf(PartitionFailedException.class);
        assertServed(0);

        device.faults().heal();
        finishLoading();
        assertServed(1);
        assertServed(3);
        assertIdsAreFound();
    }

    @Test
    void onChange_isCalledWhenTheBucketIsOpen() throws IOException {
        start();
        List<Bucket.State> seen = new ArrayList<>();
        store().engine().buckets().get(1).setStateListener(() -> seen.add(state()));
        device.faults().failAt(Operation.OPEN, "00001/segments/0000000001/data.evts");
        finishLoading();
        device.faults().heal();
        finishLoading();

        assertThat(seen).hasSize(2);
        assertThat(seen.getFirst()).isInstanceOf(Bucket.Failed.class);
        assertThat(seen.getLast()).isInstanceOf(Bucket.Open.class);
    }

    /** An error such as {@link OutOfMemoryError} may be transient. */
    @Test
    void errorDuringLoading_isRetried() throws IOException {
        AtomicBoolean isFailing = new AtomicBoolean();
        Device full =
                (Device)
                        Proxy.newProxyInstance(
                                Device.class.getClassLoader(),
                                new Class<?>[] {Device.class},
                                (_, method, arguments) -> {
                                    if (isFailing.get() && method.getName().equals("create")) {
                                        throw new InternalError("as told");
                                    }
                                    try {
                                        return method.invoke(device, arguments);
                                    } catch (InvocationTargetException e) {
                                        throw e.getCause();
                                    }
                                });
        running =
                TestStores.open(
                        full,
                        AT_ONCE,
                        SegmentSizeThresholds.DEFAULT,
                        background,
                        InstantSource.system(),
                        1);
        isFailing.set(true);
        finishLoading();
        assertThat(state())
                .isInstanceOfSatisfying(
                        Bucket.Failed.class,
                        failed -> assertThat(failed.reason()).contains("told"));

        isFailing.set(false);
        finishLoading();
        assertThat(state()).isInstanceOf(Bucket.Open.class);
        assertIdsAreFound();
    }

    @Test
    void progress_countsNoSegmentTwice() throws IOException {
        start();
        Bucket.Loading progress = store().engine().buckets().get(1).loadingProgress();
        device.faults().failAt(Operation.CREATE, "00001/segments/0000000000/index");
        device.faults().failAt(Operation.CREATE_DIRECTORIES, "00001/segments/0000000000");
        device.faults().failAt(Operation.OPEN, "00001/segments/0000000002/data.evts");
        for (int i = 0; i < 5; i++) {
            finishLoading();
            assertThat(state()).isInstanceOf(Bucket.Failed.class);
            assertThat(progress.readBytes()).isLessThan(progress.plannedBytes() / 2);
        }
        device.faults().heal();
        finishLoading();
        assertThat(progress.readBytes()).isEqualTo(progress.plannedBytes());
    }
}
