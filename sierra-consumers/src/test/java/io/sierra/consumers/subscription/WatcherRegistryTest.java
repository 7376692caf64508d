package io.sierra.consumers.subscription;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.sierra.cluster.commit.WatchListener;
import io.sierra.cluster.remote.NodeReader;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.ScaledTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

@IntegrationTest
@ScaledTest
final class WatcherRegistryTest {
    private static final int PARTITION = 0;
    private static final StreamId A = StreamId.of("a");
    private static final StreamId B = StreamId.of("b");

    private final FakeLog log = new FakeLog(2);
    private final SteppingExecutor executor = new SteppingExecutor();
    private final AtomicReference<@Nullable Failure> offlineReason = new AtomicReference<>();
    private final WatcherRegistry tails =
            new WatcherRegistry(
                    new Partitioning(2, 1),
                    NodeReader.standalone(log),
                    _ -> offlineReason.get(),
                    _ -> false,
                    WatchListener.NONE,
                    executor,
                    executor);

    private static final class CountingWatcher implements EventWatcher {
        final AtomicInteger arrivals = new AtomicInteger();
        final AtomicInteger failures = new AtomicInteger();

        @Override
        public void onEventsAvailable() {
            arrivals.incrementAndGet();
        }

        @Override
        public void onFailure(Failure failure) {
            failures.incrementAndGet();
        }
    }

    private static StreamLookupKey name(StreamId streamId) {
        return StreamLookupKey.of(streamId.utf8());
    }

    private void append(int partitionId, StreamId streamId) {
        log.append(partitionId, streamId);
        tails.onBatch(0);
    }

    /** Suppresses the log output of the errors that the tests provoke. */
    @BeforeAll
    static void silence() {
        ((Logger) LoggerFactory.getLogger(PartitionEventNotifier.class)).setLevel(Level.OFF);
    }

    @Test
    void onBatch_withoutWatchers_schedulesNoWork() {
        append(PARTITION, A);
        assertThat(executor.waiting()).isZero();
    }

    @Test
    void onBatch_afterLastWatcherIsRemoved_schedulesNoWork() {
        CountingWatcher partition = new CountingWatcher();
        CountingWatcher stream = new CountingWatcher();
        tails.add(PARTITION, partition);
        tails.add(PARTITION, name(A), stream);
        tails.remove(PARTITION, partition);
        tails.remove(PARTITION, name(A), stream);
        append(PARTITION, A);
        assertThat(executor.waiting()).isZero();
    }

    @Test
    void onBatch_notifiesOnlyWatchersOfPartitionWithNewEvents() {
        CountingWatcher waiting = new CountingWatcher();
        CountingWatcher other = new CountingWatcher();
        tails.add(PARTITION, waiting);
        tails.add(1, other);
        executor.runAll();
        append(PARTITION, A);
        executor.runAll();
        assertThat(waiting.arrivals).hasValue(1);
        assertThat(other.arrivals).hasValue(0);
    }

    @Test
    void onBatch_withManyWatchedStreams_notifiesOnlyTheMatchingWatcher() {
        List<CountingWatcher> others = new ArrayList<>();
        for (int i = 0; i < 10_000; i++) {
            CountingWatcher other = new CountingWatcher();
            others.add(other);
            tails.add(PARTITION, name(StreamId.of("other-" + i)), other);
        }
        CountingWatcher waiting = new CountingWatcher();
        tails.add(PARTITION, name(A), waiting);
        append(PARTITION, A);
        executor.runAll();
        assertThat(waiting.arrivals).hasValue(1);
        assertThat(others).allSatisfy(other -> assertThat(other.arrivals).hasValue(0));
        assertThat(executor.executed()).isEqualTo(1);
    }

    @Test
    void onBatch_withManyEvents_examinesAllOfThemInSlices() {
        CountingWatcher first = new CountingWatcher();
        CountingWatcher last = new CountingWatcher();
        tails.add(PARTITION, name(A), first);
        tails.add(PARTITION, name(B), last);
        for (int i = 0; i < 10_000; i++) {
            log.append(PARTITION, A);
        }
        append(PARTITION, B);
        executor.runAll();
        assertThat(first.arrivals).hasValue(10_000);
        assertThat(last.arrivals).hasValue(1);
        assertThat(executor.executed()).as("in slices").isBetween(20, 22);
    }

    @Test
    void newStreamWatcher_isNotNotifiedOfEarlierEvents() {
        CountingWatcher before = new CountingWatcher();
        tails.add(PARTITION, name(A), before);
        tails.remove(PARTITION, name(A), before);
        append(PARTITION, B);
        CountingWatcher waiting = new CountingWatcher();
        tails.add(PARTITION, name(B), waiting);
        tails.onBatch(0);
        executor.runAll();
        assertThat(waiting.arrivals).hasValue(0);
        append(PARTITION, B);
        executor.runAll();
        assertThat(waiting.arrivals).hasValue(1);
    }

    @Test
    void offlinePartition_failsAllWatchers() {
        CountingWatcher partition = new CountingWatcher();
        CountingWatcher stream = new CountingWatcher();
        tails.add(PARTITION, partition);
        tails.add(PARTITION, name(A), stream);
        offlineReason.set(new Failure.PartitionFailed(PARTITION, "of the test"));
        tails.onBatch(0);
        executor.runAll();
        assertThat(partition.failures).hasValue(1);
        assertThat(stream.failures).hasValue(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void readFailure_wakesAllWatchers_andLaterEventsAreStillExamined(boolean error) {
        CountingWatcher waiting = new CountingWatcher();
        CountingWatcher other = new CountingWatcher();
        tails.add(PARTITION, name(A), waiting);
        tails.add(PARTITION, name(B), other);
        log.corruptAt(
                0, error ? new AssertionError("of the test") : new IOException("of the test"));
        append(PARTITION, A);
        executor.runAll();
        assertThat(waiting.arrivals).hasValue(1);
        assertThat(other.arrivals).hasValue(1);

        log.corruptAt(Long.MAX_VALUE, new IOException("never"));
        append(PARTITION, B);
        executor.runAll();
        assertThat(waiting.arrivals).hasValue(1);
        assertThat(other.arrivals).hasValue(2);
    }

    static LongStream seeds() {
        return RandomTestSeeds.from(1, 2, 8);
    }

    /** Races appends against watcher registration: every event must be either read or notified. */
    @ParameterizedTest(name = "-Dsierra.seed={0}")
    @MethodSource("seeds")
    @ScaledTest
    void watcherAddedConcurrentlyWithAppends_missesNoEvents(long seed) throws Exception {
        SplittableRandom random = new SplittableRandom(seed);
        SplittableRandom ofAppender = random.split();
        try (ExecutorService threads = Executors.newFixedThreadPool(1)) {
            WatcherRegistry live =
                    new WatcherRegistry(
                            new Partitioning(2, 1),
                            NodeReader.standalone(log),
                            _ -> null,
                            _ -> false,
                            WatchListener.NONE,
                            threads,
                            threads);
            Thread appender =
                    Thread.ofPlatform()
                            .start(() -> {
                                for (int i = 0; i < 3_000; i++) {
                                    log.append(PARTITION, ofAppender.nextInt(3) > 0 ? A : B);
                                    live.onBatch(0);
                                    pause(ofAppender);
                                }
                            });
            int rounds = 0;
            while (appender.isAlive()) {
                followForAWhile(live, random);
                rounds++;
            }
            appender.join();
            assertThat(rounds).isPositive();
        }
    }

    private void followForAWhile(WatcherRegistry live, SplittableRandom random) {
        StreamId stream = random.nextBoolean() ? A : B;
        boolean wholePartition = random.nextInt(4) == 0;
        CountingWatcher watcher = new CountingWatcher();
        if (wholePartition) {
            live.add(PARTITION, watcher);
        } else {
            live.add(PARTITION, name(stream), watcher);
        }
        long seen = end(stream, wholePartition);
        for (int i = random.nextInt(4); i > 0; i--) {
            pause(random);
            int before = watcher.arrivals.get();
            long now = end(stream, wholePartition);
            // Any event appended since the first read must lead to a notification.
            long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(10);
            while (now > seen && before == 0 && watcher.arrivals.get() == 0) {
                assertThat(System.nanoTime())
                        .as("told of %s beyond %d, up to %d", stream, seen, now)
                        .isLessThan(deadline);
                Thread.onSpinWait();
            }
        }
        if (wholePartition) {
            live.remove(PARTITION, watcher);
        } else {
            live.remove(PARTITION, name(stream), watcher);
        }
    }

    /** Returns the number of events currently visible in the stream or partition. */
    private long end(StreamId stream, boolean wholePartition) {
        long watermark = log.watermark(PARTITION);
        return wholePartition
                ? watermark
                : log.streamVersion(stream, stream.defaultPartitionKey(), watermark) + 1;
    }

    private static void pause(SplittableRandom random) {
        for (int s = random.nextInt(2_000); s > 0; s--) {
            Thread.onSpinWait();
        }
    }
}
