package io.sierra.client.test.simulation;

import io.sierra.client.SierraClient;
import io.sierra.client.test.InMemoryNode;
import io.sierra.client.test.TestDatabases;
import io.sierra.client.test.runtime.Choices;
import io.sierra.client.test.runtime.Scheduler;
import io.sierra.client.test.runtime.SimulatedDatabase;
import io.sierra.client.test.runtime.SimulatedProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * What the instances of one run share: the event store, the database, a directory and the model.
 */
final class Environment {
    final Setup setup;
    final Model model;
    final SimulatedProcess server = new SimulatedProcess(/* clockOffsetNanos= */ 0);
    final SimulatedDatabase database =
            new SimulatedDatabase(Duration.ofMillis(Choices.oneOf(List.of(0, 2, 20))));
    final Path folder = Files.createTempDirectory("sierra-processors");
    final String address;

    /** The process of the operator and the checks, which has no faults. */
    final SimulatedProcess observer = Scheduler.process();

    /** The observer's client. */
    final SierraClient client;

    final StoredCheckpoints checkpoints;

    /** The streams for whose events the handlers always fail. */
    final Set<String> failingStreams = new HashSet<>();

    boolean hasFaults = true;

    /** The number of traced steps, such as handler calls and log messages. */
    long steps;

    private final Consumer<String> trace;

    Environment(Setup setup, Consumer<String> trace) throws IOException, SQLException {
        this.setup = setup;
        this.trace = trace;
        Scheduler.closeAtEnd(this::deleteFolder);
        model = new Model(setup);
        observer.log = (_, _) -> {};
        server.minTimeoutMillis = 500;
        CompletableFuture<String> listening = new CompletableFuture<>();
        server.start(() ->
                listening.complete(InMemoryNode.forSimulation(/* partitions= */ 4).address()));
        address = listening.join();
        client = SierraClient.builder().nodes(address).timeout(Duration.ofHours(1)).connect();
        TestDatabases.run(
                database.source(),
                "CREATE TABLE effects (number INT, partition_id INT, event_sequence BIGINT)");
        TestDatabases.run(database.source(), "CREATE TABLE neighbors (number INT)");
        checkpoints = new StoredCheckpoints(setup.kind(), client, database.source(), folder);
    }

    void trace(String step) {
        if (!Scheduler.isStopping()) {
            steps++;
            trace.accept(step);
        }
    }

    private void deleteFolder() throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            for (Path file : files.toList()) {
                Files.delete(file);
            }
        }
        Files.delete(folder);
    }
}
