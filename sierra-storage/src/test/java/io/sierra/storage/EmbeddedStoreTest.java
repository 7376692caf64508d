package io.sierra.storage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNullPointerException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendResult.Appended;
import io.sierra.protocol.reply.AppendResult.Refused;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.agent.BucketAgent;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.concurrent.Threads;
import io.sierra.storage.engine.BackgroundExecutors;
import io.sierra.storage.index.IndexOptions;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.PollingSupport;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests an embedded store whose callers are interrupted, close it early, or run out of memory. */
final class EmbeddedStoreTest {
    private static final StreamId ORDER = StreamId.of("order-1");

    @TempDir private Path directory;

    private EventStore open() throws IOException {
        return EventStore.open(directory, StoreOptions.defaults());
    }

    private static NewEvent event(String stream) {
        return TestEventFactory.event(stream, "x".repeat(300));
    }

    private static long versionOf(AppendResult result) {
        return result instanceof Appended appended
                ? appended.events().getFirst().streamVersion()
                : -1;
    }

    /** Returns stream names that together cover every bucket. */
    private static List<String> streams() {
        return IntStream.range(0, 40).mapToObj(n -> "größe-" + n).toList();
    }

    @Test
    @SystemTest
    void close_duringAppendsAndReads_keepsAcknowledgedEvents() throws IOException {
        AtomicLong acknowledged = new AtomicLong(-1);
        for (int round = 0; round < 10; round++) {
            EventStore store = open();
            List<Thread> threads = new ArrayList<>();
            List<Throwable> errors = Collections.synchronizedList(new ArrayList<>());
            for (int i = 0; i < 4; i++) {
                threads.add(
                        Thread.ofPlatform()
                                .start(() -> {
                                    try {
                                        AppendResult result = store.append(event("order-1"));
                                        while (result instanceof Appended) {
                                            acknowledged.accumulateAndGet(
                                                    versionOf(result), Math::max);
                                            var _ = store.streamVersion(ORDER);
                                            result = store.append(event("order-1"));
                                        }
                                        assertThat(result)
                                                .isEqualTo(new Refused(new Failure.ShuttingDown()));
                                    } catch (IOException | IllegalStateException e) {
                                        assertThat(e).hasMessage("the store is closed");
                                    } catch (AssertionError e) {
                                        errors.add(e);
                                    }
                                }));
            }
            long target = acknowledged.get() + 20;
            while (store.streamVersion(ORDER) < target) {
                PollingSupport.pause();
            }
            store.close();
            Threads.join(threads);
            assertThat(errors).isEmpty();
            try (EventStore again = open()) {
                assertThat(again.streamVersion(ORDER)).isGreaterThanOrEqualTo(acknowledged.get());
            }
        }
    }

    @Test
    void closedStore_rejectsCallsWithAClearError() throws IOException {
        EventStore store = open();
        store.append(event("order-1"));
        store.close();
        store.close();
        assertThat(store.append(event("order-1")).toString()).contains("the store is closed");
        assertThat(store.appendAsync(event("order-1")).join().toString())
                .contains("the store is closed");
        assertThatThrownBy(() -> store.streamVersion(ORDER)).hasMessage("the store is closed");
        assertThatThrownBy(() -> store.scanStream(ORDER, 0, 9, 9, _ -> true))
                .hasMessage("the store is closed");
        assertThatThrownBy(() -> store.get(TestEventFactory.id(1), _ -> true))
                .hasMessage("the store is closed");
        assertThatThrownBy(() -> store.erase(ORDER, 0, 0)).hasMessage("the store is closed");
        assertThatThrownBy(store::eraseWhatIsDue).hasMessage("the store is closed");
    }

    @Test
    void eventWithNullField_throwsInTheCallerOnly() throws IOException {
        byte[] none = {};
        ExpectedVersion any = ExpectedVersion.any();
        try (EventStore store = open()) {
            Map<String, NewEvent> events =
                    Map.of(
                            "name", withNulls(null, any, none, none),
                            "expectedVersion", withNulls(none, null, none, none),
                            "payload", withNulls(none, any, null, none),
                            "metadata", withNulls(none, any, none, null));
            events.forEach((field, event) -> {
                assertThatNullPointerException()
                        .isThrownBy(() -> store.append(event))
                        .withMessageContaining(field);
                assertThatNullPointerException()
                        .isThrownBy(() -> store.appendAsync(event).join())
                        .withMessageContaining(field);
            });
            assertThat(versionOf(store.append(event("order-1")))).isZero();
        }
    }

    @SuppressWarnings("NullAway") // like an application without null checks
    private static NewEvent withNulls(
            byte @Nullable [] name,
            @Nullable ExpectedVersion expected,
            byte @Nullable [] payload,
            byte @Nullable [] metadata) {
        return new NewEvent(ORDER, name, null, expected, NewEvent.NOW, payload, metadata);
    }

    /** The first erasure enables a format feature on the bucket thread, which must not block. */
    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void callerHoldingTheStoreMonitor_doesNotDeadlock() throws IOException {
        try (EventStore store = open()) {
            synchronized (store) {
                store.append(event("order-1"));
                assertThat(store.erase(ORDER, 0, 0)).isEqualTo(1);
            }
        }
    }

    @Test
    void errorWhileStartingThreads_doesNotCreateASecondWriter() throws IOException {
        List<Thread> threads = new ArrayList<>();
        try (EventStore store =
                TestStores.open(
                        FileDevice.open(directory),
                        StoreOptions.defaults(),
                        overflowingAtFirstStart(threads))) {
            assertThatThrownBy(() -> store.append(event("order-1")))
                    .isInstanceOf(StackOverflowError.class);
            int made = threads.size();
            for (String stream : streams()) {
                assertThat(versionOf(store.append(event(stream)))).isZero();
            }
            assertThat(threads).hasSize(made);
        }
        assertThat(threads).noneMatch(Thread::isAlive);
    }

    /** Returns executors that throw a StackOverflowError after the first thread has started. */
    private static BackgroundExecutors overflowingAtFirstStart(List<Thread> threads) {
        BackgroundExecutors real = BackgroundExecutors.withDedicatedThreads();
        return new BackgroundExecutors() {
            @Override
            public List<Thread> newThreadsFor(List<BucketAgent> agents) {
                List<Thread> made = agents.stream().map(this::threadFor).toList();
                threads.addAll(made);
                return made;
            }

            private Thread threadFor(BucketAgent agent) {
                return new Thread(agent) {
                    @Override
                    public synchronized void start() {
                        super.start();
                        if (equals(threads.getFirst())) {
                            throw new StackOverflowError("planted");
                        }
                    }
                };
            }

            @Override
            public Executor preallocationExecutor() {
                return real.preallocationExecutor();
            }

            @Override
            public IndexOptions indexOptions() {
                return real.indexOptions();
            }

            @Override
            public void runAll(List<? extends Runnable> tasks) {
                real.runAll(tasks);
            }

            @Override
            public void close() {
                real.close();
            }
        };
    }

    @Test
    void errorDuringOpen_releasesTheDirectoryLock() throws IOException {
        FaultyDevice device = new FaultyDevice(FileDevice.open(directory));
        device.faults().runBefore(Operation.LIST, 1, EmbeddedStoreTest::runOutOfMemory);
        assertThatThrownBy(() -> EventStore.open(device, StoreOptions.defaults()))
                .isInstanceOf(OutOfMemoryError.class);
        try (EventStore store = open()) {
            assertThat(versionOf(store.append(event("order-1")))).isZero();
        }
    }

    @Test
    void errorWhileClosingABucket_stillClosesOtherBuckets() throws IOException {
        FaultyDevice device = new FaultyDevice(FileDevice.open(directory));
        try (EventStore store = open()) {
            streams().forEach(stream -> store.append(event(stream)));
        }
        EventStore store = EventStore.open(device, StoreOptions.defaults());
        BucketStore first = store.engine().bucket(0);
        first.stageAppend(TestStore.key(0), List.of(event("order-1")), BucketStore.ALONE_TERM, 0);
        device.faults().runBefore(Operation.WRITE, 9, EmbeddedStoreTest::runOutOfMemory);
        assertThatThrownBy(store::close).isInstanceOf(OutOfMemoryError.class);
        for (String stream : streams()) {
            assertThatThrownBy(() -> store.streamVersion(StreamId.of(stream)))
                    .hasMessage("the store is closed");
        }
    }

    private static void runOutOfMemory() {
        throw new OutOfMemoryError("planted");
    }

    @Test
    void interruptedThread_canCreateAStore() throws IOException {
        Thread.currentThread().interrupt();
        try (EventStore store =
                EventStore.open(directory.resolve("new/orders"), StoreOptions.defaults())) {
            assertThat(versionOf(store.append(event("order-1")))).isZero();
        } finally {
            assertThat(Thread.interrupted()).isTrue();
        }
    }

    /** Most stream heads overflow the cache, where a linear search would take minutes. */
    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    @SystemTest
    void batchWithFarMoreStreamsThanTheHeadCache_completesQuickly() throws IOException {
        List<NewEvent> events =
                IntStream.range(0, 150_000)
                        .mapToObj(n -> TestEventFactory.event("{客户}:" + n, ""))
                        .toList();
        try (EventStore store =
                EventStore.open(directory, StoreOptions.defaults().withCacheBytes(0))) {
            PartitionKey key = store.partitionKeyOf(events.getFirst().streamId());
            assertThat(versionOf(store.append(key, events))).isZero();
            assertThat(versionOf(store.append(events.getLast()))).isEqualTo(1);
        }
    }

    @Test
    void interruptedThread_getsCorrectResultsAndStaysInterrupted() throws IOException {
        Thread.currentThread().interrupt();
        try (EventStore store = open()) {
            for (String stream : streams()) {
                assertThat(versionOf(store.append(event(stream)))).isZero();
                assertThat(store.streamVersion(StreamId.of(stream))).isZero();
            }
            assertThat(store.erase(StreamId.of("größe-1"), 0, 0)).isEqualTo(1);
            store.eraseWhatIsDue();
        } finally {
            assertThat(Thread.interrupted()).isTrue();
        }
        try (EventStore store = open()) {
            for (String stream : streams()) {
                assertThat(versionOf(store.append(event(stream)))).isEqualTo(1);
            }
        }
    }

    @Test
    void appendAsync_preservesOrderAndCompletesOffTheBucketThread() throws IOException {
        try (EventStore store = open()) {
            List<CompletableFuture<AppendResult>> answers = new ArrayList<>();
            List<String> threads = Collections.synchronizedList(new ArrayList<>());
            for (int i = 0; i < 20_000; i++) {
                CompletableFuture<AppendResult> answer = store.appendAsync(event("客户"));
                answers.add(answer);
                if (i % 1000 == 0) {
                    answers.add(
                            answer.whenComplete(
                                    (_, _) -> threads.add(Thread.currentThread().getName())));
                }
            }
            assertThat(answers.stream().map(CompletableFuture::join).mapToLong(a -> versionOf(a)))
                    .isSorted()
                    .endsWith(19_999L);
            assertThat(threads).isNotEmpty().noneMatch(name -> name.contains("sierra"));
        }
    }

    /** The error is thrown on the bucket thread, as a full heap could do at any point. */
    @Test
    void errorDuringAWrite_failsOnlyThatBucket() throws IOException {
        FaultyDevice device = new FaultyDevice(FileDevice.open(directory));
        try (EventStore store = EventStore.open(device, StoreOptions.defaults())) {
            streams().forEach(stream -> store.append(event(stream)));
            AtomicBoolean isPlanted = new AtomicBoolean();
            device.faults()
                    .runBefore(
                            Operation.WRITE,
                            10_000,
                            () -> {
                                // Preallocation may still be writing zeros in the background.
                                boolean isAllocator =
                                        Thread.currentThread().getName().equals("sierra-allocator");
                                if (!isAllocator && !isPlanted.getAndSet(true)) {
                                    runOutOfMemory();
                                }
                            });
            assertThat(store.append(event("größe-0")).toString()).contains("planted");
            assertThat(store.append(event("größe-0"))).isInstanceOf(Refused.class);
            assertThat(streams().stream().filter(s -> versionOf(store.append(event(s))) == 1))
                    .hasSizeGreaterThan(20)
                    .doesNotContain("größe-0");
            assertThat(store.streamVersion(StreamId.of("größe-0"))).isZero();
        }
        try (EventStore store = open()) {
            for (String stream : streams()) {
                assertThat(store.streamVersion(StreamId.of(stream))).isNotNegative();
                assertThat(versionOf(store.append(event(stream)))).isPositive();
            }
        }
    }

    @Test
    void unreadableBucket_doesNotPreventOtherBucketsFromOpening() throws IOException {
        try (EventStore store = open()) {
            streams().forEach(stream -> store.append(event(stream)));
        }
        FaultyDevice device = new FaultyDevice(FileDevice.open(directory));
        device.faults()
                .runBefore(
                        Operation.MAP,
                        1,
                        () -> {
                            throw new IllegalArgumentException("planted");
                        });
        device.faults()
                .runBefore(
                        Operation.LIST,
                        1,
                        () -> {
                            throw new IllegalArgumentException("planted");
                        });
        try (EventStore store = EventStore.open(device, StoreOptions.defaults())) {
            List<AppendResult> answers =
                    streams().stream().map(stream -> store.append(event(stream))).toList();
            assertThat(answers).anyMatch(answer -> answer.toString().contains("planted"));
            assertThat(answers.stream().filter(answer -> versionOf(answer) == 1))
                    .hasSizeGreaterThan(10);
        }
    }

    @Test
    void erase_includesTheReceiptsOfTheEvents() throws IOException {
        StreamId request = StreamId.of("request:1");
        NewEvent receipt =
                new NewEvent(
                        request,
                        "RequestCompleted".getBytes(UTF_8),
                        /* id= */ null,
                        new ExpectedVersion.Any(),
                        NewEvent.NOW,
                        "{\"versions\":{\"order-1\":0}}".getBytes(UTF_8),
                        new byte[0]);
        try (EventStore store = open()) {
            var _ = store.append(store.partitionKeyOf(ORDER), List.of(event("order-1"), receipt));

            assertThat(store.erase(ORDER, 0, 0)).isOne();

            assertThat(store.eraseStatus(request).waiting()).isOne();
        }
    }
}
