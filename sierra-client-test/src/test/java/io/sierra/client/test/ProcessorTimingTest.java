package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.Appended;
import io.sierra.client.MissedEvents;
import io.sierra.client.Processor;
import io.sierra.client.Recorded;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.TypedEvents;
import io.sierra.client.internal.projection.LeasePartitionAssignor;
import io.sierra.client.internal.projection.PartitionAssignor;
import io.sierra.client.internal.sql.PollingQueryBatcher;
import io.sierra.client.internal.sql.SqlDatabase;
import io.sierra.client.test.runtime.Scheduler;
import io.sierra.client.test.runtime.SimulatedClock;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.sql.SQLException;
import java.sql.SQLTransientException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests processors with slow replies, and with changes that arrive at a particular moment. */
@ExtendWith(SimulatedClock.class)
@IntegrationTest
class ProcessorTimingTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final OrderFixture.Event PAID = new OrderFixture.Paid("cash");
    private static final OrderFixture.Event PLACED =
            new OrderFixture.Placed("c", BigDecimal.TEN, "EUR");

    private final DataSource database = TestDatabases.openH2();
    private final SierraClient client = TestStore.open(/* nodes= */ null);
    private final TypedEvents<OrderFixture.Event> orders = client.store(OrderFixture.TYPES);
    private final Processor<OrderFixture.Event> processor =
            orders.processor("orders", 1).retry(0, Duration.ZERO);
    private final List<Long> handled = new ArrayList<>();
    private long failingVersion = -1;

    @TempDir private Path folder;

    ProcessorTimingTest() throws SQLException {}

    @AfterEach
    void close() {
        client.close();
    }

    private Appended append(OrderFixture.Event... events) {
        return orders.append("order-1", ExpectedVersion.any(), List.of(events));
    }

    private void handle(Recorded<OrderFixture.Event> event) {
        if (event.version() == failingVersion) {
            throw new IllegalStateException("a bug");
        }
        handled.add(event.version());
    }

    private Subscription start(Processor<OrderFixture.Event> builder, String kind) {
        return switch (kind) {
            case "file" -> builder.forEach(folder, this::handle);
            case "stream" -> builder.forEach(this::handle);
            case "table" -> builder.forEach(database, this::handle);
            case "time order" -> project(builder.inTimeOrder());
            default -> project(builder.byPartition());
        };
    }

    private Subscription project(Processor<OrderFixture.Event> builder) {
        return builder.tables(TestDatabases.emptyTable(database))
                .intoSql(database, (_, batch) -> batch.forEach(this::handle));
    }

    private static void awaitPast(Subscription running, Appended last) {
        assertThat(running.awaitPast(last, TIMEOUT)).as("%s", running.state()).isTrue();
    }

    private static void stop(Subscription running) {
        running.close();
        running.join();
    }

    @ParameterizedTest
    @CsvSource({"projection, 2000", "time order, 2000", "stream, 2000", "projection, 4000"})
    @SystemTest
    void slowReplies_doNotCauseReconnectLoop(String kind, int latencyMillis) {
        Appended last = append(PAID, PAID);
        Scheduler.process().latencyMillis = latencyMillis / 2; // in each direction
        Subscription running = start(processor, kind);
        awaitPast(running, last);
        Scheduler.sleep(TIMEOUT.toMillis());
        assertThat(running.hasCaughtUp()).isTrue();
        assertThat(handled).containsExactly(0L, 1L);
    }

    @Test
    void slowReplies_doNotHideExpiredEvents() {
        Appended last = append(PAID, PAID, PAID);
        var _ = client.trim("order-1", 1);
        Scheduler.process().latencyMillis = 600;
        Subscription running = start(processor.allowExpired(), "projection");
        awaitPast(running, last);
        assertThat(running.state().reason()).isEqualTo("skipped expired events: at least 1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"file", "stream", "table"})
    void widenedSelection_keepsUnstoredProgress_upToFirstAddedEvent(String kind) {
        Subscription old = start(processor.only(OrderFixture.Paid.class), kind);
        Appended last = append(PAID, PAID, PLACED, PAID);
        awaitPast(old, last);
        if (kind.equals("stream")) {
            Scheduler.sleep(2_000); // the checkpoint moves into the store's buffer
        }
        start(processor.share(999, 1000), kind); // a share with no partitions
        stop(old);
        awaitPast(start(processor, kind), last);
        assertThat(handled).containsExactly(0L, 1L, 3L, 2L, 3L);
    }

    @Test
    void trimOfReceivedEvents_doesNotStopProcessor_whenAnotherInstanceStoresLowerCheckpoint() {
        Appended last = append(PAID, PAID, PAID);
        String advance =
                "UPDATE sierra_positions SET next_sequence = 1 WHERE partition_id = "
                        + last.partition();
        Subscription running =
                processor.forEach(
                        database,
                        event -> {
                            if (event.version() == 0) {
                                Scheduler.sleep(1_000); // all events arrive
                                var _ = client.trim("order-1", 0);
                                TestDatabases.run(database, advance);
                            } else if (event.version() == 2) {
                                Scheduler.sleep(10_000); // outlasts a handover
                            }
                            handle(event);
                        });
        awaitPast(running, last);
        assertThat(handled).containsExactly(0L, 1L, 2L);
    }

    @Test
    void handover_storesEventWhoseHandlerReturnsWhileCheckpointsAreStored() {
        Appended last = append(PAID, PAID);
        Scheduler.process().latencyMillis = 50;
        int returnedBeforeHandoverEnded = 0;
        for (int version = 1; version <= 20; version++) {
            long handlerMillis = 1_000 + 100L * version;
            Processor<OrderFixture.Event> wider = orders.processor("orders", version);
            handled.clear();
            Subscription old =
                    wider.only(OrderFixture.Paid.class)
                            .forEach(event -> {
                                handle(event);
                                Scheduler.sleep(event.version() * handlerMillis);
                            });
            ProcessorTest.await(() -> handled.size() == 2);
            Subscription withoutPartitions = start(wider.share(999, 1000), "stream");
            long reached = 0;
            for (int poll = 0; poll < 500 && handled.size() == 2; poll++) { // until a redelivery
                long position = old.positions().next().getOrDefault(last.partition(), 0L);
                reached = Math.max(reached, position);
                Scheduler.sleep(10);
            }
            stop(old);
            stop(withoutPartitions);
            Subscription next = start(wider, "stream");
            awaitPast(next, last);
            stop(next);
            if (reached > last.lastSequence()) {
                returnedBeforeHandoverEnded++;
                assertThat(handled).as("handler of %d ms", handlerMillis).containsExactly(0L, 1L);
            }
        }
        assertThat(returnedBeforeHandoverEnded).isBetween(1, 19);
    }

    @ParameterizedTest
    @ValueSource(strings = {"projection", "table"})
    void rewind_isReplayed_withoutNewEvents(String kind) throws SQLException {
        awaitPast(start(processor, kind), append(PAID, PAID));
        Scheduler.sleep(2_000);
        TestDatabases.run(database, "UPDATE sierra_positions SET next_sequence = 0");
        Scheduler.sleep(3_000);
        assertThat(handled).containsExactly(0L, 1L, 0L, 1L);
    }

    @ParameterizedTest
    @ValueSource(strings = {"projection", "table"})
    void parkedEvent_retriedAfterRewind_isAppliedOnceInOrder(String kind) throws SQLException {
        failingVersion = 1;
        Subscription first = start(processor, kind);
        assertThat(first.awaitPast(append(PAID, PAID), TIMEOUT)).isFalse();
        stop(first);
        failingVersion = -1;
        handled.clear();
        TestDatabases.run(database, "UPDATE sierra_positions SET next_sequence = 0");
        processor.parked(database).retry("order-1");
        Scheduler.process().latencyMillis = 50;
        awaitPast(start(processor, kind), append(PAID));
        assertThat(handled).containsExactly(0L, 1L, 2L);
    }

    @Test
    void skippedMissedEvents_areLogged_evenIfTheCommitSeemsToFail() {
        Appended last = append(PLACED, PAID);
        List<String> logged = new ArrayList<>();
        Scheduler.process().log = (_, message) -> logged.add(message);
        for (int version = 1; version <= 12; version++) {
            Processor<OrderFixture.Event> wider = orders.processor("orders", version);
            Subscription old = start(wider.only(OrderFixture.Paid.class), "file");
            awaitPast(old, last);
            stop(old);
            logged.clear();
            Scheduler.process().storageFailureRate = 0.5;
            Subscription next = start(wider.missedEvents(MissedEvents.SKIP), "file");
            awaitPast(next, last);
            Scheduler.process().storageFailureRate = 0;
            stop(next);
            assertThat(logged).anyMatch(message -> message.endsWith("ignoring these events"));
        }
    }

    @Test
    void eventThatIsParkedAndRewoundDuringItsTransaction_staysParked() throws SQLException {
        Appended last = append(PAID);
        Subscription slow =
                processor
                        .tables(TestDatabases.emptyTable(database))
                        .parallel(2)
                        .intoSql(database, (_, _) -> Scheduler.sleep(5_000));
        Scheduler.sleep(1_000);
        failingVersion = 0;
        Subscription failing = start(processor.parallel(2), "projection");
        assertThat(failing.awaitPast(last, TIMEOUT)).isFalse();
        stop(failing);
        TestDatabases.run(database, "UPDATE sierra_positions SET next_sequence = 0");
        assertThat(slow.awaitPast(last, TIMEOUT)).isFalse();
        assertThat(processor.parked(database).list()).hasSize(1);
    }

    @Test
    void leaseThatExpiresBeforeItsFirstRenewal_isAcquiredAgain() throws Exception {
        PartitionAssignor leases =
                new LeasePartitionAssignor(
                        new SqlDatabase(database, TIMEOUT, SqlDatabase.Table.SIERRA_LEASES),
                        new PollingQueryBatcher(),
                        "orders-1",
                        () -> 2,
                        /* isUndivided= */ false);
        assertThat(leases.renew(/* isSuperseded= */ false)).containsExactly(0, 1);
        Scheduler.sleep(6_000);
        TestDatabases.run(database, "DELETE FROM sierra_leases");
        assertThat(leases.renew(/* isSuperseded= */ false)).containsExactly(0, 1);
    }

    @Test
    void failedRetry_isNoReasonToWait_althoughLaterEventIsMarked() throws SQLException {
        Throwable[] cause = {new ArithmeticException()};
        Subscription running =
                processor.forEach(
                        database,
                        _ -> {
                            throw new IllegalStateException(cause[0]);
                        });
        assertThat(running.awaitPast(append(PAID, PAID), TIMEOUT)).isFalse();
        cause[0] = new SQLTransientException();
        TestDatabases.run(database, "UPDATE sierra_parked SET reason = NULL");
        ProcessorTest.await(() -> running.state().reason().startsWith("parked stream order-1"));
        cause[0] = new ArithmeticException();
        Scheduler.sleep(3_000);
        assertThat(running.state().status()).isEqualTo(Subscription.Status.RUNNING);
    }

    @Test
    void streamThatAnotherInstanceParksAfterRewind_blocksLaterEvents() throws SQLException {
        Subscription running = start(processor, "projection");
        Appended first = append(PAID);
        awaitPast(running, first);
        TestDatabases.run(
                database,
                "INSERT INTO sierra_parked VALUES ('orders-1', %d, 0, '%s', 'order-1', 'a bug')"
                        .formatted(first.partition(), first.ids().getFirst()));
        assertThat(running.awaitPast(append(PAID), TIMEOUT)).isFalse();
        assertThat(processor.parked(database).list()).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"stream", "table", "projection"})
    void instanceWithoutPartitions_hasNotCaughtUp_whileTrimmedEventsAreUnhandled(String kind) {
        Subscription other = start(processor.share(999, 1000), kind);
        Scheduler.sleep(2_000);
        stop(other);
        append(PAID, PAID);
        var _ = client.trim("order-1", 0);

        other = start(processor.share(999, 1000), kind);
        Scheduler.sleep(5_000);
        assertThat(other.hasCaughtUp()).isFalse();

        start(processor, kind);
        Scheduler.sleep(15_000);
        assertThat(handled).containsExactly(0L, 1L);
        assertThat(other.hasCaughtUp()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"file", "stream", "table"})
    void widenedSelection_receivesAnAddedEvent_thatIsTrimmedBeforeTheHandover(String kind) {
        Subscription old = start(processor.only(OrderFixture.Paid.class), kind);
        Appended last = append(PAID, PAID, PLACED, PAID);
        awaitPast(old, last);
        if (kind.equals("stream")) {
            Scheduler.sleep(2_000); // the checkpoint moves into the store's buffer
        }
        start(processor.share(999, 1000), kind);
        var _ = client.trim("order-1", 0);
        stop(old);

        awaitPast(start(processor, kind), last);
        assertThat(handled).contains(2L);
    }

    @Test
    void checkpointInStream_passesParkedEvents_soThatOtherInstancesCatchUp() {
        failingVersion = 0;
        assertThat(start(processor, "stream").awaitPast(append(PAID, PAID), TIMEOUT)).isFalse();
        Subscription other = start(processor.share(999, 1000), "stream");
        Scheduler.sleep(15_000);
        assertThat(other.hasCaughtUp()).isTrue();
    }
}
