package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.sierra.client.Appended;
import io.sierra.client.CommandId;
import io.sierra.client.DivergedException;
import io.sierra.client.EventTypes;
import io.sierra.client.Following;
import io.sierra.client.Positions;
import io.sierra.client.Processor;
import io.sierra.client.ProcessorMetrics;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.RefusedException;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.TypedEvents;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealServer;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests consumers against a real server, whose partition sequences jump in each restore. */
@IntegrationTest
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@SuppressWarnings("NullAway.Init")
class RestoredStoreTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final String STREAM = "order:{shop}";

    private final List<String> handled = new CopyOnWriteArrayList<>();
    private @TempDir Path home;
    private int restores;
    private RealServer server;
    private SierraClient client;
    private TypedEvents<RawEvent> events;

    @BeforeEach
    void start() throws IOException {
        server = RealServer.with(StoreOptions.defaults(), home.resolve("store-" + restores));
        client = SierraClient.builder().nodes(address()).connect();
        events = client.store(EventTypes.raw());
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    @Test
    @SystemTest
    void consumersOfDiscardedEvents_stop_althoughThePartitionHasGrown() throws Exception {
        DataSource database = TestDatabases.openH2();
        append("Kept");
        backUp();
        Appended discarded = append("Discarded");
        Subscription follower = events.follow().start(_ -> {});
        stopAfter(follower, discarded);
        Positions saved = Positions.parse(follower.positions().toCheckpoint());
        stopAfter(processor().forEach(home, _ -> {}), discarded);
        stopAfter(project(database), discarded);
        restore();
        append("New");

        String place = "(partition=%d restored_end=1 start=2)".formatted(discarded.partition());
        assertDiverges(events.follow().from(saved).start(this::handle), place, "from the start");
        assertDiverges(events.follow().byPartition().from(saved).start(this::handle), place);
        assertDiverges(events.follow().tag("shop").from(saved).start(this::handle), place);
        assertDiverges(processor().forEach(home, this::handle), place, "Increase the version");
        assertDiverges(project(database), place, "rebuild the projection");
        assertThat(handled).containsExactly("Kept", "Discarded");
    }

    @Test
    void streamSubscription_stops_beyondTheRestoredEnd() throws Exception {
        append("Kept");
        backUp();
        restore();

        assertDiverges(
                events.follow().stream(STREAM, 2).start(this::handle),
                "stream_end=1 start=2",
                "from the start");
    }

    @Test
    void streamCheckpoint_divergesOnlyAfterADiscardedEvent_althoughTheStreamHasGrown()
            throws Exception {
        Positions kept = checkpointAfter(append("Kept"));
        backUp();
        Positions discarded = checkpointAfter(append("Discarded"));
        restore();
        append("First");
        Appended last = append("Second");
        Following<RawEvent> stream = events.follow().stream(STREAM, 0);

        assertDiverges(stream.from(discarded).start(this::handle), "has read event 1 of stream");
        var _ = client.erase(STREAM, 0, 0, CommandId.of("erasure"));
        stopAfter(stream.from(kept).start(this::handle), last);
        var _ = client.trim(STREAM, 2);
        stopAfter(stream.from(kept).start(this::handle), last);
        var _ = client.trim(STREAM, 1);
        assertDiverges(stream.from(discarded).start(this::handle), "restored_end=1 start=2");
        assertThatThrownBy(stream.from(kept).start(this::handle)::join)
                .hasMessageContaining("Start at version 2");
        stopAfter(events.follow().stream(STREAM, 2).from(kept).start(this::handle), last);
        assertThat(handled).containsExactly("First", "Second", "First", "Second", "Second");
    }

    private Positions checkpointAfter(Appended appended) {
        Subscription follower = events.follow().stream(STREAM, 0).start(_ -> {});
        stopAfter(follower, appended);
        return Positions.parse(follower.positions().toCheckpoint());
    }

    @Test
    @SystemTest
    void processorsAtTheRestoredEnd_continueAcrossEachJump() throws Exception {
        DataSource database = TestDatabases.openH2();
        for (String name : List.of("First", "Second", "Third")) {
            Appended last = append(name);
            handled.clear();
            stopAfter(processor().forEach(home, this::handle), last);
            stopAfter(processor().forEach(this::handle), last);
            stopAfter(project(database), last);
            assertThat(handled).containsExactly(name, name, name);
            backUp();
            restore();
        }
    }

    @Test
    @SystemTest
    void idleProcessor_catchesUp_andSurvivesAnotherRestoreOfTheSameBackup() throws Exception {
        append("Kept");
        backUp();
        String target = target();
        for (int i = 0; i < 2; i++) {
            restore(target);
            Subscription idle = processor().forEach(home, this::handle);
            ProcessorTest.await(idle::hasCaughtUp);
            idle.close();
            idle.join();
        }

        stopAfter(processor().forEach(home, this::handle), append("New"));
        assertThat(handled).containsExactly("Kept", "New");
    }

    @Test
    @SystemTest
    void lag_omitsTheJumps() throws Exception {
        for (int i = 0; i < 2; i++) {
            append("Old");
            append("Old");
            backUp();
            restore();
        }
        Appended last = append("New");
        CountDownLatch resume = new CountDownLatch(1);
        MeterRegistry registry = new SimpleMeterRegistry();
        Subscription slow = processor().forEach(home, (Recorded<RawEvent> _) -> resume.await());
        new ProcessorMetrics(slow).bindTo(registry);

        try {
            ProcessorTest.await(() -> lag(registry) == 5);
        } finally {
            resume.countDown();
        }
        ProcessorTest.await(() -> lag(registry) == 0);
        stopAfter(slow, last);
    }

    @Test
    void sealedStore_rejectsAppendsWithTheWayBack_andServesReads() throws Exception {
        Appended last = append("Kept");
        var _ = server.node().changeRestoreState(state -> state.withReplacementTime(1));

        assertThatThrownBy(() -> append("New"))
                .isInstanceOf(RefusedException.class)
                .hasMessageContainingAll("this store is sealed", "ERESTORE UNSEAL");
        stopAfter(events.follow().start(this::handle), last);
    }

    private Appended append(String name) {
        return events.append(STREAM, ExpectedVersion.any(), new RawEvent(name, new byte[0]));
    }

    private Processor<RawEvent> processor() {
        return events.processor("totals", 1).streamsWithPrefix("order");
    }

    private Subscription project(DataSource database) {
        return processor()
                .tables(TestDatabases.emptyTable(database))
                .byPartition()
                .intoSql(database, (_, batch) -> batch.forEach(this::handle));
    }

    private void handle(Recorded<RawEvent> recorded) {
        handled.add(recorded.event().name());
    }

    private static double lag(MeterRegistry registry) {
        return registry.get("sierra.processor.lag.events").gauge().value();
    }

    private static void stopAfter(Subscription consumer, Appended appended) {
        assertThat(consumer.awaitPast(appended, TIMEOUT)).as("%s", consumer.state()).isTrue();
        consumer.close();
        consumer.join();
    }

    private static void assertDiverges(Subscription consumer, String... parts) {
        assertThatThrownBy(consumer::join)
                .isInstanceOf(DivergedException.class)
                .hasMessageContainingAll(parts);
    }

    private String address() {
        return "127.0.0.1:" + server.address().getPort();
    }

    private String target() {
        return "backup-" + restores;
    }

    private void backUp() {
        runTool("backup", target(), "--address", address());
    }

    private void restore() throws IOException {
        restore(target());
    }

    private void restore(String target) throws IOException {
        stop();
        restores++;
        runTool("restore", target, "--dir", "store-" + restores);
        start();
    }

    private void runTool(String... arguments) {
        CommandLineResult result = CommandLineResult.of(home, arguments);
        assertThat(result.exitCode()).as("%s", result).isZero();
    }
}
