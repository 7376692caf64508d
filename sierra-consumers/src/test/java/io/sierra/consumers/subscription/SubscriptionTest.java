package io.sierra.consumers.subscription;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.sierra.cluster.commit.LeaderConnectivity;
import io.sierra.cluster.commit.WatchListener;
import io.sierra.cluster.remote.NodeReader;
import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.command.Command.StreamStart;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.PartitionUnreachableException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests one subscription step by step, on an executor that the test controls. */
final class SubscriptionTest {
    private static final StreamId A = StreamId.of("a");
    private static final Start LATEST = new Start.Latest();

    private final FakeLog log = new FakeLog(3);
    private final Partitioning partitioning = new Partitioning(3, 1);
    private final SteppingExecutor executor = new SteppingExecutor();
    private final WatcherRegistry tails =
            new WatcherRegistry(
                    partitioning,
                    NodeReader.standalone(log),
                    _ -> null,
                    _ -> false,
                    WatchListener.NONE,
                    executor,
                    executor);
    private final RecordingSubscriber recorder = new RecordingSubscriber();
    private final FakeOwner owner = new FakeOwner();
    private final List<CompletableFuture<@Nullable Failure>> barriers = new ArrayList<>();
    private final int partitionOfA = partitioning.partitionOf(A.defaultPartitionKey());

    private final class FakeOwner implements SubscriptionContext, LeaderConnectivity {
        final List<FutureTask<?>> timers = new ArrayList<>();
        Runnable whileStarting = () -> {};
        int unheard = COMPLETE;
        boolean isMajorityReachable = true;
        boolean isIsolated;
        long now;
        boolean loading;
        @Nullable Failure offlineReason;
        int ended;

        @Override
        public NodeReader reader() {
            return NodeReader.standalone(log);
        }

        @Override
        public Executor archiveThreads() {
            return _ -> {
                throw new AssertionError("nothing is archived");
            };
        }

        @Override
        public WatcherRegistry watcherRegistry() {
            return tails;
        }

        @Override
        public LeaderConnectivity connectivity() {
            return this;
        }

        @Override
        public int firstUnreachablePartition(int[] partitionIds) {
            return unheard;
        }

        @Override
        public boolean isMajorityReachable() {
            return isMajorityReachable;
        }

        @Override
        public boolean isIsolated() {
            return isIsolated;
        }

        @Override
        public Duration isolationTimeout() {
            return Duration.ofMillis(100);
        }

        /** Advances the clock and fires all pending timers. */
        void pass(long millis) {
            now += TimeUnit.MILLISECONDS.toNanos(millis);
            List<FutureTask<?>> running = List.copyOf(timers);
            timers.clear();
            running.forEach(FutureTask::run);
            executor.runAll();
        }

        @Override
        public long nanoTime() {
            return now;
        }

        @Override
        public @Nullable Failure offlineReason(int partitionId) {
            Runnable first = whileStarting;
            whileStarting = () -> {};
            first.run();
            return offlineReason;
        }

        @Override
        public boolean isLoading(int partitionId) {
            return loading;
        }

        @Override
        public void onSourcesChanged(Subscription subscription) {}

        @Override
        public void onEnded(Subscription subscription) {
            ended++;
        }

        @Override
        public void onPollEnded(int sourceCount) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void onWaitingChanged(boolean waits) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Future<?> schedule(long nanos, Runnable task) {
            FutureTask<?> timer = new FutureTask<>(task, null);
            timers.add(timer);
            return timer;
        }
    }

    private static final class RecordingSubscriber implements Subscriber {
        final List<String> taken = new ArrayList<>();
        final List<String> sent = new ArrayList<>();
        boolean ready = true;
        boolean outlivesFailures;
        @Nullable Error problem;

        @Override
        public boolean toleratesPartitionFailures() {
            return outlivesFailures;
        }

        @Override
        public boolean isReady() {
            return ready;
        }

        @Override
        public boolean onEvent(long cursor, EventView event) {
            if (problem != null) {
                throw problem;
            }
            taken.add(cursor + ":" + event.partitionId() + "/" + event.partitionSequence());
            return true;
        }

        @Override
        public void onCaughtUp(Positions positions) {
            taken.add("caughtup" + text(positions));
        }

        @Override
        public void onHeartbeat(Positions positions) {
            taken.add("heartbeat" + text(positions));
        }

        @Override
        public void onFailure(Failure failure) {
            taken.add(failure.toString());
        }

        @Override
        public void flush() {
            sent.addAll(taken);
            taken.clear();
        }

        static String text(Positions positions) {
            StringBuilder text = new StringBuilder();
            positions.forEachPartition((id, next) -> text.append(' ').append(id + "=" + next));
            positions.forEachStream(
                    (id, next) -> text.append(' ').append(StreamId.ofUtf8(id) + "=" + next));
            return text.toString();
        }

        List<String> take() {
            List<String> all = List.copyOf(sent);
            sent.clear();
            return all;
        }
    }

    private Subscription open(long window, EventReadCursor... sources) {
        return open(
                new SubscriptionSettings(EventFilter.ALL, window, true, 0, StalenessGuard.NONE),
                sources);
    }

    private Subscription open(SubscriptionSettings settings, EventReadCursor... sources) {
        return new Subscription(
                UUID.randomUUID(), List.of(sources), settings, recorder, owner, _ -> executor);
    }

    private PartitionReadCursor partition(int partitionId, long from) {
        return new PartitionReadCursor(partitionId, new Start.At(from), log);
    }

    private StreamReadCursor stream(Start start) {
        return StreamReadCursor.of(
                new StreamStart(A, A.defaultPartitionKey(), start),
                /* customSearch= */ null,
                partitioning,
                log);
    }

    private void append(int partitionId, StreamId streamId) {
        log.append(partitionId, streamId);
        tails.onBatch(0);
    }

    /** Suppresses the log output of the errors that the tests provoke. */
    @BeforeAll
    static void silence() {
        ((Logger) LoggerFactory.getLogger(Subscription.class)).setLevel(Level.OFF);
    }

    @Test
    void storedAndLiveEvents_areDeliveredOnceAndInOrder() {
        append(0, A);
        append(0, A);
        Subscription subscription = open(100, partition(0, 1));
        subscription.start();
        executor.runAll();
        assertThat(recorder.take()).containsExactly("0:0/1", "caughtup 0=2");
        append(0, A);
        executor.runAll();
        assertThat(recorder.take()).containsExactly("1:0/2", "caughtup 0=3");
        executor.runAll();
        assertThat(recorder.take()).isEmpty();
    }

    @Test
    void start_withImmediateExecutor_reportsCaughtUpOnlyAfterAllSources() {
        for (int id = 0; id < 3; id++) {
            append(id, StreamId.of("s" + id));
        }
        Subscription subscription =
                new Subscription(
                        UUID.randomUUID(),
                        List.of(partition(0, 0), partition(1, 0), partition(2, 0)),
                        new SubscriptionSettings(
                                EventFilter.ALL, 100, true, 0, StalenessGuard.NONE),
                        recorder,
                        owner,
                        _ -> Runnable::run);
        owner.whileStarting = subscription::resume;
        subscription.start();
        assertThat(recorder.take())
                .containsExactly("0:0/0", "1:1/0", "2:2/0", "caughtup 0=1 1=1 2=1");
    }

    @Test
    void start_whilePartitionIsLoading_waitsUntilLoaded() {
        append(0, A);
        owner.loading = true;
        Subscription subscription = open(100, partition(0, 0), stream(LATEST));
        subscription.start();
        executor.runAll();
        assertThat(recorder.take()).isEmpty();
        assertThat(executor.waiting()).as("no task reschedules itself").isZero();

        owner.loading = false;
        subscription.resume();
        executor.runAll();
        assertThat(recorder.take()).containsExactly("0:0/0", "caughtup 0=1 a=1");
    }

    @Test
    void partitionGoingOfflineWhileLoading_failsWithoutDeliveringEvents() {
        append(0, A);
        owner.loading = true;
        Subscription subscription = open(100, partition(0, 0));
        subscription.start();
        executor.runAll();
        owner.offlineReason = new Failure.PartitionFailed(0, "of the test");
        owner.loading = false;
        subscription.resume();
        executor.runAll();
        assertThat(recorder.take()).containsExactly(owner.offlineReason.toString());
    }

    @Test
    void startingAnEndedSubscription_hasNoEffect() {
        append(0, A);
        Subscription subscription = open(100, partition(0, 0));
        subscription.end();
        subscription.start();
        executor.runAll();
        append(0, A);
        assertThat(executor.waiting()).as("no watcher is left").isZero();
        assertThat(recorder.take()).isEmpty();
        assertThat(owner.ended).isEqualTo(1);
    }

    @Test
    void closedWindow_waitsForAcknowledgement_thenReportsCaughtUp() {
        append(0, A);
        append(0, A);
        Subscription subscription = open(1, partition(0, 0));
        subscription.start();
        executor.runAll();
        assertThat(recorder.take()).containsExactly("0:0/0");
        subscription.acknowledge(0);
        executor.runAll();
        assertThat(recorder.take()).containsExactly("1:0/1", "caughtup 0=2");
    }

    @Test
    void subscriber_notReady_getsNothingUntilItResumes() {
        recorder.ready = false;
        append(0, A);
        Subscription subscription = open(100, partition(0, 0));
        subscription.start();
        executor.runAll();
        append(0, A);
        executor.runAll();
        assertThat(recorder.take()).isEmpty();
        recorder.ready = true;
        subscription.resume();
        executor.runAll();
        assertThat(recorder.take()).containsExactly("0:0/0", "1:0/1", "caughtup 0=2");
    }

    @Test
    void latestStreamPosition_isFixedWhenSubscriptionIsCreated() {
        append(partitionOfA, A);
        append(partitionOfA, A);
        Subscription subscription = open(100, stream(LATEST));
        append(partitionOfA, A);
        append(partitionOfA, A);
        subscription.start();
        executor.runAll();
        assertThat(recorder.take())
                .containsExactly(
                        "0:" + partitionOfA + "/2", "1:" + partitionOfA + "/3", "caughtup a=4");
    }

    @Test
    void subscribeFromLatest_onEmptyStream_startsAtTheFirstEvent() {
        Subscription subscription = open(100, stream(LATEST));
        append(partitionOfA, A);
        subscription.start();
        executor.runAll();
        assertThat(recorder.take()).containsExactly("0:" + partitionOfA + "/0", "caughtup a=1");
    }

    @Test
    void latestPartitionPosition_isFixedWhenSubscriptionIsCreated() {
        append(0, A);
        Subscription subscription = open(100, new PartitionReadCursor(0, LATEST, log));
        append(0, A);
        subscription.start();
        executor.runAll();
        assertThat(recorder.take()).containsExactly("0:0/1", "caughtup 0=2");
    }

    @Test
    void eventAppendedDuringARead_isDeliveredNext() {
        append(0, A);
        EventFilter appending =
                event -> {
                    if (event.partitionSequence() == 0) {
                        append(0, A);
                        executor.runAll();
                    }
                    return true;
                };
        open(
                        new SubscriptionSettings(appending, 100, false, 0, StalenessGuard.NONE),
                        partition(0, 0))
                .start();
        executor.runAll();
        assertThat(recorder.take()).containsExactly("0:0/0", "1:0/1");
    }

    @Test
    void newEvent_whenCaughtUp_isDeliveredWithoutAnotherWakeUp() {
        open(100, stream(LATEST)).start();
        executor.runAll();
        recorder.take();
        append(partitionOfA, A);
        executor.runNext();
        assertThat(recorder.take()).containsExactly("0:" + partitionOfA + "/0", "caughtup a=1");
        assertThat(executor.waiting()).as("no task was scheduled").isZero();
    }

    @Test
    void newEvent_afterUnreadEvents_isDeliveredInOrderAndOnce() {
        append(partitionOfA, A);
        open(100, stream(new Start.At(0))).start();
        append(partitionOfA, A);
        executor.runAll();
        append(partitionOfA, A);
        append(partitionOfA, A);
        executor.runAll();
        assertThat(recorder.take().stream().filter(text -> !text.startsWith("caughtup")))
                .containsExactly(
                        "0:" + partitionOfA + "/0",
                        "1:" + partitionOfA + "/1",
                        "2:" + partitionOfA + "/2",
                        "3:" + partitionOfA + "/3");
    }

    @Test
    void newEvent_withClosedWindow_isDeliveredAfterAcknowledgement() {
        Subscription subscription = open(1, stream(LATEST));
        subscription.start();
        executor.runAll();
        recorder.take();
        append(partitionOfA, A);
        append(partitionOfA, A);
        executor.runAll();
        assertThat(recorder.take()).containsExactly("0:" + partitionOfA + "/0", "caughtup a=1");
        subscription.acknowledge(0);
        executor.runAll();
        assertThat(recorder.take()).containsExactly("1:" + partitionOfA + "/1", "caughtup a=2");
    }

    @Test
    void newEvent_whileSubscriberIsNotReady_isDeliveredOnResume() {
        Subscription subscription = open(100, stream(LATEST));
        subscription.start();
        executor.runAll();
        recorder.take();
        recorder.ready = false;
        append(partitionOfA, A);
        executor.runAll();
        assertThat(recorder.take()).isEmpty();
        recorder.ready = true;
        subscription.resume();
        executor.runAll();
        assertThat(recorder.take()).containsExactly("0:" + partitionOfA + "/0", "caughtup a=1");
    }

    @Test
    void newEvent_whenSubscriberThrows_failsTheSubscription() {
        open(100, stream(LATEST)).start();
        executor.runAll();
        recorder.take();
        recorder.problem = new AssertionError("broken");
        append(partitionOfA, A);
        executor.runAll();
        assertThat(recorder.take()).containsExactly("ReadFailed[reason=broken]");
    }

    @Test
    void newEvent_underAnotherPartitionKey_isNotDelivered() {
        StreamId other = StreamId.of("other");
        StreamReadCursor foreign =
                StreamReadCursor.of(
                        new StreamStart(A, other.defaultPartitionKey(), LATEST),
                        /* customSearch= */ null,
                        new Partitioning(1, 1),
                        log);
        open(100, foreign).start();
        executor.runAll();
        recorder.take();
        append(0, A);
        executor.runNext();
        assertThat(recorder.take()).isEmpty();
    }

    @Test
    void filter_withoutMatches_stillReportsPositions() {
        for (int i = 0; i < 5_000; i++) {
            log.append(0, A);
        }
        Subscription subscription =
                open(
                        new SubscriptionSettings(_ -> false, 1, true, 0, StalenessGuard.NONE),
                        partition(0, 0));
        subscription.start();
        executor.runAll();
        assertThat(recorder.take()).containsExactly("caughtup 0=5000");
        assertThat(executor.executed()).as("in slices").isGreaterThan(2);
    }

    @Test
    void closedWindow_doesNotBlockFilteredOutEvents() {
        EventFilter everyFourth = event -> event.partitionSequence() % 4 == 0;
        Subscription subscription =
                open(
                        new SubscriptionSettings(everyFourth, 1, true, 0, StalenessGuard.NONE),
                        partition(0, 0));
        for (int i = 0; i < 4; i++) {
            append(0, A);
        }
        subscription.start();
        executor.runAll();
        assertThat(recorder.take()).containsExactly("0:0/0", "caughtup 0=4");
        append(0, A);
        append(0, A);
        executor.runAll();
        assertThat(recorder.take()).as("4 is wanted, and the window is closed").isEmpty();
        subscription.acknowledge(0);
        executor.runAll();
        assertThat(recorder.take()).containsExactly("1:0/4", "caughtup 0=6");
    }

    @Test
    void readFailure_isReportedAfterPrecedingEvents() {
        append(0, A);
        append(0, A);
        log.corruptAt(1, new IOException("of the test"));
        open(100, partition(0, 0)).start();
        executor.runAll();
        assertThat(recorder.take())
                .containsExactly("0:0/0", new Failure.ReadFailed("of the test").toString());
        append(0, A);
        assertThat(executor.waiting()).as("it has ended").isZero();
        assertThat(owner.ended).isEqualTo(1);
    }

    @Test
    void unexpectedError_isReportedToSubscriber() {
        append(0, A);
        recorder.problem = new AssertionError("of the test");
        open(100, partition(0, 0)).start();
        executor.runAll();
        assertThat(recorder.take())
                .containsExactly(new Failure.ReadFailed("of the test").toString());
        assertThat(owner.ended).isEqualTo(1);
    }

    @Test
    void end_withBufferedEvents_flushesThem() {
        append(0, A);
        append(0, A);
        log.corruptAt(1, new IOException("of the test"));
        List<Subscription> self = new ArrayList<>();
        // End the subscription after one event is buffered and before the read fails.
        EventFilter ending =
                _ -> {
                    self.getFirst().end();
                    return true;
                };
        Subscription subscription =
                open(
                        new SubscriptionSettings(ending, 100, true, 0, StalenessGuard.NONE),
                        partition(0, 0));
        self.add(subscription);
        subscription.start();
        executor.runAll();
        assertThat(recorder.taken).as("all was handed over").isEmpty();
    }

    @Test
    void end_cancelsHeartbeatTimer() {
        SubscriptionSettings settings =
                new SubscriptionSettings(
                        EventFilter.ALL, 100, false, 3_600_000, StalenessGuard.NONE);
        Subscription subscription = open(settings, partition(0, 0));
        subscription.start();
        executor.runAll();
        assertThat(owner.timers).hasSize(1);
        subscription.end();
        assertThat(owner.timers.getFirst().isCancelled()).isTrue();
    }

    @Test
    void heartbeat_whenTimerFires_sendsPositionsAndReschedules() {
        SubscriptionSettings settings =
                new SubscriptionSettings(EventFilter.ALL, 100, false, 1, StalenessGuard.NONE);
        open(settings, partition(0, 7)).start();
        executor.runAll();
        recorder.take();
        owner.pass(1);
        assertThat(recorder.take()).containsExactly("heartbeat 0=7");
        assertThat(owner.timers).hasSize(1);
    }

    @Test
    void heartbeat_whileLeaderIsUnreachable_isSuppressed() {
        open(
                        new SubscriptionSettings(
                                EventFilter.ALL, 100, false, 10, StalenessGuard.NONE),
                        partition(0, 7))
                .start();
        executor.runAll();
        owner.unheard = 0;
        owner.pass(90);
        owner.pass(10);
        assertThat(recorder.take()).isEmpty();
        owner.unheard = LeaderConnectivity.COMPLETE;
        owner.pass(90);
        assertThat(recorder.take()).containsExactly("heartbeat 0=7");
    }

    @Test
    void leaderUnreachableBeyondTimeout_failsAfterRemainingEventsAreSent() {
        append(0, A);
        append(0, A);
        Subscription subscription =
                open(
                        new SubscriptionSettings(
                                EventFilter.ALL, 1, false, 10, StalenessGuard.NONE),
                        partition(0, 0));
        subscription.start();
        executor.runAll();
        owner.unheard = 0;
        owner.pass(10);
        owner.pass(100);
        assertThat(recorder.take()).as("the second waits for the window").containsExactly("0:0/0");
        subscription.acknowledge(0);
        owner.pass(10);
        assertThat(recorder.take()).containsExactly("1:0/1", new Failure.NoLeader(0).toString());
    }

    @Test
    void leaderUnreachable_withoutHeartbeats_keepsWaiting() {
        owner.unheard = 0;
        open(100, partition(0, 0)).start();
        executor.runAll();
        owner.pass(1_000);
        append(0, A);
        executor.runAll();
        assertThat(recorder.take()).containsExactly("caughtup 0=0", "0:0/0", "caughtup 0=1");
    }

    @Test
    void unreachablePartition_isRetriedWhileOtherPartitionsContinue() {
        append(0, A);
        append(0, A);
        append(1, StreamId.of("größe"));
        log.corruptAt(1, new PartitionUnreachableException(0, "of the test"));
        open(100, partition(0, 0), partition(1, 0)).start();
        executor.runAll();
        assertThat(recorder.take()).containsExactly("0:0/0", "1:1/0");
        owner.pass(500);
        assertThat(recorder.take()).isEmpty();
        log.corruptAt(Long.MAX_VALUE, new AssertionError());
        owner.pass(500);
        assertThat(recorder.take()).containsExactly("2:0/1", "caughtup 0=2 1=1");
    }

    @Test
    void readFailure_isRetriedIfSubscriberToleratesFailures() {
        recorder.outlivesFailures = true;
        append(0, A);
        append(0, A);
        append(1, StreamId.of("größe"));
        log.corruptAt(1, new IOException("of the test"));
        Subscription subscription = open(100, partition(0, 0), partition(1, 0));
        subscription.start();
        executor.runAll();
        assertThat(recorder.take()).containsExactly("0:0/0", "1:1/0");
        assertThat(subscription.lastReadError(0)).isEqualTo("of the test");
        log.corruptAt(Long.MAX_VALUE, new AssertionError());
        owner.pass(500);
        assertThat(recorder.take()).containsExactly("2:0/1", "caughtup 0=2 1=1");
        assertThat(subscription.lastReadError(0)).isNull();
    }

    @Test
    void offlinePartition_isAwaitedIfSubscriberToleratesFailures() {
        recorder.outlivesFailures = true;
        append(0, A);
        owner.offlineReason = new Failure.PartitionFailed(0, "of the test");
        open(100, partition(0, 0)).start();
        executor.runAll();
        assertThat(recorder.take()).isEmpty();
        owner.offlineReason = null;
        owner.pass(500);
        assertThat(recorder.take()).containsExactly("0:0/0", "caughtup 0=1");
    }

    @Test
    void failureTolerantSubscriber_failsOnlyWhenNodeLosesMajority() {
        recorder.outlivesFailures = true;
        owner.unheard = 0;
        open(
                        new SubscriptionSettings(
                                EventFilter.ALL, 100, false, 10, StalenessGuard.NONE),
                        partition(0, 0))
                .start();
        executor.runAll();
        owner.pass(200);
        owner.pass(200);
        assertThat(owner.ended).isZero();
        owner.isMajorityReachable = false;
        owner.pass(200);
        owner.pass(200);
        assertThat(recorder.take()).endsWith(new Failure.NoLeader(0).toString());
    }

    private Subscription startInCluster(long window, EventReadCursor... sources) {
        StalenessGuard guard =
                new ClusterStalenessGuard(
                        owner,
                        _ -> {
                            barriers.add(new CompletableFuture<>());
                            return barriers.getLast();
                        });
        Subscription subscription =
                open(new SubscriptionSettings(EventFilter.ALL, window, true, 0, guard), sources);
        subscription.start();
        executor.runAll();
        return subscription;
    }

    private void completeBarrier(@Nullable Failure failure) {
        barriers.getLast().complete(failure);
        executor.runAll();
    }

    @Test
    void pendingBarrier_delaysCaughtUpButNoEvent() {
        startInCluster(100, partition(0, 0));
        append(0, A);
        executor.runAll();
        assertThat(recorder.take()).containsExactly("0:0/0");

        completeBarrier(null);
        assertThat(recorder.take()).containsExactly("caughtup 0=1");

        owner.pass(60_000);
        assertThat(barriers).as("an idle subscription starts no barrier").hasSize(1);
    }

    @Test
    void caughtUp_followsEventsWhoseNotificationIsLate() {
        startInCluster(100, stream(LATEST), partition(partitionOfA, 0));
        log.append(partitionOfA, A);

        completeBarrier(null);

        assertThat(recorder.take()).hasSize(3).last().asString().startsWith("caughtup");
    }

    @Test
    void failedBarrier_isRepeatedLater() {
        startInCluster(100, partition(0, 0));
        completeBarrier(new Failure.NoLeader(0));
        assertThat(barriers).hasSize(1);

        owner.pass(500);
        assertThat(recorder.take()).isEmpty();
        completeBarrier(null);
        assertThat(recorder.take()).containsExactly("caughtup 0=0");
    }

    @Test
    void barrierFromBeforeAClosedWindow_isRepeated() {
        Subscription subscription = startInCluster(1, partition(0, 0));
        append(0, A);
        append(0, A);
        executor.runAll();
        subscription.acknowledge(0);
        completeBarrier(null);
        assertThat(recorder.take()).containsExactly("0:0/0", "1:0/1");

        completeBarrier(null);
        assertThat(recorder.take()).containsExactly("caughtup 0=2");
    }

    @Test
    void barrierFromBeforeAFullSocket_isRepeated() {
        Subscription subscription = startInCluster(100, partition(0, 0));
        recorder.ready = false;
        append(0, A);
        completeBarrier(null);

        recorder.ready = true;
        subscription.resume();
        executor.runAll();
        assertThat(recorder.take()).containsExactly("0:0/0");

        completeBarrier(null);
        assertThat(recorder.take()).containsExactly("caughtup 0=1");
    }

    @Test
    void barrierFromBeforeALongBacklog_isRepeated() {
        startInCluster(100, partition(0, 0));
        append(0, A);
        barriers.getLast().complete(null);

        owner.pass(60_000);
        assertThat(recorder.take()).containsExactly("0:0/0");

        completeBarrier(null);
        assertThat(recorder.take()).containsExactly("caughtup 0=1");
    }

    @Test
    void cutOff_endsTheSubscriptionWithoutItsRemainingEvents() {
        append(0, A);
        append(0, A);
        startInCluster(1, partition(0, 0));
        owner.isIsolated = true;

        owner.pass(100);
        owner.pass(100);

        assertThat(recorder.take()).containsExactly("0:0/0", new Failure.NoMajority().toString());
        assertThat(owner.timers).isEmpty();
    }

    private void change(Subscription subscription, Map<Integer, Long> starts) {
        subscription.execute(
                () -> subscription.changePartitions(new TreeMap<>(starts), GapSettings.NONE));
        executor.runAll();
    }

    @Test
    void changePartitions_keepsCursorsAndWindow() {
        append(0, A);
        append(1, StreamId.of("größe"));
        append(1, StreamId.of("客户"));
        Subscription subscription = open(2, partition(0, 0));
        subscription.start();
        executor.runAll();
        assertThat(recorder.take()).containsExactly("0:0/0", "caughtup 0=1");

        change(subscription, Map.of(1, 0L));
        append(0, A);
        executor.runAll();
        assertThat(recorder.take()).containsExactly("1:1/0");
        assertThat(tails.isWatched(0)).isFalse();

        subscription.acknowledge(0);
        executor.runAll();
        assertThat(recorder.take()).containsExactly("2:1/1", "caughtup 1=2");
    }

    @Test
    void changePartitions_toNone_sendsNothingUntilReassigned() {
        Subscription subscription =
                open(
                        new SubscriptionSettings(
                                EventFilter.ALL, 100, true, 10, StalenessGuard.NONE),
                        partition(0, 0));
        subscription.start();
        change(subscription, Map.of());
        owner.pass(1_000);
        assertThat(recorder.take()).isEmpty();

        change(subscription, Map.of(2, 0L));
        assertThat(recorder.take()).containsExactly("caughtup 2=0");
        owner.pass(10);
        assertThat(recorder.take()).containsExactly("heartbeat 2=0");
    }

    @Test
    void changePartitions_clearsReadProblemOfRemovedPartition() {
        recorder.outlivesFailures = true;
        append(0, A);
        log.corruptAt(0, new IOException("of the test"));
        Subscription subscription = open(100, partition(0, 0));
        subscription.start();
        executor.runAll();

        change(subscription, Map.of(1, 0L));

        assertThat(recorder.take()).containsExactly("caughtup 1=0");
        assertThat(subscription.lastReadError(0)).isNull();
    }

    @Test
    void changePartitions_afterEnd_leavesNoWatcher() {
        Subscription subscription = open(100, partition(0, 0));
        subscription.start();
        subscription.execute(() -> {
            subscription.end();
            subscription.changePartitions(new TreeMap<>(Map.of(1, 0L)), GapSettings.NONE);
        });
        executor.runAll();

        assertThat(tails.isWatched(0)).isFalse();
        assertThat(tails.isWatched(1)).isFalse();
    }

    @Test
    void submittedTask_runsWhileSubscriptionIsActive_evenIfSubscriberIsNotReady() {
        recorder.ready = false;
        Subscription subscription = open(100, partition(0, 0));
        subscription.execute(() -> recorder.taken.add("first"));
        subscription.execute(subscription::end);
        subscription.execute(() -> recorder.taken.add("too late"));
        executor.runAll();
        assertThat(recorder.take()).isEmpty();

        subscription.start();
        executor.runAll();
        assertThat(recorder.take()).containsExactly("first");
    }

    @Test
    void positions_sameStreamUnderTwoKeys_reportTheLowerPosition() throws Exception {
        PartitionKey other = PartitionKey.of(UUID.randomUUID());
        StreamReadCursor ahead = stream(new Start.At(9));
        StreamReadCursor behind =
                StreamReadCursor.of(
                        new StreamStart(A, other, new Start.At(4)),
                        /* customSearch= */ null,
                        partitioning,
                        log);
        SubscriptionPositionsView positions = new SubscriptionPositionsView(List.of(ahead, behind));
        assertThat(positions.size()).isEqualTo(1);
        assertThat(RecordingSubscriber.text(positions)).isEqualTo(" a=4");
    }

    @Test
    void partitionPositions_areReportedInSubscriptionOrder() {
        SubscriptionPositionsView positions =
                new SubscriptionPositionsView(List.of(partition(2, 5), partition(0, 3)));
        assertThat(positions.size()).isEqualTo(2);
        assertThat(RecordingSubscriber.text(positions)).isEqualTo(" 2=5 0=3");
    }

    @Test
    void eventAmongTenThousandStreams_wakesOnlyItsSubscription() {
        List<Subscription> all = new ArrayList<>();
        for (int i = 0; i < 10_000; i++) {
            StreamId id = StreamId.of("s" + i);
            StreamStart latest = new StreamStart(id, A.defaultPartitionKey(), LATEST);
            Subscription one =
                    open(
                            100,
                            StreamReadCursor.of(
                                    latest, /* customSearch= */ null, partitioning, log));
            all.add(one);
            one.start();
        }
        executor.runAll();
        assertThat(recorder.take()).hasSize(all.size());
        int before = executor.executed();
        append(partitionOfA, StreamId.of("s77"));
        executor.runAll();
        assertThat(recorder.take()).containsExactly("0:" + partitionOfA + "/0", "caughtup s77=1");
        assertThat(executor.executed() - before).as("the tail and one subscription").isEqualTo(2);
    }
}
