package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests replies with more entries than a page holds, which are sent in pieces. */
@IntegrationTest
class LongRangeTest extends AbstractServerTest<RealServer> {
    /** Entries of 100 KB that together exceed the socket buffers. */
    private static final int LARGE_ENTRIES = 150;

    @Override
    protected RealServer newServer() throws IOException {
        return RealServer.withLongSegments(settings -> settings.pageBytes = 10_000);
    }

    /** Adds the entries 1-0, 2-1, 3-2 and so on. */
    private static void fill(RespClient writer, int count, int valueBytes) throws IOException {
        for (int i = 1; i <= count; i++) {
            writer.send("XADD", "s", i + "-*", "data", "x".repeat(valueBytes));
        }
        for (int i = 1; i <= count; i++) {
            assertThat(RespReply.read(writer).string()).isEqualTo(i + "-" + (i - 1));
        }
    }

    private static List<String> ids(int firstMillis, int lastMillis) {
        return IntStream.rangeClosed(firstMillis, lastMillis)
                .mapToObj(millis -> millis + "-" + (millis - 1))
                .toList();
    }

    private static List<String> ids(RespReply entries) {
        return entries.elements().stream()
                .map(entry -> entry.elements().getFirst().string())
                .toList();
    }

    private RespReply call(String line) throws IOException {
        return RespReply.parse(client.call(line.split(" ", -1)));
    }

    @Test
    void range_isReturnedWhole() throws IOException {
        fill(client, 300, 500);
        assertThat(ids(call("XRANGE s - +"))).isEqualTo(ids(1, 300));
        assertThat(ids(call("XRANGE s - + COUNT 200"))).isEqualTo(ids(1, 200));
        assertThat(ids(call("XRANGE s 50 250"))).isEqualTo(ids(50, 250));
        assertThat(ids(call("XREVRANGE s + -"))).isEqualTo(ids(1, 300).reversed());
        assertThat(ids(call("XREVRANGE s 250 - COUNT 99"))).isEqualTo(ids(152, 250).reversed());

        call("EERASE s 100 299");
        assertThat(ids(call("XRANGE s - +"))).isEqualTo(ids(1, 100));
        assertThat(ids(call("XREVRANGE s + - COUNT 60"))).isEqualTo(ids(41, 100).reversed());
    }

    @Test
    void xinfoStreamFull_listsTheGroupsAfterAllEntries() throws IOException {
        fill(client, 100, 500);
        call("XGROUP CREATE s workers 0");
        client.sendRaw("XINFO STREAM s FULL COUNT 0\r\nPING\r\n");

        List<RespReply> info = RespReply.read(client).elements();
        assertThat(ids(info.get(15))).isEqualTo(ids(1, 100));
        assertThat(info.get(17).elements().getFirst().elements().get(1).string())
                .isEqualTo("workers");
        assertThat(client.readFrame()).isEqualTo("+PONG\r\n");
    }

    @Test
    void pipeline_keepsItsOrderAndHidesLaterWrites() throws IOException {
        fill(client, 100, 500);
        client.sendRaw(
                """
                XRANGE s - +\r
                PING\r
                XREVRANGE s + -\r
                XLEN s\r
                XADD s 101-* a b\r
                XRANGE s - +\r
                EERASE s 0 49\r
                XRANGE s - +\r
                """);

        assertThat(ids(RespReply.read(client))).isEqualTo(ids(1, 100));
        assertThat(client.readFrame()).isEqualTo("+PONG\r\n");
        assertThat(ids(RespReply.read(client))).isEqualTo(ids(1, 100).reversed());
        assertThat(RespReply.read(client).number()).isEqualTo(100);
        assertThat(RespReply.read(client).string()).isEqualTo("101-100");
        assertThat(ids(RespReply.read(client))).isEqualTo(ids(1, 101));
        assertThat(RespReply.read(client).isError()).isFalse();
        assertThat(ids(RespReply.read(client))).isEqualTo(ids(51, 101));
    }

    @Test
    @SystemTest
    void erasureDuringTheReply_closesTheConnection() throws IOException {
        fill(client, LARGE_ENTRIES, 100_000);
        call("XADD s * secret secret");
        call("XADD s * a b");
        try (RespClient reader = server.connect()) {
            reader.sendRaw("XRANGE s - + COUNT " + (LARGE_ENTRIES + 1) + "\r\nPING\r\n");
            assertThat(reader.readOnce()).startsWith("*" + (LARGE_ENTRIES + 1) + "\r\n");
            assertThat(call("EERASE s " + LARGE_ENTRIES + " " + LARGE_ENTRIES).isError()).isFalse();

            String rest = reader.readToEnd();
            assertThat(List.of("secret", "\r\nb\r\n", "PONG", "ERR")).noneMatch(rest::contains);
        }
    }

    @Test
    @SystemTest
    void trimDuringTheReply_deliversAllEntriesOrClosesTheConnection() throws IOException {
        fill(client, LARGE_ENTRIES, 100_000);
        try (RespClient reader = server.connect()) {
            reader.sendRaw("XREVRANGE s + -\r\nPING\r\nQUIT\r\n");
            String start = reader.readOnce();
            assertThat(call("XTRIM s MAXLEN 1").number()).isEqualTo(LARGE_ENTRIES - 1);

            String reply = (start + reader.readToEnd()).replace("x", "");
            assertThat(reply).startsWith("*" + LARGE_ENTRIES + "\r\n").doesNotContain("ERR");
            if (reply.contains("PONG")) { // compaction has not removed the entries yet
                assertThat(ids(RespReply.parse(reply.replace("$100000", "$0"))))
                        .isEqualTo(ids(1, LARGE_ENTRIES).reversed());
            }
        }
    }

    @Test
    @SystemTest
    void nodeWithoutAReplica_returnsTheWholeRange(@TempDir Path directory) throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 3, 1)) {
            cluster.startAll();
            try (RespClient writer = cluster.connect(0)) {
                fill(writer, 300, 10_000);
            }
            for (int node = 0; node < 3; node++) {
                try (RespClient reader = cluster.connect(node)) {
                    reader.sendRaw("ESVER s\r\n");
                    assertThat(RespReply.read(reader).number()).isEqualTo(299);
                    reader.sendRaw("XRANGE s - +\r\nXREVRANGE s 280 20\r\n");
                    assertThat(ids(RespReply.read(reader))).isEqualTo(ids(1, 300));
                    assertThat(ids(RespReply.read(reader))).isEqualTo(ids(20, 280).reversed());
                }
            }
        }
    }
}
