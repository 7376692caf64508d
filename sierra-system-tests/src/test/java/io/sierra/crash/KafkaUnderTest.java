package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;
import static io.sierra.crash.InvariantViolation.requireWithin;

import io.sierra.testing.TestPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.spi.ToolProvider;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** A broker, a worker with the packaged connector, and a {@code read_committed} consumer. */
final class KafkaUnderTest implements AutoCloseable {
    private static final String TOPIC = "events";
    private static final int PARTITIONS = 4;
    private static final int TIMEOUT_SECONDS = 120;

    private final boolean exactlyOnce;
    private final KafkaConsumer<String, byte[]> consumer;
    private final ConnectRestClient rest;
    private final KafkaProcess broker;
    private final KafkaProcess worker;

    /** Starts the broker and the worker without waiting for them. */
    KafkaUnderTest(ScenarioContext run, boolean exactlyOnce)
            throws IOException, InterruptedException {
        this.exactlyOnce = exactlyOnce;
        KafkaProcess.install(run);
        unpackPlugin(run);
        int port = TestPorts.forNodes(3);
        consumer = newConsumer(port);
        rest = new ConnectRestClient(port + 2);
        broker = new KafkaProcess(run, "broker", port, "num.partitions=" + PARTITIONS);
        worker =
                new KafkaProcess(
                        run,
                        "worker",
                        port,
                        "exactly.once.source.support=" + (exactlyOnce ? "enabled" : "disabled"),
                        "offset.flush.interval.ms=1000",
                        // On an overloaded machine, the broker can take minutes to start.
                        "default.api.timeout.ms=300000");
    }

    private static void unpackPlugin(ScenarioContext run) throws IOException {
        Path build = ScenarioServerLauncher.buildOf(run.home(), "sierra-kafka-connect");
        Path archive;
        try (Stream<Path> files = Files.list(build)) {
            archive =
                    files.filter(file -> file.toString().endsWith(".zip"))
                            .max(Comparator.comparingLong(file -> file.toFile().lastModified()))
                            .orElseThrow(() ->
                                    new IOException(
                                            build + " has no plugin archive; run ./mvnw package"));
        }
        Path plugins = run.directory().resolve("plugins");
        ToolProvider jar = ToolProvider.findFirst("jar").orElseThrow();
        int exitCode =
                jar.run(
                        System.out,
                        System.err,
                        "--extract",
                        "--file=" + archive,
                        "--dir=" + plugins);
        require(exitCode == 0, "cannot unpack %s", archive);
    }

    private static KafkaConsumer<String, byte[]> newConsumer(int port) {
        Map<String, Object> settings =
                Map.of(
                        "bootstrap.servers", "127.0.0.1:" + port,
                        "isolation.level", "read_committed",
                        "auto.offset.reset", "earliest");
        KafkaConsumer<String, byte[]> consumer =
                new KafkaConsumer<>(
                        settings, new StringDeserializer(), new ByteArrayDeserializer());
        consumer.assign(
                IntStream.range(0, PARTITIONS)
                        .mapToObj(partition -> new TopicPartition(TOPIC, partition))
                        .toList());
        return consumer;
    }

    void createConnector(Map<String, String> storeSettings) throws InterruptedException {
        Map<String, String> settings = new HashMap<>(storeSettings);
        settings.put("connector.class", "io.sierra.kafka.SierraSourceConnector");
        settings.put("topic", TOPIC);
        settings.put("key.converter", "org.apache.kafka.connect.storage.StringConverter");
        settings.put("value.converter", "org.apache.kafka.connect.converters.ByteArrayConverter");
        settings.put("exactly.once.support", exactlyOnce ? "required" : "requested");
        if (Boolean.getBoolean(ScenarioScale.SHORT_RUN)) {
            // A starting worker waits for open transactions in the shared topic to time out.
            settings.put("offsets.storage.topic", "sierra-offsets");
        }
        retry("create the connector", () -> rest.tryCreate(settings));
    }

    void restartTask() throws InterruptedException {
        rest.requireNotFailed();
        retry("restart the task", rest::tryRestartTask);
    }

    private void retry(String action, BooleanSupplier attempt) throws InterruptedException {
        requireWithin(
                TIMEOUT_SECONDS,
                () -> {
                    requireAlive();
                    return attempt.getAsBoolean();
                },
                () -> "the worker did not " + action);
    }

    KafkaProcess broker() {
        return broker;
    }

    KafkaProcess worker() {
        return worker;
    }

    /** Returns the next committed records. If none arrive, checks that the connector still runs. */
    ConsumerRecords<String, byte[]> poll() {
        ConsumerRecords<String, byte[]> records = consumer.poll(Duration.ofSeconds(1));
        if (records.isEmpty()) {
            requireAlive();
            rest.requireNotFailed();
        }
        return records;
    }

    private void requireAlive() {
        broker.requireAlive();
        worker.requireAlive();
    }

    @Override
    public void close() {
        try (broker;
                worker;
                rest) {
            consumer.close();
        }
    }
}
