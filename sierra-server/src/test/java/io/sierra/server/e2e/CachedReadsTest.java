package io.sierra.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.config.CloneOptions;
import io.sierra.server.SierraServer;
import io.sierra.server.testing.GatedDevice;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.TestServer;
import io.sierra.server.testing.ThreadGate;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.deadline.DeadlineOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the reads that an event loop answers from the read cache. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class CachedReadsTest {
    private static final StoreOptions STORE =
            StoreOptions.defaults()
                    .withPartitioning(1, 1)
                    .withMaxMappings(1)
                    .withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);

    private final ThreadGate disk = new ThreadGate();
    @TempDir Path directory;
    private LocalNode node;
    private SierraServer server;
    private RespClient client;

    @BeforeEach
    void start() throws IOException {
        node =
                LocalNode.open(
                        NodeOptions.in(directory).withStore(STORE),
                        GatedDevice.withHeldReads(directory, "0000000000/data.evts", disk),
                        InstantSource.system(),
                        DeadlineOptions.DEFAULT,
                        /* zone= */ "",
                        CloneOptions.OFF);
        TestServer.Settings settings = new TestServer.Settings();
        settings.eventLoops = 1;
        settings.readerThreads = 1;
        server = SierraServer.start(node, settings.toOptions());
        client = new RespClient(server.localAddress());
    }

    @AfterEach
    void stop() throws IOException {
        disk.open();
        client.close();
        server.close();
        node.close();
    }

    private void append(String stream, String payload) throws IOException {
        assertThat(client.callWithText("EAPPEND", stream, "E", "PAYLOAD", payload))
                .doesNotStartWith("-");
    }

    /** Repeats a read until it is cached, and returns its reply, which must never change. */
    private String warm(String... command) throws IOException {
        String first = client.callWithText(command);
        for (int i = 0; i < 3; i++) {
            assertThat(client.callWithText(command)).isEqualTo(first);
        }
        return first;
    }

    @Test
    void answersCachedReadsAndAppendsWhileTheOnlyReaderWaitsForTheDisk() throws Exception {
        append("cold", "x".repeat(100_000));
        append("filler", "x".repeat(100_000));
        String appended = client.callWithText("EAPPEND", "größe", "E", "PAYLOAD", "first");
        String id = appended.replaceAll("(?s).*?([0-9a-f-]{36}).*", "$1");
        stop();
        start();
        List<String[]> reads =
                List.of(
                        new String[] {"ESCAN", "größe", "-", "+"},
                        new String[] {"XRANGE", "größe", "-", "+"},
                        new String[] {"ESVER", "größe"},
                        new String[] {"ESLIFE", "größe"},
                        new String[] {"EGET", id});
        List<String> replies = new ArrayList<>();
        for (String[] read : reads) {
            replies.add(warm(read));
        }

        disk.close();
        try (RespClient waiting = new RespClient(server.localAddress())) {
            waiting.send("ESCAN", "cold", "-", "+");
            RealCluster.await("the read reaches the disk", () -> disk.waiting() > 0);

            for (int i = 0; i < reads.size(); i++) {
                assertThat(client.callWithText(reads.get(i))).isEqualTo(replies.get(i));
            }
            assertThat(client.call("PING")).isEqualTo("+PONG\r\n");
            append("größe", "second");
            assertThat(client.callWithText(reads.getFirst())).contains("first", "second");

            disk.open();
            assertThat(waiting.readFrame()).contains("cold");
        }
    }

    @Test
    void countsTheHitsAndMissesOfCacheableReads() throws IOException {
        append("s", "first");
        warm("ESCAN", "s", "-", "+");
        warm("ESCAN", "s", "+", "-");

        assertThat(client.call("INFO", "stats"))
                .contains("read_cache_hits:2\r\n", "read_cache_misses:2\r\n");
    }

    @Test
    void cachesAStreamWhoseGenerationIsReadBeforeEachScan() throws IOException {
        append("s", "first");
        append("s", "second");

        for (int i = 0; i < 2; i++) {
            client.call("ESVER", "s");
            client.call("ESLIFE", "s");
            client.call("ESCAN", "s", "-", "+");
        }

        assertThat(client.call("INFO", "stats")).contains("read_cache_hits:3\r\n");
    }

    @Test
    void reportsTrimsAndDeletionsOfACachedStream() throws IOException {
        append("s", "first");
        append("s", "second");
        assertThat(cachedGeneration()).contains("begins\r\n:0", "first_version\r\n:0");

        client.call("ETRIM", "s", "BEFORE", "1");
        assertThat(cachedGeneration()).contains("begins\r\n:0", "first_version\r\n:1");

        client.call("ETRIM", "s", "ALL");
        assertThat(cachedGeneration())
                .contains("begins\r\n:2")
                .doesNotContain("first_version\r\n:");

        append("s", "third");
        assertThat(cachedGeneration()).contains("begins\r\n:2", "first_version\r\n:2");
    }

    private String cachedGeneration() throws IOException {
        String generation = warm("ESLIFE", "s");
        warm("ESCAN", "s", "-", "+");
        assertThat(warm("ESLIFE", "s")).isEqualTo(generation);
        return generation;
    }

    @Test
    void returnsAnEmptyRangeForAMissingStreamThatCannotHaveGroups() throws IOException {
        assertThat(warm("XRANGE", "s".repeat(255), "-", "+")).isEqualTo("*0\r\n");
    }

    @Test
    void keepsPipelinedReadsBetweenTheWritesOfTheirConnection() throws IOException {
        append("s", "first");
        warm("ESCAN", "s", "-", "+");
        String scan = RespClient.request("ESCAN", "s", "-", "+");

        client.sendRaw(
                scan
                        + RespClient.request("EAPPEND", "s", "E", "PAYLOAD", "second")
                        + scan
                        + RespClient.request("ETRIM", "s", "BEFORE", "1")
                        + scan);

        assertThat(client.readFrame()).contains("first").doesNotContain("second");
        assertThat(client.readFrame()).doesNotStartWith("-");
        assertThat(client.readFrame()).contains("first", "second");
        assertThat(client.readFrame()).doesNotStartWith("-");
        assertThat(client.readFrame()).contains("second").doesNotContain("first");
    }

    @Test
    void hidesCachedEventsFromAUserWhoMayNotReadThem() throws IOException {
        String appended = client.call("EAPPEND", "s", "E", "PAYLOAD", "secret");
        String id = appended.replaceAll("(?s).*?([0-9a-f-]{36}).*", "$1");
        assertThat(warm("ESCAN", "s", "-", "+")).contains("secret");
        assertThat(warm("EGET", id)).contains("secret");

        assertThat(client.call("ACL", "SETUSER", "ann", "on", ">password", "~other", "+@all"))
                .isEqualTo("+OK\r\n");
        assertThat(client.call("AUTH", "ann", "password")).isEqualTo("+OK\r\n");

        assertThat(warm("ESCAN", "s", "-", "+")).doesNotContain("secret");
        assertThat(warm("XRANGE", "s", "-", "+")).doesNotContain("secret");
        assertThat(warm("EGET", id)).doesNotContain("secret");
    }
}
