package io.sierra.storage.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.concurrent.TimeSlice;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.io.DiskFaultInjector;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.read.FirstEventReader;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.testing.TestOptions;
import io.sierra.storage.write.BackPressureCounts;
import io.sierra.storage.write.BackPressureCounts.Cause;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests when the agent syncs under each policy, driving the agent and its clock by hand. */
final class BucketAgentTest {
    private static final long INTERVAL = TimeUnit.HOURS.toNanos(1);

    @TempDir Path directory;
    private DiskFaultInjector faults;
    private EventStore store;
    private long start;

    /** The bucket's sync count at the time of each result. */
    private final List<Long> syncsAtAnswer = new ArrayList<>();

    private final AppendSink sink =
            new AppendSink() {
                @Override
                public void onCompleted(AppendRequest request, AppendResult result) {
                    assertThat(result).isInstanceOf(AppendResult.Appended.class);
                    syncsAtAnswer.add(syncs());
                }

                @Override
                public void flush() {}
            };

    @BeforeEach
    void open() throws IOException {
        StoreOptions options = TestOptions.smallSegments(1, 1);
        FaultyDevice device = new FaultyDevice(FileDevice.open(directory));
        faults = device.faults();
        store = EventStore.open(device, options);
    }

    @AfterEach
    void close() throws IOException {
        store.close();
    }

    @Test
    void alwaysPolicy_syncsBeforeReplying() {
        BucketAgent agent = agent(SyncPolicy.ALWAYS);
        append(agent, start);
        append(agent, start);
        assertThat(syncsAtAnswer).containsExactly(1L, 2L);
    }

    @Test
    void trimThatArrivesDuringAStall_isNotDatedEarlier() throws IOException {
        long arrivalMillis = System.currentTimeMillis();
        AtomicLong millis = new AtomicLong(arrivalMillis - 100);
        BucketAgent agent =
                agent(SyncPolicy.OS, () -> Instant.ofEpochMilli(millis.getAndSet(arrivalMillis)));
        store.engine().addFeature(FormatFeatures.EXPIRED);
        NewEvent trim = ExpiryTombstoneFactory.createPrefixExpiry(0, "cart-", List.of(), 0, 0);
        AppendRequest request =
                new AppendRequest(Tombstone.partitionKeyOf(0), List.of(trim), List.of(), sink) {};
        assertThat(agent.offer(request)).isNull();

        assertThat(agent.doWork(start)).isEqualTo(1);

        assertThat(
                        FirstEventReader.readFromPartition(
                                store.engine().reader(),
                                0,
                                ScanRange.ascending(0, 0),
                                1,
                                event -> TimeUnit.NANOSECONDS.toMillis(event.timestampNanos())))
                .contains(arrivalMillis);
    }

    @Test
    void alwaysPolicy_exposesOnlyDurableEvents() {
        BucketAgent agent = agent(SyncPolicy.ALWAYS);
        append(agent, start);
        List<Long> visibleAtSync = new ArrayList<>();
        Thread writer = Thread.currentThread();
        faults.runBefore(
                DiskFaultInjector.Operation.SYNC,
                /* times= */ 1000,
                () -> {
                    if (Thread.currentThread().equals(writer)) {
                        visibleAtSync.add(store.engine().bucket(0).watermark(0).endSequence());
                    }
                });
        append(agent, start);
        assertThat(visibleAtSync).containsOnly(1L);
        assertThat(store.engine().bucket(0).watermark(0).endSequence()).isEqualTo(2);
    }

    @Test
    void intervalPolicy_repliesFirstAndSyncsAfterTheInterval() {
        BucketAgent agent = agent(SyncPolicy.INTERVAL);
        append(agent, start);
        append(agent, start + INTERVAL / 4);
        assertThat(syncsAtAnswer).containsExactly(0L, 0L);
        assertThat(syncs()).isZero();
        append(agent, start + INTERVAL);
        assertThat(syncsAtAnswer).containsExactly(0L, 0L, 0L);
        assertThat(syncs()).isEqualTo(1);
    }

    /** A late append must not make earlier ones wait for another interval. */
    @Test
    void intervalPolicy_sleepsOnlyUntilTheNextSync() {
        BucketAgent agent = agent(SyncPolicy.INTERVAL);
        append(agent, start);
        assertThat(agent.idleTimeoutNanos(start + INTERVAL - 5)).isLessThanOrEqualTo(5);
    }

    @Test
    void osPolicy_doesNotSyncWhileBusy() {
        BucketAgent agent = agent(SyncPolicy.OS);
        append(agent, start);
        append(agent, start + 10 * INTERVAL);
        assertThat(syncsAtAnswer).containsExactly(0L, 0L);
        assertThat(syncs()).isZero();
    }

    @ParameterizedTest
    @EnumSource(SyncPolicy.class)
    void idleAgent_syncsUnderEveryPolicy(SyncPolicy policy) {
        BucketAgent agent = agent(policy);
        append(agent, start);
        long before = syncs();
        agent.doWork(start + TimeUnit.SECONDS.toNanos(1));
        assertThat(syncs()).isGreaterThan(before);
    }

    /** An unmounted disk looks the same: open files still accept writes. */
    @Test
    void deletedDataDirectory_stopsAppends() throws IOException {
        BucketAgent agent = agent(SyncPolicy.ALWAYS);
        append(agent, start);
        Files.move(directory.resolve("buckets"), directory.resolve("elsewhere"));
        agent.doWork(start + TimeUnit.SECONDS.toNanos(1));
        assertThat(store.engine().bucket(0).failure())
                .contains("data.evts was deleted, replaced or unmounted");
        assertThat(store.append(event())).isInstanceOf(AppendResult.Refused.class);
    }

    /** Waking a caller may need memory, and so may fail. */
    @Test
    void errorInOneReply_doesNotLoseTheOtherReplies() {
        AppendSink failing =
                new AppendSink() {
                    @Override
                    public void onCompleted(AppendRequest request, AppendResult result) {
                        throw new OutOfMemoryError("planted");
                    }

                    @Override
                    public void flush() {}
                };
        BucketAgent agent = agent(SyncPolicy.ALWAYS);
        offer(agent, failing);
        offer(agent, sink);
        assertThatThrownBy(() -> agent.doWork(start)).hasMessage("planted");
        agent.doWork(start);
        assertThat(syncsAtAnswer).containsExactly(1L);
    }

    @Test
    void slowRequests_areAnsweredInSeveralRounds_inOrder() {
        List<Long> versions = new ArrayList<>();
        AppendSink recording =
                new AppendSink() {
                    @Override
                    public void onCompleted(AppendRequest request, AppendResult result) {
                        versions.add(((AppendResult.Appended) result).firstPartitionSequence());
                    }

                    @Override
                    public void flush() {}
                };
        BucketAgent agent = agent(SyncPolicy.ALWAYS);
        for (int i = 0; i < 70; i++) {
            offer(agent, recording);
        }
        AtomicLong nanos = new AtomicLong();
        TimeSlice forTwo = new TimeSlice(() -> nanos.addAndGet(TimeSlice.LENGTH_NANOS / 2));

        for (int done = 2; done <= 70; done += 2) {
            assertThat(agent.doWork(start, forTwo)).isEqualTo(2);
            assertThat(versions).hasSize(done);
            assertThat(agent.queuedAppendCount()).isEqualTo(70 - done);
        }
        assertThat(versions).isEqualTo(LongStream.range(0, 70).boxed().toList());
    }

    @Test
    void slowTasks_doNotStarveAppends() {
        BucketAgent agent = agent(SyncPolicy.ALWAYS);
        CompletableFuture<Void> first = agent.runMaintenance();
        CompletableFuture<Void> second = agent.runMaintenance();
        offer(agent, sink);
        AtomicLong nanos = new AtomicLong();

        agent.doWork(start, new TimeSlice(() -> nanos.addAndGet(TimeSlice.LENGTH_NANOS)));

        assertThat(first).isDone();
        assertThat(second).isNotDone();
        assertThat(syncsAtAnswer).hasSize(1);
    }

    @Test
    void offer_toFullMailbox_isRejectedAndCounted() {
        BucketAgent agent = agent(SyncPolicy.ALWAYS);
        for (int i = 0; i < BucketAgent.MAILBOX_CAPACITY; i++) {
            offer(agent, sink);
        }
        BackPressureCounts counts = store.engine().buckets().getFirst().backPressureCounts();
        assertThat(counts.get(Cause.WRITER_QUEUE)).isZero();
        PartitionKey key = event().streamId().defaultPartitionKey();
        AppendRequest request = new AppendRequest(key, List.of(event()), List.of(), sink) {};

        assertThat(agent.offer(request)).isEqualTo(new Failure.MailboxFull(0));
        agent.close();
        assertThat(agent.offer(request)).isEqualTo(new Failure.ShuttingDown());
        assertThat(counts.get(Cause.WRITER_QUEUE)).isEqualTo(1);
    }

    private BucketAgent agent(SyncPolicy policy) {
        return agent(policy, InstantSource.system());
    }

    private BucketAgent agent(SyncPolicy policy, InstantSource clock) {
        BucketAgent agent =
                new BucketAgent(
                        store.partitioning(),
                        store.engine().buckets(),
                        new BucketAgent.Options(policy, INTERVAL, /* isEmbedded= */ false),
                        clock,
                        _ -> {},
                        e -> {
                            throw new AssertionError(e);
                        });
        start = System.nanoTime();
        return agent;
    }

    private void append(BucketAgent agent, long nowNanos) {
        offer(agent, sink);
        assertThat(agent.doWork(nowNanos)).isEqualTo(1);
    }

    private static void offer(BucketAgent agent, AppendSink sink) {
        NewEvent event = event();
        PartitionKey key = event.streamId().defaultPartitionKey();
        assertThat(agent.offer(new AppendRequest(key, List.of(event), List.of(), sink) {}))
                .isNull();
    }

    private static NewEvent event() {
        return new NewEvent(
                StreamId.of("stream"),
                new byte[1],
                null,
                new ExpectedVersion.Any(),
                NewEvent.NOW,
                new byte[0],
                new byte[0]);
    }

    private long syncs() {
        return store.engine().bucket(0).status().syncs();
    }
}
