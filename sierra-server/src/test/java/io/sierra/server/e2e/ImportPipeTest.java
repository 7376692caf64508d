package io.sierra.server.e2e;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.ServerProcess;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Feeds an import process through a pipe that stays open. */
@SystemTest
final class ImportPipeTest {
    private @TempDir Path directory;
    private RealServer server;

    @BeforeEach
    void start() throws IOException {
        server = RealServer.with(StoreOptions.defaults(), directory.resolve("data"));
    }

    @AfterEach
    void stop() throws IOException {
        server.close();
    }

    /** Names the server by a name whose first address has no listener. */
    private ServerProcess startImport() throws IOException {
        Path hosts =
                Files.writeString(
                        directory.resolve("hosts"), "127.0.0.2 db.test\n127.0.0.1 db.test\n");
        return ServerLauncher.launchWith(
                Map.of("JAVA_TOOL_OPTIONS", "-Djdk.net.hosts.file=" + hosts),
                "import",
                "-",
                "--address",
                "db.test:" + server.address().getPort());
    }

    private String call(String... command) {
        try (RespClient client = new RespClient(server.address())) {
            return client.call(command);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void awaitVersion(String stream, int version) throws Exception {
        RealCluster.await(
                "the lines are stored",
                () ->
                        call("ESVER", new String(stream.getBytes(UTF_8), ISO_8859_1))
                                .startsWith(":" + version));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "|{'stream':'größe','name':'E'}\n",
                "[|{'stream':'größe','name':'E'},",
                "stream,name\r\n|größe,E\r\n",
                "stream,name,payload\n|größe,E,'{\\'a\\':1}'\n"
            })
    void completeLines_areStoredAtEachPause_butNoPartialLineAfterASignal(String format)
            throws Exception {
        String[] headAndLine = format.replace('\'', '"').split("\\|", -1);
        String line = headAndLine[1];
        try (ServerProcess tool = startImport()) {
            tool.send(headAndLine[0] + line);
            awaitVersion("größe", 0);
            tool.send(line + line.substring(0, 7));
            awaitVersion("größe", 1);

            assertThat(tool.terminate()).isEqualTo(143);
            assertThat(tool.log())
                    .anyMatch(each -> each.contains("2 new, 0 already there, 0 failed"));
        }
    }

    @Test
    void escapes_areDetectedAfterAPause() throws Exception {
        try (ServerProcess tool = startImport()) {
            tool.send("stream,name,payload\ns,E,{}\n");
            awaitVersion("s", 0);
            tool.send("s,E,a\\tb\ns,E,\"{\\\"a\\\":1}\"\n");
            awaitVersion("s", 2);

            assertThat(call("ESCAN", "s", "-", "+")).contains("a\tb", "{\"a\":1}");
        }
    }

    @Test
    void storedStream_afterAPause_isComparedAtTheEndOfTheInput() throws Exception {
        String line = "{\"stream\":\"%s\",\"name\":\"E\",\"stream_version\":%d}\n";
        call("EAPPEND", "old", "E");
        try (ServerProcess tool = startImport()) {
            tool.send(line.formatted("new", 0));
            awaitVersion("new", 0);
            tool.send(line.formatted("old", 1) + "{\"stream\"");
            tool.awaitLine("waits for the end");
            tool.send(line.formatted("old", 2).substring(9));
            tool.closeInput();

            assertThat(tool.awaitExit()).as("%s", tool.log()).isZero();
            assertThat(call("ESVER", "old")).startsWith(":2");
        }
    }

    @Test
    void streamWhoseTimesFall_isJudgedAtTheEndOfThePipe() throws Exception {
        String line = "{\"stream\":\"%s\",\"name\":\"E\",\"timestamp\":\"2024-05-0%dT00:00Z\"}\n";
        try (ServerProcess tool = startImport()) {
            tool.send(line.formatted("first", 1));
            awaitVersion("first", 0);
            tool.send(line.formatted("s", 3) + line.formatted("s", 2));
            tool.awaitLine("stream s may be out of order");
            tool.send(line.formatted("s", 1));
            tool.closeInput();

            assertThat(tool.awaitExit()).isOne();
            assertThat(String.join("\n", tool.log()))
                    .contains("newest first", "only the first lines were imported");
            assertThat(call("ESVER", "s")).doesNotStartWith(":");
        }
    }

    @Test
    void doubledBackslashes_areNotStored() throws Exception {
        try (ServerProcess tool = startImport()) {
            tool.send("{\"stream\":\"s\",\"name\":\"E\",\"payload\":\"a\\\\nb\"}\n");
            tool.awaitLine("--format jsonl");
            tool.closeInput();

            assertThat(tool.awaitExit()).isOne();
            assertThat(call("ESVER", "s")).doesNotStartWith(":");
        }
    }

    @Test
    void lineOfAnEarlierPipe_isNotSkippedSilently() throws Exception {
        String line = "{\"stream\":\"s\",\"name\":\"E\",\"payload\":%d}\n";
        for (int run = 0; run < 2; run++) {
            try (ServerProcess tool = startImport()) {
                tool.send(line.formatted(10) + line.formatted(run));
                if (run == 0) {
                    awaitVersion("s", 1);
                } else {
                    tool.awaitLine("--source WORD");
                }
                tool.closeInput();

                assertThat(tool.awaitExit()).as("%s", tool.log()).isEqualTo(run);
            }
        }
        assertThat(call("ESVER", "s")).startsWith(":1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", ",\"stream_version\":1"})
    void pipe_waitsOnlyFromATrimmedStream_andASignalReportsTheWaitingLines(String version)
            throws Exception {
        String line = "{\"stream\":\"%s\",\"name\":\"E\"" + version + "}\n";
        call("EAPPEND", "old", "E");
        call("ETRIM", "old", "ALL");
        try (ServerProcess tool = startImport()) {
            tool.send(line.formatted("new") + line.formatted("old") + line.formatted("later"));
            tool.awaitLine("line 2: stream old was trimmed");
            awaitVersion("new", 0);

            assertThat(tool.terminate()).isEqualTo(143);
            assertThat(String.join("\n", tool.log()))
                    .contains(
                            "line 2: this line and all later lines were not stored",
                            "1 new,",
                            "a signal has stopped the import");
        }
    }
}
