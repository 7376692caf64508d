package io.sierra.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.sierra.client.SierraClient;
import io.sierra.client.resp.RespValue;
import io.sierra.server.testing.RealServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** Runs a task against a real server, and collects the task's warnings. */
@Timeout(60)
@SuppressWarnings("NullAway.Init")
abstract class AbstractTaskTest {
    private final Logger logger = (Logger) LoggerFactory.getLogger(SierraSourceTask.class);
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();

    RealServer server;
    InetSocketAddress address;
    FakeWorker worker;

    @BeforeEach
    void start() throws IOException {
        server = RealServer.withLongSegments();
        address = server.address();
        worker = new FakeWorker(server);
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        logger.setLevel(Level.WARN);
        logger.addAppender(log);
    }

    @AfterEach
    void stop() throws IOException {
        logger.detachAppender(log);
        worker.close();
        server.close();
    }

    /** Omits the warnings about outages, which an overloaded machine can cause. */
    List<String> warnings() {
        return log.list.stream()
                .map(ILoggingEvent::getFormattedMessage)
                .filter(message -> !message.contains("retrying"))
                .toList();
    }

    /** Restarts the task, commits at least this many records, and returns their keys. */
    List<Object> publish(int count) throws InterruptedException {
        worker.restart();
        List<SourceRecord> records = worker.take(count);
        records.forEach(worker::commit);
        return records.stream().map(SourceRecord::key).toList();
    }

    /** Rewrites the stored offsets as 0.10.0 wrote them. */
    void downgradeOffsets() {
        for (Map<String, Object> offset : worker.offsets.values()) {
            offset.compute(
                    "filter", (_, text) -> String.valueOf(text).replaceAll(";receipts=.*", ""));
        }
    }

    /** Makes the task log in as the user {@code kafka}, and adds rules to that user. */
    void grant(String... rules) {
        List<String> words =
                new ArrayList<>(List.of("SETUSER", "kafka", "on", "nopass", "+@connection"));
        words.addAll(List.of(rules));
        call("ACL", words.toArray());
        worker.settings.put("sierra.username", "kafka");
        worker.settings.put("sierra.password", "any");
    }

    RespValue call(String command, Object... arguments) {
        try (SierraClient client =
                SierraClient.builder().nodes("127.0.0.1:" + address.getPort()).connect()) {
            return client.command(command, arguments).join();
        }
    }

    static String textOf(SourceRecord record) {
        return new String((byte[]) record.value(), UTF_8);
    }
}
