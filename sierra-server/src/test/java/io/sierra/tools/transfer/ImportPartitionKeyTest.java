package io.sierra.tools.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.storage.erase.Tombstone;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a default partition key has the same effect whether a line states it or omits it. */
@IntegrationTest
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ImportPartitionKeyTest {
    private Path directory;
    private TransferServerFixture server;

    @BeforeAll
    void start(@TempDir Path temporary) throws IOException {
        directory = temporary;
        server = new TransferServerFixture(directory.resolve("store"), /* compacts= */ true);
    }

    @AfterAll
    void stop() throws IOException {
        server.close();
    }

    /** Each bit of {@code keyed} gives one line a key. */
    @ParameterizedTest
    @ValueSource(strings = {"order-", "{order}-"})
    @SystemTest
    void erasureAndSnapshot_followTheRenumberedLines(String prefix) throws IOException {
        for (int keyed = 0; keyed < 16; keyed++) {
            String stream = prefix + keyed;
            UUID key = keyOf(stream);
            List<String> lines =
                    List.of(
                            event(stream, 1, (keyed & 1) == 0 ? null : key),
                            event(stream, 2, (keyed & 2) == 0 ? null : key),
                            event(stream, 3, (keyed & 4) == 0 ? null : key),
                            snapshot(stream, 2, (keyed & 8) == 0 ? null : key));
            UUID snapshotKey = (keyed & 8) == 0 ? keyOf(stream + "~") : key;

            CommandLineResult run =
                    server.importFrom(write(String.join("\n", lines)), "--renumber");

            assertThat(run.exitCode()).as(run.err()).isZero();
            assertThat(read(stream + "~", snapshotKey, "metadata"))
                    .as(stream)
                    .containsExactly("{\"stream_version\":\"1\"}");

            run =
                    server.importFrom(
                            write(String.join("\n", lines), erasure(stream, 1)),
                            "--erase",
                            "--renumber");

            assertThat(run.exitCode()).as(run.err()).isZero();
            assertThat(read(stream, key, "payload")).as(stream).containsExactly("", "2", "3");
            if (snapshotKey.equals(key)) {
                assertThat(read(stream + "~", key, "metadata")).as(stream).containsExactly("");
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"draft~", "$audit"})
    void erasure_followsTheLinesOfAnUnusualStream(String stream) throws IOException {
        server.importFrom(
                write(event(stream, 1, null), event(stream, 2, null), erasure(stream, 1)),
                "--erase");

        assertThat(server.payloads(stream)).containsExactly("", "2");
    }

    @Test
    void streamWithATildeAndItsOwnKey_isNotDroppedAsASnapshot() throws IOException {
        server.importFrom(
                write(
                        event("note", 1, null),
                        event("note~", 1, keyOf("note~")),
                        event("note~", 2, null)),
                "--renumber");

        assertThat(server.payloads("note~")).containsExactly("1", "2");
    }

    @Test
    void streamWithAnotherKey_isAnotherStream() throws IOException {
        UUID other = keyOf("other");

        server.importFrom(
                write(
                        event("twin", 0, other),
                        event("twin", 1, other),
                        event("twin", 1, null),
                        event("twin", 2, null),
                        erasure("twin", 1)),
                "--erase");

        assertThat(server.payloads("twin")).containsExactly("", "2");
        assertThat(read("twin", other, "payload")).containsExactly("0", "1");
    }

    @Test
    void erasureInMergedStreamsOfAnOlderStore_sparesTheOtherStream() throws IOException {
        String stream = "{merged}";
        UUID oldKey = PartitionKeyRule.NAME.keyOf(StreamId.of(stream)).toUuid();
        String payload = "'payload':'%s',";
        String key = "'partition_key':'%s',".formatted(Tombstone.partitionKeyOf(2));
        Path file =
                write(
                        line(stream, oldKey, payload.formatted("a") + position(1, 0)),
                        line(stream, oldKey, payload.formatted("b") + position(1, 1)),
                        line(stream, keyOf(stream), payload.formatted("x") + position(2, 1)),
                        line(stream, keyOf(stream), payload.formatted("y") + position(2, 2)),
                        erasure(stream, 0).replace("'name'", key + position(2, 3) + ",'name'"),
                        erasure(stream, 1).replace("'name'", key + position(2, 4) + ",'name'"));

        CommandLineResult run = server.importFrom(file, "--erase", "--ignore-versions");

        assertThat(read(stream, keyOf(stream), "payload")).containsExactly("a", "b", "", "y");
        assertThat(run.exitCode()).as(run.err()).isZero();
    }

    /** Returns the fields that mark a line as exported, apart from the key. */
    private static String position(int partition, int sequence) {
        return "'partition_id':%d,'partition_sequence':%d,'stream_version':%2$d,'event_id':'%s'"
                .formatted(partition, sequence, new UUID(partition, sequence));
    }

    @Test
    void linesWithAndWithoutTheKey_keepTheirOrder() throws IOException {
        UUID key = keyOf("mixed");

        server.importFrom(
                write(event("mixed", 0, null), event("mixed", 1, key), event("mixed", 2, null)));

        assertThat(server.payloads("mixed")).containsExactly("0", "1", "2");
    }

    @Test
    @SystemTest
    void trimmedLines_areNotRepeatedIfOnlyLaterLinesHaveTheKey() throws IOException {
        Path file =
                write(
                        line("trimmed", null, "'payload':'a','timestamp':1700000000000"),
                        line(
                                "trimmed",
                                keyOf("trimmed"),
                                "'payload':'b','timestamp':1700000000001"));
        server.importFrom(file);
        server.call("ETRIM", "trimmed", "KEEP", 1);
        server.awaitCompaction();

        assertThat(server.importFrom(file, "--append-older").exitCode()).isZero();

        assertThat(server.payloads("trimmed")).containsExactly("b");
    }

    private static UUID keyOf(String stream) {
        return PartitionKeyRule.TAG.keyOf(StreamId.of(stream)).toUuid();
    }

    private static String event(String stream, int version, @Nullable UUID key) {
        return line(stream, key, "'stream_version':%1$d,'payload':'%1$d'".formatted(version));
    }

    private static String snapshot(String stream, int version, @Nullable UUID key) {
        return line(stream + "~", key, "'metadata':{'stream_version':'%d'}".formatted(version));
    }

    private static String line(String stream, @Nullable UUID key, String fields) {
        return "{'stream':'%s','name':'N',%s%s}"
                .formatted(stream, key == null ? "" : "'partition_key':'" + key + "',", fields);
    }

    private static String erasure(String stream, int version) {
        return ("{'stream':'$erased','name':'StreamErased','payload':{'stream':'%s',"
                        + "'partition_key':'%s','first_version':%d,'last_version':%d,"
                        + "'first_sequence':0,'last_sequence':9}}")
                .formatted(stream, keyOf(stream), version, version);
    }

    private Path write(String... lines) throws IOException {
        return Files.writeString(
                directory.resolve("events.jsonl"), String.join("\n", lines).replace('\'', '"'));
    }

    private List<String> read(String stream, UUID key, String field) throws IOException {
        return server.call("ESCAN", stream, "-", "+", "PARTITION_KEY", key).events().stream()
                .map(event -> event.get(field).text())
                .toList();
    }
}
