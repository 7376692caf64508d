package io.sierra.storage.agent;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.concurrent.TimeSlice;
import io.sierra.storage.deadline.DeadlineClock;
import io.sierra.storage.deadline.DeadlineOptions;
import io.sierra.storage.deadline.DeadlineService;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.RestoreOrigin;
import io.sierra.storage.meta.RestoreState;
import io.sierra.storage.testing.TestOptions;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests deadlines with an agent that runs on the test's thread, one round at a time. */
final class BucketAgentDeadlineTest {
    private static final byte[] NONE = {};

    private final MemoryDevice device = new MemoryDevice();
    private final List<AppendResult> answers = new ArrayList<>();
    private final AppendSink sink =
            new AppendSink() {
                @Override
                public void onCompleted(AppendRequest request, AppendResult result) {
                    answers.add(result);
                }

                @Override
                public void flush() {}
            };
    private long millis = 1_750_000_000_000L;
    private long nanos = System.nanoTime();
    private RestoreState state = RestoreState.INITIAL;
    private EventStore store;
    private DeadlineService deadlines;
    private BucketAgent agent;

    @BeforeEach
    void open() throws IOException {
        InstantSource clock = () -> Instant.ofEpochMilli(millis);
        store = EventStore.open(device, TestOptions.smallSegments(1, 1));
        deadlines =
                new DeadlineService(
                        List.of(store.engine().buckets().getFirst().deadlineScheduler()),
                        store.partitioning(),
                        store.engine().reader(),
                        device,
                        () -> state,
                        DeadlineOptions.DEFAULT.withClock(clock),
                        DeadlineClock.Peers.NONE,
                        store.engine().readCacheBudget());
        agent =
                new BucketAgent(
                        store.partitioning(),
                        store.engine().buckets(),
                        new BucketAgent.Options(SyncPolicy.ALWAYS, 0, /* isEmbedded= */ false),
                        clock,
                        _ -> {},
                        e -> {
                            throw new AssertionError(e);
                        });
        nanos = System.nanoTime();
        round();
    }

    @AfterEach
    void close() throws IOException {
        deadlines.close();
        store.close();
    }

    @Test
    void backlog_firesInSmallRounds_butBeforeAnyAppendToTheStream() throws IOException {
        for (int i = 0; i < 200; i++) {
            place("order-" + i, 0);
        }
        millis += 60_000;
        round();
        assertThat(deadlines.status().fired()).isBetween(1L, 32L);

        for (int i = 0; i < 200; i++) {
            offer(NewEvent.of("order-" + i, "Paid", ""));
        }
        round();
        for (int i = 0; i < 200; i++) {
            assertThat(names("order-" + i)).containsExactly("Placed", "Expired", "Paid");
        }
        round();
        assertThat(deadlines.status().pending()).isZero();
    }

    @Test
    void slowDeadlines_fireOnePerRound() {
        for (int i = 0; i < 5; i++) {
            place("order-" + i, 0);
        }
        millis += 60_000;
        TimeSlice forOne = new TimeSlice(() -> nanos += TimeSlice.LENGTH_NANOS);

        for (int fired = 1; fired <= 5; fired++) {
            nanos += 1_000_000_000;
            var _ = agent.doWork(nanos, forOne);
            assertThat(deadlines.status().fired()).isEqualTo(fired);
        }
    }

    @Test
    void fullDisk_delaysTheEvent_andRejectsAppendsThatWouldOvertakeIt() throws IOException {
        place("order", 50_000);
        place("other", 50_000);
        device.setUsableBytes(0);
        while (append(NewEvent.of("filler", "Filled", new byte[10_000]))
                instanceof AppendResult.Appended) {
            assertThat(answers).hasSizeLessThan(1_000);
        }
        millis += 60_000;
        round();

        assertThat(append(NewEvent.of("order", "Paid", "")))
                .isInstanceOfSatisfying(
                        AppendResult.Refused.class,
                        rejected ->
                                assertThat(rejected.failure())
                                        .isInstanceOf(Failure.DiskFull.class));
        assertThat(names("order")).containsExactly("Placed");
        assertThat(deadlines.status().pending()).isEqualTo(2);

        device.setUsableBytes(1L << 30);
        round();
        round();
        assertThat(names("order")).containsExactly("Placed", "Expired");
        assertThat(names("other")).containsExactly("Placed", "Expired");
    }

    @Test
    void heldDeadline_isCanceledByAnAppend_whileNewOnesFire() throws IOException {
        place("paid", 0);
        place("unpaid", 0);
        restore();
        place("new", 0);
        millis += 60_000;
        roundsUntil(() -> deadlines.status().fired() == 1);

        append(NewEvent.of("paid", "Paid", ""));
        assertThat(names("new")).containsExactly("Placed", "Expired");
        assertThat(names("unpaid")).containsExactly("Placed");
        assertThat(deadlines.status().overdueMillis()).isZero();

        state = state.withOldDeadlinesEnabled();
        roundsUntil(() -> deadlines.status().fired() == 2);

        assertThat(names("paid")).containsExactly("Placed", "Paid");
        assertThat(names("unpaid")).containsExactly("Placed", "Expired");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void releasedDeadline_firesOnce_despiteSavedTables(boolean hasRound) throws IOException {
        place("old", 0);
        restore();
        place("new", 0);
        roundsUntil(() -> deadlines.status().pending() == 1);
        restart();
        roundsUntil(() -> deadlines.status().pending() == 1);
        append(NewEvent.of("other", "Placed", ""));

        state = state.withOldDeadlinesEnabled();
        if (hasRound) {
            round();
        }
        restart();
        millis += 60_000;
        roundsUntil(() -> deadlines.status().fired() == 2);
        restart();
        append(NewEvent.of("old", "Paid", ""));

        assertThat(names("old")).containsExactly("Placed", "Expired", "Paid");
        assertThat(names("new")).containsExactly("Placed", "Expired");
    }

    /** A cluster node learns of the hold from a handshake, which may follow the first entries. */
    @Test
    void holdBetweenTwoRounds_leavesTheSavedTableComplete() throws IOException {
        state = heldBefore(millis + 1);
        Deadline deadline =
                new Deadline(/* isRelative= */ true, 60_000, "Expired".getBytes(UTF_8), NONE, NONE);
        offer(NewEvent.of("old", "Placed", ""), deadline.toRecord(StreamId.of("old"), null));
        var _ = agent.doWork(nanos);
        state = state.withOldDeadlinesEnabled();
        restart();
        millis += 60_000;

        roundsUntil(() -> deadlines.status().fired() == 1);
    }

    @Test
    void sealedStore_firesNoDeadline_untilItIsUnsealed() throws IOException {
        place("order", 0);
        state = state.withReplacementTime(millis);
        millis += 60_000;
        round();
        round();
        assertThat(names("order")).containsExactly("Placed");

        state = state.withSealRemoved();
        round();

        assertThat(names("order")).containsExactly("Placed", "Expired");
    }

    /** Restarts as a store that was restored after its deadlines had become due. */
    private void restore() throws IOException {
        millis += 120_000;
        state = heldBefore(millis);
        restart();
    }

    private static RestoreState heldBefore(long restoredAtMillis) {
        return RestoreState.of(
                new RestoreOrigin(
                        restoredAtMillis,
                        /* recoveryPointMillis= */ 0,
                        /* chain= */ null,
                        /* inheritedHoldMillis= */ 0),
                /* holdsDeadlines= */ true);
    }

    private void restart() throws IOException {
        close();
        open();
    }

    /** Runs rounds while the tables load in the background. */
    private void roundsUntil(BooleanSupplier condition) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
        do {
            assertThat(System.nanoTime() - deadline).as("timeout").isNegative();
            round();
        } while (!condition.getAsBoolean());
    }

    private void place(String stream, int payloadBytes) {
        Deadline deadline =
                new Deadline(
                        /* isRelative= */ true,
                        60_000,
                        "Expired".getBytes(UTF_8),
                        NONE,
                        new byte[payloadBytes]);
        assertThat(
                        append(
                                NewEvent.of(stream, "Placed", ""),
                                deadline.toRecord(StreamId.of(stream), null)))
                .isInstanceOf(AppendResult.Appended.class);
    }

    private AppendResult append(NewEvent... events) {
        offer(events);
        round();
        return answers.getLast();
    }

    private void offer(NewEvent... events) {
        assertThat(
                        agent.offer(
                                new AppendRequest(
                                        events[0].streamId().defaultPartitionKey(),
                                        List.of(events),
                                        List.of(),
                                        sink) {}))
                .isNull();
    }

    private void round() {
        nanos += 1_000_000_000;
        var _ = agent.doWork(nanos);
    }

    private List<String> names(String stream) throws IOException {
        List<String> names = new ArrayList<>();
        store.scanStream(
                StreamId.of(stream),
                0,
                Long.MAX_VALUE,
                10,
                event -> names.add(new String(event.storedName(), UTF_8)));
        return names;
    }
}
