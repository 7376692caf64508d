package io.sierra.server.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.testing.HeadlessBrowser;
import io.sierra.server.testing.ProgramAssumptions;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how ESUBS, the metrics and the console report XREADGROUP consumer groups. */
@IntegrationTest
final class StreamGroupOverviewTest {
    private static final String STREAM = "<i>客户";
    private static final String GROUP = "<b>größe";

    private final List<String> ids = new ArrayList<>();
    private @TempDir Path directory;
    private ConsoleServer server;
    private RespClient client;

    /** Adds seven entries, delivers three and parks two of those, then restarts the server. */
    @BeforeEach
    void start() throws IOException {
        try (ConsoleServer before = new ConsoleServer(directory, AccessControlOptions.OPEN);
                RespClient worker = before.client()) {
            for (int i = 0; i < 7; i++) {
                ids.add(
                        RespReply.parse(worker.callWithText("XADD", STREAM, "*", "n", "" + i))
                                .string());
            }
            worker.callWithText("XGROUP", "CREATE", STREAM, GROUP, "0");
            worker.callWithText(
                    "XREADGROUP", "GROUP", GROUP, "w", "COUNT", "3", "STREAMS", STREAM, ">");
            assertThat(
                            worker.callWithText(
                                    "XNACK",
                                    STREAM,
                                    GROUP,
                                    "FATAL",
                                    "IDS",
                                    "2",
                                    ids.get(0),
                                    ids.get(1)))
                    .isEqualTo(":2\r\n");
        }
        server = new ConsoleServer(directory, AccessControlOptions.OPEN);
        client = server.client();
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    private boolean hasMetric(String name, int value) {
        String line =
                "\nsierradb_workers_%s_entries{group=\"%s\",stream=\"%s\"} %d.0\n"
                        .formatted(name, GROUP, STREAM, value);
        try (InputStream page = URI.create(server.page() + "metrics").toURL().openStream()) {
            return new String(page.readAllBytes(), UTF_8).contains(line);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    @SystemTest
    void metrics_includeAGroupUnusedSinceTheRestart() throws InterruptedException {
        RealCluster.await("it is loaded", () -> hasMetric("lag", 4));

        assertThat(hasMetric("pending", 3)).isTrue();
        assertThat(hasMetric("set_aside", 2)).isTrue();
    }

    @Test
    void esubsWorkers_listsParkedEntriesOfReadableStreams() throws IOException {
        RespReply group =
                RespReply.parse(client.call("ESUBS", "WORKERS", "1")).elements().getFirst();

        assertThat(List.of("lag", "pending", "consumers", "set_aside"))
                .map(key -> group.get(key).number())
                .containsExactly(4L, 3L, 1L, 2L);
        assertThat(group.get("set_aside_ids").elements())
                .map(RespReply::string)
                .containsExactly(ids.get(0));
        assertThat(client.callWithText("ESUBS", "WORKERS", "0", STREAM)).contains(STREAM, GROUP);
        assertThat(client.call("ESUBS", "WORKERS", "0", "other")).isEqualTo("*0\r\n");
        assertThat(client.call("ESUBS", "WORKERS", "10001"))
                .startsWith("-ERR the number of ids after WORKERS must be 0 to 10000");

        client.call("ACL", "SETUSER", "few", "on", ">secret", "+@all", "~order-*");
        assertThat(client.call("AUTH", "few", "secret")).isEqualTo("+OK\r\n");
        assertThat(client.call("ESUBS", "WORKERS")).isEqualTo("*0\r\n");
    }

    @Test
    @SystemTest
    void console_escapesNamesAndRetriesParkedEntries() throws Exception {
        ProgramAssumptions.assumeInstalled(HeadlessBrowser.PROGRAM, "the console");
        try (HeadlessBrowser browser = new HeadlessBrowser()) {
            browser.open(server.page() + "#/consumers");
            String table = "[aria-label='Consumer groups (XREADGROUP)']";
            browser.await(table, ids.get(1));
            assertThat(browser.textOf(table)).contains(STREAM, GROUP);

            browser.click(table + " button");

            browser.await(table, "none");
        }
        assertThat(client.callWithText("XAUTOCLAIM", STREAM, GROUP, "w", "3600000", "0", "JUSTID"))
                .contains(ids.get(0), ids.get(1))
                .doesNotContain(ids.get(2));
    }
}
