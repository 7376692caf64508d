package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.TestServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the monitoring commands SLOWLOG, LATENCY, PUBSUB, CLIENT KILL and COMMAND GETKEYS. */
class MonitoringCommandsTest extends AbstractServerTest<TestServer> {
    private static final String KEY = "550e8400-e29b-41d4-a716-446655440000";
    private static final Pattern ADDRESS = Pattern.compile(" addr=(\\S+) ");

    @Override
    protected TestServer newServer() throws IOException {
        return new TestServer();
    }

    @Test
    void slowLog_recordsCommandsAboveTheConfiguredThreshold() throws IOException {
        client.call("CLIENT", "SETNAME", "app");
        assertThat(client.call("CONFIG", "GET", "slowlog-*"))
                .isEqualTo(
                        array(
                                "slowlog-log-slower-than", "100000",
                                "slowlog-max-len", "128"));
        assertThat(client.call("SLOWLOG", "LEN")).isEqualTo(":0\r\n");

        client.call("CONFIG", "SET", "slowlog-log-slower-than", "0", "SLOWLOG-MAX-LEN", "3");
        client.call("eappend", "s", "E", "PAYLOAD", "x".repeat(130));
        client.call("ESVER", "s");
        client.call("AUTH", "default", "secret");
        client.call("HELLO", "2", "AUTH", "default", "secret");
        client.call("EREAD", "BLOCK", "1", "STREAMS", "s", "9");
        client.call("PING");
        client.call("CONFIG", "SET", "slowlog-log-slower-than", "-1");

        assertThat(client.call("SLOWLOG", "LEN")).isEqualTo(":3\r\n");
        String entries = client.call("SLOWLOG", "GET", "-1");
        assertThat(entries)
                .startsWith("*3\r\n*6\r\n:")
                .containsPattern(
                        String.join(
                                "\r\n",
                                List.of(
                                        "\\*6",
                                        ":3",
                                        ":\\d{10}",
                                        ":\\d+",
                                        "\\*1",
                                        "\\$4",
                                        "PING",
                                        "\\$\\d+",
                                        "127.0.0.1:\\d+",
                                        "\\$3",
                                        "app",
                                        "")))
                .contains(
                        array("ESVER", "s"), array("eappend", "s", "E", "PAYLOAD", "(130 bytes)"));
        assertThat(client.call("SLOWLOG", "GET", "1")).startsWith("*1\r\n*6\r\n:3\r\n");
        assertThat(client.call("SLOWLOG", "RESET")).isEqualTo("+OK\r\n");
        assertThat(client.call("SLOWLOG", "GET")).isEqualTo("*0\r\n");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "SLOWLOG GET -2; ERR count should be greater than or equal to -1",
                "CONFIG SET slowlog-max-len 10001; ERR CONFIG SET failed (possibly related to"
                        + " argument 'slowlog-max-len') - argument must be between 0 and 10000"
                        + " inclusive",
                "CONFIG SET slowlog-max-len 5 slowlog-log-slower-than x; ERR CONFIG SET failed"
                        + " (possibly related to argument 'slowlog-log-slower-than') - argument"
                        + " must be between -1 and 86400000000 inclusive",
                "LATENCY DOCTOR; ERR the latency monitor is not supported: use SLOWLOG GET for slow"
                    + " commands, and LATENCY HISTOGRAM or INFO latencystats for the latency of all"
                    + " commands",
                "CLIENT KILL 1.2.3.4:5; ERR No such client",
                "CLIENT KILL ID 0; ERR client-id should be greater than 0",
                "CLIENT KILL TYPE x; ERR Unknown client type 'x'",
                "CLIENT KILL USER bob; ERR No such user 'bob'",
                "CLIENT KILL ID 1 SKIPME; ERR syntax error",
                "CLIENT KILL ID 1 WHAT 2; ERR syntax error",
                "COMMAND GETKEYS nosuch x; ERR Invalid command specified",
                "COMMAND GETKEYS ESCAN s; ERR Invalid number of arguments specified for command",
                "COMMAND GETKEYS EMAPPEND x s E; ERR Invalid arguments specified for command",
                "COMMAND GETKEYS EGET x; ERR The command has no key arguments",
                "PUBSUB SHARDCHANNELS; ERR unknown subcommand 'SHARDCHANNELS'. Try PUBSUB HELP."
            })
    void invalidRequests_getRedisErrorTexts(String request, String error) throws IOException {
        assertThat(client.call(request.split(" "))).isEqualTo("-" + error + "\r\n");
        assertThat(client.call("CONFIG", "GET", "slowlog-max-len")).contains("\r\n128\r\n");
    }

    @Test
    void latencyHistogram_countsEachCall() throws IOException {
        client.call("ESVER", "s");
        client.call("ESVER", "s");
        client.call("ECHO", "x");

        assertThat(client.call("LATENCY", "HISTOGRAM", "esver", "eget"))
                .startsWith(
                        String.join(
                                "\r\n",
                                List.of(
                                        "*2",
                                        "$5",
                                        "esver",
                                        "*4",
                                        "$5",
                                        "calls",
                                        ":2",
                                        "$14",
                                        "histogram_usec",
                                        "*")))
                .endsWith(":2\r\n");
        assertThat(client.call("LATENCY", "HISTOGRAM")).contains("\r\necho\r\n", "\r\nesver\r\n");
    }

    @Test
    void pubSub_reportsTheSubscriptionsOfAllConnections() throws IOException {
        try (RespClient one = server.connect();
                RespClient two = server.connect()) {
            one.call("SUBSCRIBE", "sierra:stream:s");
            two.call("SUBSCRIBE", "sierra:stream:s");
            two.call("SUBSCRIBE", "news");
            two.call("PSUBSCRIBE", "n*");

            assertThat(client.call("PUBSUB", "CHANNELS")).startsWith("*2\r\n").contains("news");
            assertThat(client.call("PUBSUB", "CHANNELS", "sierra:*"))
                    .isEqualTo(array("sierra:stream:s"));
            assertThat(client.call("PUBSUB", "NUMSUB", "sierra:stream:s", "news", "none"))
                    .isEqualTo(
                            String.join(
                                    "\r\n",
                                    List.of(
                                            "*6",
                                            "$15",
                                            "sierra:stream:s",
                                            ":2",
                                            "$4",
                                            "news",
                                            ":1",
                                            "$4",
                                            "none",
                                            ":0",
                                            "")));
            assertThat(client.call("PUBSUB", "NUMSUB")).isEqualTo("*0\r\n");
            assertThat(client.call("PUBSUB", "NUMPAT")).isEqualTo(":1\r\n");
        }
    }

    @Test
    void clientKill_closesMatchingConnections() throws IOException {
        try (RespClient one = server.connect();
                RespClient two = server.connect();
                RespClient three = server.connect()) {
            String id = one.call("CLIENT", "ID").strip().substring(1);
            two.call("SUBSCRIBE", "x");

            assertThat(client.call("CLIENT", "LIST", "ID", id))
                    .contains("id=" + id + " ")
                    .doesNotContain("cmd=subscribe");
            assertThat(client.call("CLIENT", "KILL", addressIn(three.call("CLIENT", "INFO"))))
                    .isEqualTo("+OK\r\n");
            assertEnds(three);
            assertThat(client.call("CLIENT", "KILL", "TYPE", "pubsub")).isEqualTo(":1\r\n");
            assertEnds(two);
            assertThat(client.call("CLIENT", "KILL", "ID", id, "MAXAGE", "3600"))
                    .isEqualTo(":0\r\n");
            assertThat(client.call("CLIENT", "KILL", "ID", id)).isEqualTo(":1\r\n");
            assertEnds(one);
        }
    }

    @Test
    void clientKill_ofOwnConnection_repliesBeforeClosing() throws IOException {
        assertThat(client.call("CLIENT", "KILL", "USER", "default")).isEqualTo(":0\r\n");
        assertThat(client.call("CLIENT", "KILL", "USER", "default", "SKIPME", "no"))
                .isEqualTo(":1\r\n");
        assertEnds(client);
    }

    @Test
    void commandGetKeys_findsTheStreams() throws IOException {
        assertThat(getKeys("EAPPEND s E PAYLOAD x")).isEqualTo(array("s"));
        assertThat(getKeys("EMAPPEND " + KEY + " s E PAYLOAD x t E")).isEqualTo(array("s", "t"));
        assertThat(getKeys("EREAD COUNT 5 STREAMS a b 0 0")).isEqualTo(array("a", "b"));
        assertThat(getKeys("ESUB a b FROM 0")).isEqualTo(array("a", "b"));
        assertThat(getKeys("exists a b c")).isEqualTo(array("a", "b", "c"));
    }

    @ParameterizedTest
    @CsvSource({
        "SLOWLOG, GET [<count>]",
        "CLIENT, SETNAME <connection-name>",
        "PUBSUB, NUMSUB [<channel> …]"
    })
    void help_listsTheSubcommands(String command, String line) throws IOException {
        String help = client.call(command, "HELP");

        assertThat(new String(help.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8))
                .contains("\r\n" + command + " <subcommand> ", "\r\n" + line + "\r\n");
    }

    private String getKeys(String command) throws IOException {
        return client.call(("COMMAND GETKEYS " + command).split(" "));
    }

    private static String addressIn(String clientInfo) {
        Matcher address = ADDRESS.matcher(clientInfo);
        assertThat(address.find()).isTrue();
        return address.group(1);
    }

    private static void assertEnds(RespClient killed) throws IOException {
        assertThat(killed.readUntilKilled()).isEmpty();
    }

    private static String array(String... elements) {
        return RespClient.request(elements);
    }
}
