package io.sierra.client.test;

import static io.sierra.client.test.ProcessorTest.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.client.Appended;
import io.sierra.client.EventName;
import io.sierra.client.EventTypes;
import io.sierra.client.Following;
import io.sierra.client.JacksonCodec;
import io.sierra.client.MissedEvents;
import io.sierra.client.MissedEventsException;
import io.sierra.client.Processor;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.Subscription.Status;
import io.sierra.client.TypedEvents;
import io.sierra.client.test.runtime.SimulatedClock;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.ScaledTest;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests application releases that select different events, with each kind of checkpoint store. */
@ParameterizedClass(name = "{0}")
@MethodSource("kinds")
@ScaledTest
@IntegrationTest
@ExtendWith(SimulatedClock.class)
class EventSelectionTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    sealed interface OldEvent {
        @EventName("OrderPlaced")
        record Placed() implements OldEvent {}
    }

    sealed interface NewEvent {
        @EventName("OrderPlaced")
        record Placed() implements NewEvent {}

        @EventName("Größe geändert")
        record Changed() implements NewEvent {}
    }

    private final String kind;
    private final @Nullable DataSource database;
    private final SierraClient client = TestStore.open(/* nodes= */ null);
    private final TypedEvents<NewEvent> events = program(NewEvent.class);
    private final Processor<OldEvent> oldRelease = program(OldEvent.class).processor("客户", 1);
    private final Processor<NewEvent> newRelease = events.processor("客户", 1);
    private final List<Subscription> started = new ArrayList<>();

    /** The handled events as {@code stream@version}, if there is no database. */
    private final List<String> handled = new CopyOnWriteArrayList<>();

    @TempDir private Path folder;

    static Stream<String> kinds() {
        return Stream.concat(
                TestDatabases.kinds(),
                TestScale.isFull() ? Stream.empty() : Stream.of("folder", "stream"));
    }

    EventSelectionTest(String kind) throws IOException, SQLException {
        this.kind = kind;
        database = kind.equals("folder") || kind.equals("stream") ? null : TestDatabases.open(kind);
        if (database != null) {
            TestDatabases.run(database, "CREATE TABLE handled (place NCHAR VARYING(64))");
        }
    }

    @AfterEach
    void close() {
        started.forEach(Subscription::close);
        await(() -> started.stream().allMatch(one -> one.state().status() == Status.ENDED));
        client.close();
    }

    private <E> TypedEvents<E> program(Class<E> classes) {
        return client.store(EventTypes.of(classes, new JacksonCodec(new ObjectMapper())));
    }

    private DataSource database() {
        assumeTrue(database != null, "not applicable to " + kind);
        return Objects.requireNonNull(database);
    }

    private <E> Subscription start(Processor<E> processor) {
        return start(processor, () -> {});
    }

    private interface Hook {
        void run() throws Exception;
    }

    private <E> Subscription start(Processor<E> processor, Hook onEvent) {
        Processor.EventHandler<E> noting =
                event -> {
                    onEvent.run();
                    handled.add(event.stream() + "@" + event.version());
                };
        Processor.SqlHandler<E> inserting =
                (transaction, batch) -> {
                    onEvent.run();
                    try (var insert =
                            transaction.prepareStatement("INSERT INTO handled VALUES (?)")) {
                        for (var event : batch) {
                            insert.setString(1, event.stream() + "@" + event.version());
                            insert.executeUpdate();
                        }
                    }
                };
        started.add(
                switch (kind) {
                    case "folder" -> processor.forEach(folder, noting);
                    case "stream" -> processor.forEach(noting);
                    default ->
                            processor
                                    .tables("handled")
                                    .byPartition()
                                    .intoSql(database(), inserting);
                });
        return started.getLast();
    }

    /** Returns the handled events, without the redeliveries that occur if there is no database. */
    private List<String> handled() throws SQLException {
        if (database == null) {
            return handled.stream().distinct().toList();
        }
        try (Connection connection = database.getConnection();
                PreparedStatement query = connection.prepareStatement("SELECT place FROM handled");
                ResultSet rows = query.executeQuery()) {
            List<String> places = new ArrayList<>();
            while (rows.next()) {
                places.add(rows.getString(1));
            }
            return places;
        }
    }

    private Appended append(String stream, NewEvent... some) {
        return events.append(stream, ExpectedVersion.any(), List.of(some));
    }

    private static void awaitPast(Subscription processor, Appended last) {
        assertThat(processor.awaitPast(last, TIMEOUT)).as("%s", processor.state()).isTrue();
    }

    private static void stop(Subscription processor) {
        processor.close();
        processor.join();
    }

    private void runUntil(Processor<?> processor, Appended last) {
        Subscription running = start(processor);
        awaitPast(running, last);
        stop(running);
    }

    @Test
    void missedEvent_failsProcessor_unlessPolicyIsHandle() throws SQLException {
        Appended last =
                append("a", new NewEvent.Placed(), new NewEvent.Changed(), new NewEvent.Changed());
        runUntil(oldRelease, last);

        Subscription refused = start(newRelease);
        assertThatThrownBy(refused::join)
                .isInstanceOf(MissedEventsException.class)
                .hasMessageContaining("starting with event 1 of stream a (Größe geändert)")
                .hasMessageContaining("missedEvents(HANDLE)");
        assertThat(refused.awaitPast(last, Duration.ZERO)).isFalse();
        runUntil(oldRelease, append("a", new NewEvent.Changed(), new NewEvent.Placed()));
        assertThat(handled()).containsExactly("a@0", "a@4");

        Subscription late = start(newRelease.missedEvents(MissedEvents.HANDLE));
        append("a", new NewEvent.Changed());
        await(() -> handled().size() >= 6);
        stop(late);
        runUntil(newRelease, append("a", new NewEvent.Placed()));
        assertThat(handled()).containsExactly("a@0", "a@4", "a@1", "a@2", "a@3", "a@5", "a@6");
    }

    @Test
    void widenedStreamPrefix_failsOnMissedEvents_unlessPolicyIsSkip() throws SQLException {
        append("{客户}-us", new NewEvent.Placed());
        runUntil(newRelease.streamsWithPrefix("{客户}-eu"), append("{客户}-eu", new NewEvent.Placed()));
        Processor<NewEvent> wider = newRelease.streamsWithPrefix("{客户}");
        assertThatThrownBy(start(wider)::join).hasMessageContaining("event 0 of stream {客户}-us");
        runUntil(wider.missedEvents(MissedEvents.SKIP), append("{客户}-us", new NewEvent.Placed()));
        assertThat(handled()).containsExactly("{客户}-eu@0", "{客户}-us@1");
    }

    @Test
    void addedStreamPrefix_findsOnlyItsOwnMissedEvents() throws SQLException {
        append("other-{客户}", new NewEvent.Placed());
        append("invoice-{客户}", new NewEvent.Placed());
        runUntil(
                newRelease.streamsWithPrefix("order-"),
                append("order-{客户}", new NewEvent.Placed()));
        Processor<NewEvent> both = newRelease.streamsWithPrefixes("order-", "invoice-");
        assertThatThrownBy(start(both)::join)
                .hasMessageContaining("event 0 of stream invoice-{客户}");
        append("other-{客户}", new NewEvent.Placed());
        runUntil(
                both.missedEvents(MissedEvents.SKIP),
                append("invoice-{客户}", new NewEvent.Placed()));
        runUntil(both, append("order-{客户}", new NewEvent.Placed()));
        assertThat(handled())
                .containsExactlyInAnyOrder("order-{客户}@0", "invoice-{客户}@1", "order-{客户}@1");

        for (Following<NewEvent> scope : List.of(events.follow(), events.follow().tag("客户"))) {
            List<String> streams = new CopyOnWriteArrayList<>();
            started.add(
                    scope.streamsWithPrefixes("order-", "invoice-")
                            .start(event -> streams.add(event.stream())));
            await(() -> streams.size() >= 4);
            assertThat(streams)
                    .containsExactly("invoice-{客户}", "order-{客户}", "invoice-{客户}", "order-{客户}");
        }
    }

    @Test
    void over1000MissedEvents_failEvenWithHandlePolicy() {
        assumeTrue(kind.equals("H2"), "not applicable to " + kind);
        events.append(
                "a",
                ExpectedVersion.any(),
                Collections.<NewEvent>nCopies(1001, new NewEvent.Changed()));
        runUntil(oldRelease, append("a", new NewEvent.Placed()));
        assertThatThrownBy(start(newRelease.missedEvents(MissedEvents.HANDLE))::join)
                .hasMessageContaining("More than 1000");
    }

    @Test
    void afterRollback_oldReleasePausesAtUnknownEventType() throws SQLException {
        runUntil(oldRelease, append("a", new NewEvent.Placed()));
        runUntil(newRelease, append("a", new NewEvent.Changed()));
        Subscription old = start(oldRelease);
        Appended last =
                append("a", new NewEvent.Placed(), new NewEvent.Changed(), new NewEvent.Placed());
        await(() ->
                old.state().reason().contains("can handle event 3 of stream a (Größe geändert)"));
        await(() -> handled().size() == 3);
        assertThat(old.state().status()).isEqualTo(Status.WAITING);
        assertThat(old.awaitPast(last, Duration.ZERO)).isFalse();

        runUntil(newRelease, last);
        awaitPast(old, append("a", new NewEvent.Placed()));
        assertThat(handled()).containsExactly("a@0", "a@1", "a@2", "a@3", "a@4", "a@5");
    }

    /** The old release has already read past the new event type when the new release starts. */
    @Test
    void inFlightBatch_doesNotSkipEventsOfNewRelease() throws Exception {
        CountDownLatch isHandling = new CountDownLatch(1);
        CountDownLatch isRegistered = new CountDownLatch(1);
        Appended last =
                append("a", new NewEvent.Placed(), new NewEvent.Changed(), new NewEvent.Placed());
        Subscription old =
                start(
                        oldRelease.parallel(2),
                        () -> {
                            isHandling.countDown();
                            isRegistered.await();
                        });
        isHandling.await();
        start(newRelease.share(999, 1000)); // a share with no partitions
        isRegistered.countDown();
        await(() -> old.state().reason().contains("can handle event 1 of stream a"));
        stop(old);
        runUntil(newRelease, last);
        assertThat(handled()).containsExactlyInAnyOrder("a@0", "a@1", "a@2");
    }

    @Test
    @SystemTest
    void oldReleaseInstance_isStandbyWhileNewReleaseRuns() throws SQLException {
        Subscription old = start(oldRelease.shareBy(database()));
        awaitPast(old, append("a", new NewEvent.Placed()));
        Subscription next = start(newRelease.shareBy(database()));
        List<Appended> stored =
                IntStream.range(0, 50)
                        .mapToObj(i ->
                                append("order-" + i, new NewEvent.Changed(), new NewEvent.Placed()))
                        .toList();
        stored.forEach(last -> awaitPast(old, last));
        await(() ->
                old.state()
                        .reason()
                        .equals(
                                "another release of the application that handles more event types"
                                        + " or versions is running"));
        assertThat(handled()).hasSize(101).doesNotHaveDuplicates();

        stop(next);
        awaitPast(old, append("a", new NewEvent.Placed()));
        assertThat(handled()).hasSize(102);
    }

    @Test
    void noStoredEventSelection_resumesWithoutReportingMissedEvents() throws SQLException {
        DataSource tables = database();
        runUntil(oldRelease, append("a", new NewEvent.Changed(), new NewEvent.Placed()));
        TestDatabases.run(tables, "DROP TABLE sierra_selections");
        runUntil(newRelease, append("a", new NewEvent.Changed()));
        assertThat(handled()).containsExactly("a@1", "a@2");
    }
}
