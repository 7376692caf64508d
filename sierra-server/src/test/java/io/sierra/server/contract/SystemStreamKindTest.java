package io.sierra.server.contract;

import static io.sierra.server.testing.RealCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.client.EventName;
import io.sierra.client.EventTypes;
import io.sierra.client.JacksonCodec;
import io.sierra.client.Recorded;
import io.sierra.client.SierraClient;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.protocol.id.SystemStreamKind.Reader;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs every reader against every kind of system stream. */
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
class SystemStreamKindTest {
    private static RealServer server;
    private static RespClient client;

    @AfterAll
    static void stop() throws IOException {
        client.close();
        server.close();
    }

    private static String call(String command) throws IOException {
        return client.call(command.split(" "));
    }

    sealed interface Event {}

    @EventName("UserDeleted")
    record UserDeleted() implements Event {}

    @EventName("RuleSet")
    record RuleSet() implements Event {}

    @EventName("GoneCounted")
    record GoneCounted() implements Event {}

    @EventName("GroupChanged")
    record GroupChanged() implements Event {}

    @EventName("ProcessorChanged")
    record ProcessorChanged() implements Event {}

    @EventName("Requests")
    record Requests() implements Event {}

    @EventName("Snapshot")
    record Snapshot() implements Event {}

    @EventName("DeadlineSet")
    record DeadlineSet() implements Event {}

    @EventName("Last")
    record Last() implements Event {}

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        server = startServer(directory);
        client = server.connect();
        for (String command :
                List.of(
                        "EFEED GROUP idle member",
                        "EAPPEND user UserDeleted {}",
                        "EAPPEND gone Noted",
                        "ELATER +1h gone Due",
                        "EERASE gone - +",
                        "ACL SETUSER a",
                        "ACL DELUSER a",
                        "ERETAIN x* DAYS 1",
                        "EAPPEND $processor-p ProcessorChanged",
                        "EAPPEND $processor-p ProcessorChanged",
                        "ETRIM $processor-p KEEP 1",
                        "XGROUP CREATE user g 0",
                        "ELATER +1h user Due",
                        "EAPPEND last Last {}")) {
            assertThat(call(command)).as(command).doesNotStartWith("-");
        }
    }

    private static RealServer startServer(Path directory) throws IOException {
        return RealServer.with(
                StoreOptions.defaults()
                        .withPartitioning(1, 1)
                        .withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES),
                directory,
                _ -> {});
    }

    private static SierraClient javaClientOf(RealServer node) {
        return SierraClient.builder().nodes("127.0.0.1:" + node.address().getPort()).connect();
    }

    private static void assertKinds(String output, @Nullable Reader reader) {
        for (SystemStreamKind kind : SystemStreamKind.values()) {
            boolean isPresent = output.contains("\n" + kind.id());
            assertThat(isPresent).as(kind.id()).isEqualTo(reader == null || !reader.omits(kind));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "EPSCAN 0 - +,",
        "EPREAD PARTITIONS 0 0, SUBSCRIPTION",
        "ESTREAMS, SUBSCRIPTION",
        "EPSUB * FROM 0, SUBSCRIPTION",
        "EPSUB * FROM 0 WITH GROUP g, GROUP",
        "EFEED, FEED",
        "EFEED GROUP f member BLOCK 30000, FEED"
    })
    void command_omitsTheKindsOfItsReader(String command, @Nullable Reader reader)
            throws IOException {
        try (RespClient consumer = server.connect()) {
            consumer.call("HELLO", "3");
            String output = consumer.call(command.split(" "));
            while (command.startsWith("EPSUB") && !output.contains("Last")) {
                output += consumer.readFrame();
            }
            assertKinds(output.replace("\n+", "\n"), reader);
        }
    }

    @Test
    void export_omitsTheKindsOfItsReader(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("export");
        assertThat(
                        CommandLineResult.of(
                                        directory,
                                        "export",
                                        "--address=127.0.0.1:" + server.address().getPort(),
                                        "--output=" + file)
                                .exitCode())
                .isZero();
        assertKinds(
                Files.readString(file)
                        .replace("$pending-user\",\"name\":\"Groups", "no record")
                        .replaceAll("(?m)^\\{\"stream\":\"", "\n"),
                Reader.EXPORT);
    }

    @Test
    void typedConsumers_skipRecordsUnlessTheyNameTheStream() throws Exception {
        try (SierraClient java = javaClientOf(server)) {
            var events =
                    java.store(EventTypes.of(Event.class, new JacksonCodec(new ObjectMapper())));
            List<String> followed = new CopyOnWriteArrayList<>();
            List<String> processed = new CopyOnWriteArrayList<>();
            var processor = events.processor("typed", 1);
            try (var _ = events.follow().start(event -> followed.add(event.stream()));
                    var _ = processor.forEach(event -> processed.add(event.stream()))) {
                await("both have read all", () -> followed.size() >= 2 && processed.size() >= 2);
            }

            assertThat(followed).containsExactly("user", "last").hasSameElementsAs(processed);
            assertThat(processor.parked().list()).isEmpty();
            assertThat(events.readPartition(0)).hasSize(2);
            assertThat(java.store(EventTypes.raw()).readPartition(0))
                    .anyMatch(event -> event.stream().equals("$users"));
            assertThatThrownBy(events.follow().streamsWithPrefix("$users").start(_ -> {})::join)
                    .hasStackTraceContaining("$users");
        }
    }

    @Test
    void typedRead_skipsTheCountsOfExpiredEvents(@TempDir Path directory) throws Exception {
        try (RealServer own = startServer(directory);
                RespClient admin = own.connect();
                SierraClient java = javaClientOf(own)) {
            for (int i = 0; i < 20; i++) {
                admin.call("EAPPEND", "capped", "Last", "{}");
            }
            admin.call("ERETAIN", "capped", "EVENTS", "1");
            String poll = "EPREAD BLOCK 30000 NAMES 1 GoneCounted PARTITIONS 0 0";
            assertThat(admin.call(poll.split(" "))).contains("GoneCounted");
            var events =
                    java.store(EventTypes.of(Event.class, new JacksonCodec(new ObjectMapper())));

            assertThat(events.readPartition(0).allowTrimmed())
                    .extracting(Recorded::stream)
                    .containsExactly("capped");
        }
    }

    @Test
    void lagAndPendingDeletions_omitRecords() throws IOException {
        long delivered = Pattern.compile("event_name").matcher(call("EFEED")).results().count();

        assertThat(call("ESUBS GROUPS"))
                .containsPattern("idle\\s+\\S+\\s+lag\\s+:" + delivered + "\\s");
        assertThat(call("EERASED")).contains("waiting\r\n:1\r\n");
        assertThat(call("EERASED $processor-p")).contains("waiting\r\n:1\r\n");
    }

    @Test
    void manualAndConsole_listEveryKind() throws IOException {
        List<String> ids =
                Arrays.stream(SystemStreamKind.values()).map(SystemStreamKind::id).toList();
        String manual = Files.readString(Path.of("../docs/reference/protocol.md"));

        assertThat(
                        Pattern.compile("(?m)^\\| `(\\$[a-z]+-?)")
                                .matcher(manual)
                                .results()
                                .map(row -> row.group(1)))
                .containsExactlyElementsOf(ids);
        assertThat(Path.of("src/main/resources/io/sierra/server/admin/console/system-streams.js"))
                .content()
                .contains("['" + String.join("', '", ids) + "']");
    }
}
