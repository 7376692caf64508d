package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.TestServer;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests EXISTS, TYPE and GET, through which Redis tools see streams as keys. */
class KeyCommandsTest extends AbstractServerTest<TestServer> {
    private static final String KEY = "550e8400-e29b-41d4-a716-446655440000";

    @Override
    protected TestServer newServer() throws IOException {
        return new TestServer();
    }

    @Test
    void existingStream_isAKeyOfTypeStream() throws IOException {
        client.call("EAPPEND", "s", "E");
        client.call("EAPPEND", "t", "E");

        assertThat(client.call("EXISTS", "s")).isEqualTo(":1\r\n");
        assertThat(client.call("EXISTS", "s", "nosuch", "t", "s")).isEqualTo(":3\r\n");
        assertThat(client.call("TYPE", "s")).isEqualTo("+stream\r\n");
        assertThat(client.call("TTL", "s")).isEqualTo(":-1\r\n");
        assertThat(client.call("GET", "s"))
                .startsWith("-WRONGTYPE Operation against a key holding the wrong kind of value");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "nosuch",
                "",
                "\u00ff",
                "a key that is longer than the id of any stream can be, which is sixty-four bytes"
            })
    void unknownKey_doesNotExist(String key) throws IOException {
        client.call("EAPPEND", "s", "E");

        assertThat(client.call("EXISTS", key)).isEqualTo(":0\r\n");
        assertThat(client.call("EXISTS", "s", key)).isEqualTo(":1\r\n");
        assertThat(client.call("TYPE", key)).isEqualTo("+none\r\n");
        assertThat(client.call("GET", key)).isEqualTo("$-1\r\n");
    }

    @Test
    void streamWithCustomPartitionKey_exists() throws IOException {
        client.call("EMAPPEND", KEY, "s", "E", "t", "E");

        assertThat(client.call("ESVER", "s")).isEqualTo("$-1\r\n");
        assertThat(client.call("EXISTS", "s", "t", "u")).isEqualTo(":2\r\n");
        assertThat(client.call("TYPE", "t")).isEqualTo("+stream\r\n");
    }

    @Test
    void pipelinedKeyCommands_seeOnlyEarlierAppends() throws IOException {
        client.sendRaw(
                RespClient.request("EXISTS", "s", "t")
                        + RespClient.request("EAPPEND", "s", "E")
                        + RespClient.request("EXISTS", "s", "t")
                        + RespClient.request("TYPE", "s")
                        + RespClient.request("EAPPEND", "t", "E")
                        + RespClient.request("GET", "s")
                        + RespClient.request("PING"));

        assertThat(client.readFrame()).isEqualTo(":0\r\n");
        assertThat(client.readFrame()).startsWith("*12\r\n");
        assertThat(client.readFrame()).isEqualTo(":1\r\n");
        assertThat(client.readFrame()).isEqualTo("+stream\r\n");
        assertThat(client.readFrame()).startsWith("*12\r\n");
        assertThat(client.readFrame()).startsWith("-WRONGTYPE ");
        assertThat(client.readFrame()).isEqualTo("+PONG\r\n");
        assertThat(client.call("INFO", "commandstats", "errorstats"))
                .contains("cmdstat_exists:calls=2,", "errorstat_WRONGTYPE:count=1\r\n");
    }

    /** StackExchange.Redis sends a GET when it connects. */
    @Test
    void get_succeedsWhileAPartitionIsOffline() throws IOException {
        server.node.failPartition(7);

        assertThat(client.call("GET", "__Booksleeve_TieBreak")).isEqualTo("$-1\r\n");
    }

    @Test
    void failedRead_returnsASingleError() throws IOException {
        server.node.failReadsWith("a test");

        assertThat(client.call("EXISTS", "s", "t", "u")).startsWith("-READERR ");
        server.node.failReadsWith(null);
        assertThat(client.call("EXISTS", "s", "t", "u")).isEqualTo(":0\r\n");
    }

    @Test
    void serverWithEvents_reportsANonEmptyKeyspace() throws IOException {
        client.call("EAPPEND", "s", "E");

        assertThat(client.call("DBSIZE")).isEqualTo(":1\r\n");
        assertThat(client.call("INFO")).contains("\r\nevents:1\r\n", "\r\ndb0:keys=1,");
    }
}
