package io.sierra.consumers.subscription;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.commit.CommitPublisher;
import io.sierra.cluster.remote.NodeReader;
import io.sierra.cluster.routing.PeerCalls;
import io.sierra.protocol.command.Command.PartitionSelector;
import io.sierra.protocol.command.Command.PartitionStart;
import io.sierra.protocol.command.Command.Poll;
import io.sierra.protocol.command.Command.ReadPartitions;
import io.sierra.protocol.command.Command.ReadStreams;
import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.command.Command.StreamStart;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.agent.AppendSink;
import io.sierra.storage.read.EventView;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.ScaledTest;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests long polls on a real store, with notifications under the test's control. */
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
@ScaledTest
final class LongPollTest {
    /** The partition of the stream user-123. */
    private static final int PARTITION = 21;

    private static final int BUCKET = 1;
    private static final long COUNT = 100;

    @TempDir Path directory;

    private LocalNode node;
    private SubscriptionManager subscriptions;
    private final AtomicReference<@Nullable Failure> offlineReason = new AtomicReference<>();
    private volatile Runnable onAvailabilityCheck = () -> {};
    private final RecordingPollListener found = new RecordingPollListener();

    @BeforeEach
    void open() throws Exception {
        node =
                LocalNode.open(
                        NodeOptions.in(directory)
                                .withStore(StoreOptions.defaults().withSegmentSizeBytes(1 << 20)));
        subscriptions =
                new SubscriptionManager(
                        node.partitioning(),
                        node.reader(),
                        new CommitPublisher(_ -> serviceProblem()),
                        node::readBarrier,
                        2);
    }

    private @Nullable Failure serviceProblem() {
        onAvailabilityCheck.run();
        return offlineReason.get();
    }

    @AfterEach
    void close() {
        subscriptions.close();
        node.close();
    }

    @Test
    void existingEvents_areReturnedImmediatelyInCommandOrder() throws Exception {
        append("user-123");
        append("user-123");
        append("other");

        start(streams(COUNT, 0, at("other", 0), at("nothing", 0), at("user-123", 1)));

        assertThat(found.next()).isEqualTo("0:other@0 2:user-123@1 end");
        assertEnded();
    }

    @Test
    void nonBlockingPoll_withoutEvents_returnsEmpty() throws Exception {
        start(streams(COUNT, Poll.NO_WAIT, at("user-123", 0), latest("other")));

        assertThat(found.next()).isEqualTo("end");
        assertEnded();
    }

    @Test
    void countLimit_appliesPerStream() throws Exception {
        for (int i = 0; i < 3; i++) {
            append("user-123");
            append("other");
        }

        start(streams(2, 0, at("user-123", 0), at("other", 2)));

        assertThat(found.next()).isEqualTo("0:user-123@0 0:user-123@1 1:other@2 end");
    }

    @Test
    void listenerDecliningAnEvent_endsThePoll() throws Exception {
        append("user-123");
        append("user-123");
        append("other");
        found.room = 1;

        start(streams(COUNT, 0, at("user-123", 0), at("other", 0)));

        assertThat(found.next()).isEqualTo("0:user-123@0 end");
    }

    @Test
    void waitingPoll_isWokenByFirstEvent_andRemovesItsWatchers() throws Exception {
        start(streams(COUNT, 0, at("user-123", 0), latest("other")));
        await(() -> subscriptions.waitingPolls() == 1);
        await(() -> subscriptions.isWatched(PARTITION)); // watching starts slightly later

        append("user-123");
        subscriptions.onBatchCommitted(BUCKET);

        assertThat(found.next()).isEqualTo("0:user-123@0 end");
        assertEnded();
    }

    @Test
    void pollForLaterVersion_ignoresEarlierEvents() throws Exception {
        start(streams(COUNT, 0, at("user-123", 2)));
        await(() -> subscriptions.waitingPolls() == 1);

        for (int i = 0; i < 2; i++) {
            append("user-123");
            subscriptions.onBatchCommitted(BUCKET);
            assertThat(found.nothingWithin(50)).isTrue();
        }
        append("user-123");
        subscriptions.onBatchCommitted(BUCKET);

        assertThat(found.next()).isEqualTo("0:user-123@2 end");
    }

    @Test
    void partitionListedTwice_isReadForEachOccurrence() throws Exception {
        ReadPartitions read =
                new ReadPartitions(
                        List.of(
                                partition(new Start.At(1)),
                                partition(new Start.Latest()),
                                partition(new Start.At(0))),
                        COUNT,
                        0);
        append("user-123");
        start(read);

        assertThat(found.next()).isEqualTo("2:user-123@0 end");

        start(new ReadPartitions(read.partitions().subList(0, 2), COUNT, 0));
        await(() -> subscriptions.waitingPolls() == 1);
        append("user-123");
        subscriptions.onBatchCommitted(BUCKET);

        // The two watchers are notified in any order, and the poll may read in between.
        assertThat(found.next())
                .isIn("0:user-123@1 end", "1:user-123@1 end", "0:user-123@1 1:user-123@1 end");
    }

    @Test
    void latestStartPosition_isFixedWhenThePollIsCreated() throws Exception {
        append("user-123");
        LongPoll poll =
                subscriptions.open(
                        streams(COUNT, 0, latest("user-123")), StalenessGuard.NONE, found);
        append("user-123");
        poll.start();

        assertThat(found.next()).isEqualTo("0:user-123@1 end");
    }

    @Test
    void pollOfManyStreams_readsAndWatchesAllOfThem() throws Exception {
        StreamStart[] starts =
                IntStream.range(0, 1000)
                        .mapToObj(i -> at(i == 999 ? "user-123" : "none-" + i, 0))
                        .toArray(StreamStart[]::new);
        start(streams(COUNT, 0, starts));
        await(() -> subscriptions.isWatched(PARTITION) && subscriptions.waitingPolls() == 1);

        append("user-123");
        subscriptions.onBatchCommitted(BUCKET);

        assertThat(found.next()).isEqualTo("999:user-123@0 end");
        assertEnded();
    }

    @Test
    void filter_advancesPositionPastSkippedEvents() throws Exception {
        append("user-123");
        append("user-123");
        start(streams(COUNT, Poll.NO_WAIT, at("user-123", 0)), _ -> false);

        assertThat(found.next()).isEqualTo("end");
        assertThat(found.next).isEqualTo(2);
    }

    @Test
    void filteredPoll_stopsEarlyOnlyForNonBlockingResumableReads() throws Exception {
        int events = 25_000;
        append("user-123", events);
        append("user-123");
        EventFilter last = event -> event.streamVersion() == events;

        start(streams(COUNT, Poll.NO_WAIT, at("user-123", 0)), last);
        assertThat(found.next()).isEqualTo("end");
        assertThat(found.next).isEqualTo(10_000);

        start(streams(COUNT, 0, at("user-123", 0)), last);
        assertThat(found.next()).isEqualTo("0:user-123@" + events + " end");
        assertThat(found.next).isEqualTo(events + 1);

        // Without continuation positions, the poll must read to the end.
        subscriptions
                .open(
                        streams(COUNT, Poll.NO_WAIT, at("user-123", 0)),
                        last,
                        LongPollTextFilter.NONE,
                        false,
                        StalenessGuard.NONE,
                        found)
                .start();
        assertThat(found.next()).isEqualTo("0:user-123@" + events + " end");
        assertEnded();
    }

    /** The next poll would start at the same position, and so would never get further. */
    @Test
    void pollWithoutPositions_skipsALongRunEvenIfAnotherSourceHasEvents() throws Exception {
        int hidden = 10_001;
        append("user-123", hidden + 1);
        append("other");
        EventFilter visible =
                event -> event.partitionId() != PARTITION || event.streamVersion() == hidden;
        Poll command = streams(COUNT, Poll.NO_WAIT, at("user-123", 0), at("other", 0));

        subscriptions
                .open(
                        command,
                        visible,
                        LongPollTextFilter.NONE,
                        /* reportsPositions= */ false,
                        StalenessGuard.NONE,
                        found)
                .start();

        assertThat(found.next()).isEqualTo("0:user-123@" + hidden + " 1:other@0 end");
    }

    /** Remote reads are paged, so a read can end before the visitor stops it. */
    @Test
    void shortRead_isContinued() throws Exception {
        append("user-123", 3);
        subscriptions.close();
        subscriptions =
                new SubscriptionManager(
                        node.partitioning(),
                        oneByOne(node.reader()),
                        new CommitPublisher(_ -> serviceProblem()),
                        node::readBarrier,
                        2);

        start(streams(COUNT, 0, at("user-123", 0)), event -> event.streamVersion() == 2);

        assertThat(found.next()).isEqualTo("0:user-123@2 end");
        assertEnded();
    }

    /** Wraps a reader so that each stream scan returns at most one event. */
    private static NodeReader oneByOne(NodeReader reader) {
        return (NodeReader)
                Proxy.newProxyInstance(
                        LongPollTest.class.getClassLoader(),
                        new Class<?>[] {NodeReader.class},
                        (_, method, arguments) -> {
                            if (method.getName().equals("scanStream")) {
                                arguments[4] = 1L; // the count argument
                            }
                            return method.invoke(reader, arguments);
                        });
    }

    @Test
    void close_whileAnotherNodeDoesNotAnswer_endsThePoll() throws Exception {
        append("user-123");
        CountDownLatch isReading = new CountDownLatch(1);
        subscriptions.close();
        subscriptions =
                new SubscriptionManager(
                        node.partitioning(),
                        unansweredRemote(node.reader(), isReading),
                        new CommitPublisher(_ -> serviceProblem()),
                        node::readBarrier,
                        2);
        start(streams(COUNT, 0, at("user-123", 0)));
        isReading.await();

        subscriptions.close();

        assertThat(found.next()).isEqualTo("the store is closed");
    }

    /** Wraps a reader so that each stream scan waits for another node until it is interrupted. */
    private static NodeReader unansweredRemote(NodeReader reader, CountDownLatch isReading) {
        PeerCalls<Void> calls = new PeerCalls<>((_, _) -> true);
        InvocationHandler handler =
                (self, method, arguments) ->
                        switch (method.getName()) {
                            case "isLocal" -> false;
                            case "withBatching", "withoutRetries" -> self;
                            case "scanStream" -> {
                                isReading.countDown();
                                try (var call = calls.open(/* node= */ 1, _ -> new byte[0])) {
                                    yield call.await(Long.MAX_VALUE);
                                }
                            }
                            default -> method.invoke(reader, arguments);
                        };
        return (NodeReader)
                Proxy.newProxyInstance(
                        LongPollTest.class.getClassLoader(),
                        new Class<?>[] {NodeReader.class},
                        handler);
    }

    @Test
    void stopWaiting_completesWithoutEvents() throws Exception {
        LongPoll poll = start(streams(COUNT, 0, at("user-123", 0)));
        await(() -> subscriptions.waitingPolls() == 1);

        poll.stopWaiting();

        assertThat(found.next()).isEqualTo("end");
        assertEnded();
    }

    @Test
    void cancel_endsThePollWithoutAResult() throws Exception {
        LongPoll poll = start(streams(COUNT, 0, at("user-123", 0)));
        await(() -> subscriptions.waitingPolls() == 1);

        assertThat(poll.cancel()).isTrue();

        assertThat(found.next()).isEqualTo("cancelled");
        assertEnded();
        append("user-123");
        subscriptions.onBatchCommitted(BUCKET);
        assertThat(found.nothingWithin(50)).isTrue();
        assertThat(poll.cancel()).isFalse();
    }

    @Test
    void partitionGoingOfflineDuringWait_failsThePoll() throws Exception {
        start(streams(COUNT, 0, at("user-123", 0)));
        await(() -> subscriptions.waitingPolls() == 1);

        offlineReason.set(new Failure.PartitionFailed(PARTITION, "worn out"));
        subscriptions.onBatchCommitted(BUCKET);

        assertThat(found.next()).contains("worn out");
        assertEnded();
    }

    /** A bucket that has stopped writing is still readable. */
    @Test
    void offlinePartition_returnsExistingEvents_butFailsInsteadOfWaiting() throws Exception {
        append("user-123");
        offlineReason.set(new Failure.PartitionFailed(PARTITION, "worn out"));

        start(streams(COUNT, 0, at("user-123", 0)));
        assertThat(found.next()).isEqualTo("0:user-123@0 end");

        start(streams(COUNT, 0, at("user-123", 1)));
        assertThat(found.next()).contains("worn out");
        assertEnded();
    }

    @Test
    void unknownPartition_isRejected() {
        ReadPartitions read =
                new ReadPartitions(
                        List.of(
                                new PartitionStart(
                                        new PartitionSelector.ById(32), new Start.Latest())),
                        COUNT,
                        0);
        assertThat(subscriptions.validate(read)).isEqualTo(new Failure.NoSuchPartition(32, 32));
    }

    @Test
    void eventAppendedBeforeWatcherRegistration_isFound() throws Exception {
        appendDuringAvailabilityCheck(/* time= */ 1);

        start(streams(COUNT, 0, at("user-123", 0)));

        assertThat(found.next()).isEqualTo("0:user-123@0 end");
    }

    @Test
    void eventAppendedJustBeforeWaiting_isFound() throws Exception {
        appendDuringAvailabilityCheck(/* time= */ 2);

        start(streams(COUNT, 0, at("user-123", 0)));

        assertThat(found.next()).isEqualTo("0:user-123@0 end");
    }

    /** Appends an event during the poll's n-th availability check, which lies between two reads. */
    private void appendDuringAvailabilityCheck(int time) {
        AtomicInteger asked = new AtomicInteger();
        onAvailabilityCheck =
                () -> {
                    if (asked.incrementAndGet() == time) {
                        append("user-123");
                        subscriptions.onBatchCommitted(BUCKET);
                    }
                };
    }

    /** Each poll races with exactly one append, so no later event can mask a lost wake-up. */
    @Test
    void noWakeUpIsLost() throws Exception {
        int events = 1500;
        node.commits().addListener(subscriptions);
        Semaphore wanted = new Semaphore(0);
        Thread writer =
                Thread.ofPlatform()
                        .start(() -> {
                            for (int i = 0; i < events; i++) {
                                wanted.acquireUninterruptibly();
                                append("user-123");
                            }
                        });
        for (int version = 0; version < events; version++) {
            boolean byStream = version % 2 == 0;
            Start from = new Start.At(version);
            Poll poll =
                    byStream
                            ? streams(1, 0, new StreamStart(id("user-123"), key("user-123"), from))
                            : new ReadPartitions(List.of(partition(from)), 1, 0);
            wanted.release();
            LockSupport.parkNanos(version % 100 * 10_000L);
            subscriptions.open(poll, StalenessGuard.NONE, found).start();
            assertThat(found.next()).isEqualTo("0:user-123@" + version + " end");
        }
        writer.join();
        await(() -> subscriptions.sourceCount() == 0);
        assertThat(subscriptions.waitingPolls()).isZero();
        assertThat(subscriptions.isWatched(PARTITION)).isFalse();
    }

    private LongPoll start(Poll command) {
        assertThat(subscriptions.validate(command)).isNull();
        LongPoll poll = subscriptions.open(command, StalenessGuard.NONE, found);
        poll.start();
        return poll;
    }

    private void start(Poll command, EventFilter filter) {
        subscriptions
                .open(
                        command,
                        filter,
                        LongPollTextFilter.NONE,
                        /* reportsPositions= */ true,
                        StalenessGuard.NONE,
                        found)
                .start();
    }

    private void assertEnded() throws InterruptedException {
        await(() -> subscriptions.sourceCount() == 0);
        assertThat(subscriptions.waitingPolls()).isZero();
        for (int id = 0; id < node.partitioning().partitionCount(); id++) {
            assertThat(subscriptions.isWatched(id)).isFalse();
        }
    }

    private void append(String stream) {
        append(stream, 1);
    }

    /** Appends identical events in transactions of at most 1000. */
    private void append(String stream, int count) {
        BlockingSink sink = new BlockingSink();
        NewEvent event =
                new NewEvent(
                        id(stream),
                        "E".getBytes(StandardCharsets.UTF_8),
                        null,
                        new ExpectedVersion.Any(),
                        NewEvent.NOW,
                        new byte[1],
                        new byte[0]);
        for (int left = count; left > 0; left -= 1000) {
            List<NewEvent> events = Collections.nCopies(Math.min(left, 1000), event);
            assertThat(node.offer(new AppendRequest(key(stream), events, List.of(), sink) {}))
                    .isNull();
            sink.await();
        }
    }

    private static StreamId id(String stream) {
        return StreamId.of(stream);
    }

    private static PartitionKey key(String stream) {
        return id(stream).defaultPartitionKey();
    }

    private static ReadStreams streams(long count, long blockMillis, StreamStart... streams) {
        return new ReadStreams(List.of(streams), count, blockMillis);
    }

    private static StreamStart at(String stream, long version) {
        return new StreamStart(id(stream), key(stream), new Start.At(version));
    }

    private static StreamStart latest(String stream) {
        return new StreamStart(id(stream), key(stream), new Start.Latest());
    }

    private static PartitionStart partition(Start start) {
        return new PartitionStart(new PartitionSelector.ById(PARTITION), start);
    }

    private static void await(BooleanSupplier condition) throws InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
        while (!condition.getAsBoolean()) {
            assertThat(System.nanoTime()).isLessThan(end);
            Thread.sleep(1);
        }
    }

    /** Records the result of each poll as one line of text. */
    private static final class RecordingPollListener implements LongPollListener {
        private final BlockingQueue<String> lines = new LinkedBlockingQueue<>();
        private final List<String> events = new ArrayList<>();
        volatile int room = Integer.MAX_VALUE;

        /** The continuation position of the first stream or partition. */
        volatile long next;

        @Override
        public boolean onEvent(int index, EventView event) {
            if (events.size() == room) {
                return false;
            }
            ByteBuffer stream = ByteBuffer.allocate(event.streamIdLengthBytes());
            event.copyStreamId(stream);
            String name = new String(stream.array(), StandardCharsets.UTF_8);
            events.add(index + ":" + name + "@" + event.streamVersion() + " ");
            return true;
        }

        @Override
        public void onComplete(IntToLongFunction next) {
            this.next = next.applyAsLong(0);
            tell("end");
        }

        @Override
        public void onFailure(Failure failure) {
            tell(failure.toString());
        }

        @Override
        public void onCancelled() {
            tell("cancelled");
        }

        private void tell(String end) {
            String line = String.join("", events) + end;
            events.clear();
            lines.add(line);
        }

        String next() throws InterruptedException {
            return String.valueOf(lines.poll(20, TimeUnit.SECONDS));
        }

        boolean nothingWithin(long millis) throws InterruptedException {
            return lines.poll(millis, TimeUnit.MILLISECONDS) == null;
        }
    }

    private static final class BlockingSink implements AppendSink {
        private final BlockingQueue<AppendResult> results = new LinkedBlockingQueue<>();

        @Override
        public void onCompleted(AppendRequest request, AppendResult result) {
            results.add(result);
        }

        @Override
        public void flush() {}

        void await() {
            try {
                assertThat(results.poll(20, TimeUnit.SECONDS))
                        .isInstanceOf(AppendResult.Appended.class);
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        }
    }
}
