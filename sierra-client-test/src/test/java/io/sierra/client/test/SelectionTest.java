package io.sierra.client.test;

import static io.sierra.client.test.ProcessorTest.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.client.Appended;
import io.sierra.client.EventName;
import io.sierra.client.EventTypes;
import io.sierra.client.JacksonCodec;
import io.sierra.client.MissedEvents;
import io.sierra.client.MissedEventsException;
import io.sierra.client.Processor;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.Subscription.Status;
import io.sierra.client.TypedEvents;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.Scale;
import io.sierra.testing.Scaled;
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
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Releases that select different events in one processor, wherever it keeps its positions. */
@ParameterizedClass(name = "{0}")
@MethodSource("kinds")
@Scaled
@IntegrationTest
class SelectionTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    sealed interface Old {
        @EventName("OrderPlaced")
        record Placed() implements Old {}
    }

    sealed interface New {
        @EventName("OrderPlaced")
        record Placed() implements New {}

        @EventName("Größe geändert")
        record Changed() implements New {}
    }

    private final String kind;
    private final @Nullable DataSource database;
    private final SierraClient client = TestStore.open(/* nodes= */ null);
    private final TypedEvents<New> events = program(New.class);
    private final Processor<Old> oldRelease = program(Old.class).processor("客户", 1);
    private final Processor<New> newRelease = events.processor("客户", 1);
    private final List<Subscription> started = new ArrayList<>();

    /** Stream and version of the events that were handled without a database. */
    private final List<String> handled = new CopyOnWriteArrayList<>();

    @TempDir private Path folder;

    static Stream<String> kinds() {
        return Stream.concat(
                TestDatabases.kinds(),
                Scale.isFull() ? Stream.empty() : Stream.of("folder", "stream"));
    }

    SelectionTest(String kind) throws IOException, SQLException {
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
        assumeTrue(database != null);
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
                    default -> processor.intoSql(database(), inserting);
                });
        return started.getLast();
    }

    /** What was handled. Without a database an event may come again, and is listed once. */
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

    private Appended append(String stream, New... some) {
        return events.append(stream, ExpectedVersion.any(), List.of(some));
    }

    private static void awaitPast(Subscription processor, Appended last) {
        assertThat(processor.awaitPast(last, PATIENCE)).as("%s", processor.state()).isTrue();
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
    void missedEvent_isNamed_untilTheProgramSaysWhatBecomesOfIt() throws SQLException {
        Appended last = append("a", new New.Placed(), new New.Changed(), new New.Changed());
        runUntil(oldRelease, last);

        Subscription refused = start(newRelease);
        assertThatThrownBy(refused::join)
                .isInstanceOf(MissedEventsException.class)
                .hasMessageContaining("starting with event 1 of stream a (Größe geändert)")
                .hasMessageContaining("missedEvents(HANDLE)");
        assertThat(refused.awaitPast(last, Duration.ZERO)).isFalse();
        runUntil(oldRelease, append("a", new New.Changed(), new New.Placed()));
        assertThat(handled()).containsExactly("a@0", "a@4");

        Subscription late = start(newRelease.missedEvents(MissedEvents.HANDLE));
        append("a", new New.Changed());
        await(() -> handled().size() >= 6);
        stop(late);
        runUntil(newRelease, append("a", new New.Placed()));
        assertThat(handled()).containsExactly("a@0", "a@4", "a@1", "a@2", "a@3", "a@5", "a@6");
    }

    @Test
    void shorterPrefix_hasMissedEvents_whichCanBeSkipped() throws SQLException {
        append("{客户}-us", new New.Placed());
        runUntil(newRelease.streamsWithPrefix("{客户}-eu"), append("{客户}-eu", new New.Placed()));
        Processor<New> wider = newRelease.streamsWithPrefix("{客户}");
        assertThatThrownBy(start(wider)::join).hasMessageContaining("event 0 of stream {客户}-us");
        runUntil(wider.missedEvents(MissedEvents.SKIP), append("{客户}-us", new New.Placed()));
        assertThat(handled()).containsExactly("{客户}-eu@0", "{客户}-us@1");
    }

    @Test
    void manyMissedEvents_needAnotherVersion() {
        assumeTrue(kind.equals("H2"));
        events.append(
                "a", ExpectedVersion.any(), Collections.<New>nCopies(1001, new New.Changed()));
        runUntil(oldRelease, append("a", new New.Placed()));
        assertThatThrownBy(start(newRelease.missedEvents(MissedEvents.HANDLE))::join)
                .hasMessageContaining("More than 1000");
    }

    @Test
    void afterAStepBack_theOldReleaseWorksUpToAnEventOfTheNewOne() throws SQLException {
        runUntil(oldRelease, append("a", new New.Placed()));
        runUntil(newRelease, append("a", new New.Changed()));
        Subscription old = start(oldRelease);
        Appended last = append("a", new New.Placed(), new New.Changed(), new New.Placed());
        await(() ->
                old.state().reason().contains("can handle event 3 of stream a (Größe geändert)"));
        await(() -> handled().size() == 3);
        assertThat(old.state().status()).isEqualTo(Status.WAITING);
        assertThat(old.awaitPast(last, Duration.ZERO)).isFalse();

        runUntil(newRelease, last);
        awaitPast(old, append("a", new New.Placed()));
        assertThat(handled()).containsExactly("a@0", "a@1", "a@2", "a@3", "a@4", "a@5");
    }

    /** The old release has seen what follows the new event before the new one starts. */
    @Test
    void workUnderWay_doesNotPassOverEventsOfTheNewRelease() throws Exception {
        CountDownLatch isHandling = new CountDownLatch(1);
        CountDownLatch isRegistered = new CountDownLatch(1);
        Appended last = append("a", new New.Placed(), new New.Changed(), new New.Placed());
        Subscription old =
                start(
                        oldRelease.parallel(2),
                        () -> {
                            isHandling.countDown();
                            isRegistered.await();
                        });
        isHandling.await();
        start(newRelease.share(999, 1000)); // without a partition
        isRegistered.countDown();
        await(() -> old.state().reason().contains("can handle event 1 of stream a"));
        stop(old);
        runUntil(newRelease, last);
        assertThat(handled()).containsExactlyInAnyOrder("a@0", "a@1", "a@2");
    }

    @Test
    void oldInstance_standsBy_whileANewOneRuns() throws SQLException {
        Subscription old = start(oldRelease.shareBy(database()));
        awaitPast(old, append("a", new New.Placed()));
        Subscription next = start(newRelease.shareBy(database()));
        List<Appended> stored =
                IntStream.range(0, 50)
                        .mapToObj(i -> append("order-" + i, new New.Changed(), new New.Placed()))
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
        awaitPast(old, append("a", new New.Placed()));
        assertThat(handled()).hasSize(102);
    }

    @Test
    void positionsWithoutASelection_getThatOfTheFirstRelease() throws SQLException {
        DataSource tables = database();
        runUntil(oldRelease, append("a", new New.Changed(), new New.Placed()));
        TestDatabases.run(tables, "DROP TABLE sierra_selections");
        runUntil(newRelease, append("a", new New.Changed()));
        assertThat(handled()).containsExactly("a@1", "a@2");
    }
}
