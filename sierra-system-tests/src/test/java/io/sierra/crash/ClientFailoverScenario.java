package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import io.sierra.client.Appended;
import io.sierra.client.CommandId;
import io.sierra.client.EventTypes;
import io.sierra.client.Metadata;
import io.sierra.client.OutcomeUnknownException;
import io.sierra.client.RawEvent;
import io.sierra.client.SierraClient;
import io.sierra.client.TypedEvents;
import io.sierra.client.UnavailableException;
import io.sierra.crash.StoreUnderTest.StoreLayout;
import io.sierra.protocol.version.ExpectedVersion;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Tests the Java client while nodes and a subscriber process are killed. Each writer numbers its
 * events and sets the expected stream version, so a lost or duplicate event is detected
 * immediately.
 */
final class ClientFailoverScenario {
    private static final int WRITERS = 16;
    private static final int MAX_PAUSE_MILLIS = 2_000;
    private static final int WAIT_TIMEOUT_SECONDS = 90;

    /** Maximum pause between appends when projections run, which need more time per event. */
    private static final int MAX_DELAY_MILLIS = 100;

    static final String ORDERS = "größe-";

    private final ScenarioContext run;
    private final @Nullable ProjectionDatabase database;
    private final SplittableRandom random;
    private final String[] nodes;

    /** Version of the last acknowledged event of each stream. */
    private final Map<String, Long> acknowledged = new ConcurrentHashMap<>();

    private final ConcurrentLinkedQueue<RuntimeException> violations =
            new ConcurrentLinkedQueue<>();
    private volatile boolean stopping;

    private ClientFailoverScenario(
            ScenarioContext run, @Nullable ProjectionDatabase database, String... nodes) {
        this.run = run;
        this.database = database;
        this.random = run.random();
        this.nodes = nodes;
    }

    /** Runs the scenario with a plain subscription as the consumer. */
    static void run(ScenarioContext run) throws IOException, InterruptedException {
        run(run, /* database= */ null);
    }

    /** Runs the scenario with a projection and a reaction, and drops their database connections. */
    static void runWithProjections(ScenarioContext run) throws IOException, InterruptedException {
        try (PostgresServer postgres = new PostgresServer(run.home())) {
            run(run, new ProjectionDatabase(postgres));
        }
    }

    private static void run(ScenarioContext run, @Nullable ProjectionDatabase database)
            throws IOException, InterruptedException {
        Path directory = run.newDirectory("cluster");
        List<NodeLocation> places = NodeLocation.allocate(directory, run);
        try (ClusterUnderTest cluster = new ClusterUnderTest(run, StoreLayout.SMALL, places)) {
            cluster.start();
            new ClientFailoverScenario(
                            run,
                            database,
                            places.stream()
                                    .map(place -> NodeLocation.text(place.clients()))
                                    .toArray(String[]::new))
                    .run(cluster, directory);
            cluster.awaitEqualLogs();
            cluster.stopAndVerify();
        }
        DirectoryTreeUtils.delete(directory);
    }

    private void run(ClusterUnderTest cluster, Path directory)
            throws IOException, InterruptedException {
        try (SierraClient client =
                        SierraClient.builder()
                                .nodes(nodes)
                                .timeout(Duration.ofSeconds(5))
                                .connect();
                ConsumerProcess consumer = startConsumer(directory)) {
            TypedEvents<RawEvent> events = client.store(EventTypes.raw());
            List<Thread> writers = new ArrayList<>();
            for (int i = 0; i < WRITERS; i++) {
                String stream = ORDERS + i;
                SplittableRandom choices = random.split();
                writers.add(
                        Thread.ofPlatform()
                                .start(() ->
                                        recordingFailure(() -> write(events, stream, choices))));
            }
            for (int round = 1; round <= run.rounds(); round++) {
                pause();
                ClusterNode victim = cluster.nodes().get(random.nextInt(cluster.nodes().size()));
                victim.kill();
                if (random.nextBoolean()) {
                    consumer.restart();
                    run.count("kills of a consumer", 1);
                }
                if (database != null) {
                    database.cutConnections();
                    run.count("cuts of the database's connections", 1);
                }
                pause();
                cluster.start();
                requireNoViolation();
                run.log("round %d: killed %s", round, victim);
            }
            stopping = true;
            for (Thread writer : writers) {
                writer.join();
            }
            requireNoViolation();
            check(events);
            consumer.awaitAll(acknowledged, () -> handled(directory), WAIT_TIMEOUT_SECONDS);
            if (database != null) {
                consumer.awaitAll(acknowledged, () -> charged(events), WAIT_TIMEOUT_SECONDS);
                Path export = directory.resolve("export.jsonl");
                cluster.nodes().getFirst().export(export);
                database.check(export);
            }
            run.count(
                    "acknowledged",
                    acknowledged.values().stream().mapToLong(last -> last + 1).sum());
        }
    }

    private ConsumerProcess startConsumer(Path directory) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(nodes));
        arguments.addFirst(database == null ? stateIn(directory).toString() : database.url());
        return new ConsumerProcess(
                database == null ? ConsumerMain.class : ProjectionMain.class, directory, arguments);
    }

    private static Path stateIn(Path directory) {
        return directory.resolve("consumer");
    }

    private Map<String, Long> handled(Path directory) throws IOException {
        return database == null
                ? ConsumerMain.ConsumerState.read(stateIn(directory)).lastVersions()
                : database.lastVersions();
    }

    private Map<String, Long> charged(TypedEvents<RawEvent> events) {
        Map<String, Long> last = new HashMap<>();
        for (String stream : acknowledged.keySet()) {
            events.read(ProjectionDatabase.PAYMENTS + stream)
                    .backwards()
                    .limit(1)
                    .forEach(payment -> last.put(stream, payment.version()));
        }
        return last;
    }

    private void pause() throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_PAUSE_MILLIS));
    }

    private void recordingFailure(Runnable writer) {
        try {
            writer.run();
        } catch (RuntimeException e) {
            violations.add(e);
        }
    }

    private void requireNoViolation() {
        RuntimeException violation = violations.poll();
        if (violation != null) {
            throw violation;
        }
    }

    private void write(TypedEvents<RawEvent> events, String stream, SplittableRandom choices) {
        for (long version = 0; !stopping; version++) {
            RawEvent event =
                    new RawEvent(
                            "Numbered", Long.toString(version).getBytes(StandardCharsets.UTF_8));
            CommandId id = CommandId.of(stream + " " + version);
            ExpectedVersion expected =
                    version == 0 ? ExpectedVersion.empty() : ExpectedVersion.at(version - 1);
            Appended first = append(events, stream, expected, event, id);
            require(
                    first.lastVersion() == version,
                    "event %d of %s is at version %d",
                    version,
                    stream,
                    first.lastVersion());
            if (choices.nextInt(10) == 0) {
                Appended again = append(events, stream, ExpectedVersion.any(), event, id);
                require(again.equals(first), "%s was answered by %s, then %s", id, first, again);
            }
            acknowledged.put(stream, version);
            if (database != null) {
                LockSupport.parkNanos(choices.nextInt(MAX_DELAY_MILLIS) * 1_000_000L);
            }
        }
    }

    /** Retries an append until its outcome is known, as the manual recommends. */
    private static Appended append(
            TypedEvents<RawEvent> events,
            String stream,
            ExpectedVersion expected,
            RawEvent event,
            CommandId id) {
        while (true) {
            try {
                return events.append(stream, expected, List.of(event), id, Metadata.NONE);
            } catch (OutcomeUnknownException | UnavailableException _) {
                // The retry will return the outcome.
            }
        }
    }

    private void check(TypedEvents<RawEvent> events) {
        acknowledged.forEach((stream, last) -> {
            long[] next = {0};
            events.read(stream)
                    .forEach(event -> {
                        String number = new String(event.event().payload(), StandardCharsets.UTF_8);
                        require(
                                event.version() == next[0] && number.equals(Long.toString(next[0])),
                                "%s has event %s at version %d, and %d was to come",
                                stream,
                                number,
                                event.version(),
                                next[0]);
                        next[0]++;
                    });
            require(next[0] == last + 1, "%s has %d events of %d", stream, next[0], last + 1);
        });
    }
}
