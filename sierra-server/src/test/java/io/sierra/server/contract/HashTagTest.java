package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that streams with the same hash tag share a partition key, which clients need not send. */
@IntegrationTest
class HashTagTest extends AbstractServerTest<RealServer> {
    private static final String OTHER_KEY = "550e8400-e29b-41d4-a716-446655440000";

    /** The default partition key of {@code order-1}. */
    private static final String KEY = "ed389b27-52a3-5d70-9099-7a11547b8e8c";

    @TempDir Path home;

    @Override
    protected RealServer newServer() throws IOException {
        return new RealServer();
    }

    private String call(String command, String stream) throws IOException {
        return call(client, command, stream);
    }

    /** Sends a command, with the placeholder {@code S} replaced by {@code stream}. */
    private static String call(RespClient client, String command, String stream)
            throws IOException {
        String[] words = command.split(" ");
        for (int i = 0; i < words.length; i++) {
            String word = words[i].replaceFirst("\\bS\\b", stream);
            byte[] utf8 = word.getBytes(StandardCharsets.UTF_8);
            words[i] = new String(utf8, StandardCharsets.ISO_8859_1);
        }
        return client.call(words);
    }

    @ParameterizedTest
    @ValueSource(strings = {"2", "3"})
    void streamsWithTheSameTag_canShareATransaction(String protocol) throws IOException {
        client.call("HELLO", protocol);
        client.call("MULTI");
        call("EAPPEND S OrderPlaced EXPECTED_VERSION empty", "{order-1}");
        call("EAPPEND S PaymentAsked EXPECTED_VERSION empty", "{order-1}:payment");
        assertThat(RespReply.parse(client.call("EXEC")).elements())
                .hasSize(2)
                .allMatch(reply -> reply.get("partition_key").string().equals(KEY));

        assertThat(call("EAPPEND S OrderPlaced EXPECTED_VERSION empty", "{order-1}"))
                .startsWith("-WRONGVER current stream version is 0 but expected empty");
        assertThat(call("EMAPPEND " + KEY + " S OrderPaid order-1 Noted", "{order-1}:payment"))
                .doesNotStartWith("-");
        assertThat(call("EMAPPEND " + KEY + " a E S E", "{order-2}"))
                .startsWith("-INVALIDARG partition key of stream {order-2} must be ");
        assertThat(RespReply.parse(client.call("EPSCAN", KEY, "-", "+")).events()).hasSize(4);
    }

    /** Whether a stream id has a tag is decided as in Redis Cluster. */
    @Test
    void everyCommand_findsATaggedStreamWithoutAPartitionKey() throws IOException {
        client.call("HELLO", "3");
        for (String stream :
                List.of(
                        "{order-1}",
                        "größe{客户}",
                        "{{a}}",
                        "{a{b}c}",
                        "{}",
                        "{}{a}",
                        "{a",
                        "a}",
                        "}{",
                        "｛a｝")) {
            assertThat(call("EAPPEND S E", stream)).startsWith("%6");
            assertThat(call("ESVER S", stream)).isEqualTo(":0\r\n");
            assertThat(call("ESCAN S - +", stream)).contains("event_name");
            assertThat(call("EREAD STREAMS S 0", stream)).contains("event_name");
            assertThat(call("EXISTS S", stream)).isEqualTo(":1\r\n");
            assertThat(call("TYPE S", stream)).isEqualTo("+stream\r\n");
            assertThat(call("TTL S", stream)).isEqualTo(":-1\r\n");
            assertThat(call("GET S", stream)).startsWith("-WRONGTYPE");
            assertThat(call("XLEN S", stream)).isEqualTo(":1\r\n");
            assertThat(call("XRANGE S - +", stream)).startsWith("*1\r\n");
            assertThat(call("XREVRANGE S + -", stream)).startsWith("*1\r\n");
            assertThat(call("XINFO STREAM S", stream)).startsWith("%10\r\n");
            assertThat(call("ESTREAMS PREFIX S", stream)).contains("partition_key");
            assertThat(call("KEYS S", stream)).startsWith("*1\r\n");
            assertThat(call("ESUB S FROM 0", stream)).startsWith("+");
            assertThat(client.readFrame()).contains("subscribe");
            assertThat(client.readFrame()).contains("event_name");
            assertThat(call("SUBSCRIBE sierra:stream:S?from=0", stream)).startsWith(">3\r\n");
            assertThat(client.readFrame()).contains("message", "event_id");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "EAPPEND S E PARTITION_KEY <key>",
                "EMAPPEND <key> S E",
                "ESCAN S - + PARTITION_KEY <key>",
                "ESVER S PARTITION_KEY <key>",
                "ESUB S PARTITION_KEY <key>",
                "EREAD PARTITION_KEY <key> STREAMS S 0",
                "SUBSCRIBE sierra:stream:S?pk=<key>"
            })
    void everyCommand_rejectsAWrongKey_andReportsTheCorrectKey(String command) throws IOException {
        client.call("HELLO", "3");
        assertThat(call(command.replace("<key>", OTHER_KEY), "{order-1}:payment"))
                .startsWith("-INVALIDARG ")
                .contains("must be " + KEY + ", the key of its tag, but got ");
        assertThat(call(command.replace("<key>", KEY), "{order-1}:payment")).doesNotStartWith("-");
        assertThat(call(command.replace("<key>", OTHER_KEY), "order-1")).doesNotStartWith("-");
    }

    @Test
    void tag_isAcceptedAsThePartitionKey() throws IOException {
        assertThat(client.call("EMAPPEND", "{order-1}", "order-1", "A", "{order-1}:payment", "B"))
                .contains(KEY);
        assertThat(client.call("EPSEQ", "{order-1}")).isEqualTo(":1\r\n");
        client.call("HELLO", "3");
        assertThat(client.call("EPSUB", "{order-1},0")).doesNotStartWith("-");
    }

    @Test
    void permissionForOneStream_doesNotExtendToOthersWithItsTag() throws IOException {
        client.call("ACL", "SETUSER", "bob", "on", "nopass", "~{order-1}", "+@all");
        client.call("EAPPEND", "{order-1}:payment", "Secret");
        try (RespClient bob = server.connect()) {
            bob.call("AUTH", "bob", "");
            assertThat(call(bob, "EAPPEND S E", "{order-1}")).startsWith("*12\r\n");
            assertThat(call(bob, "EAPPEND S E", "{order-1}:payment")).startsWith("-NOPERM");
            assertThat(call(bob, "EMAPPEND " + KEY + " {order-1} E S E", "{order-1}:payment"))
                    .startsWith("-NOPERM");
            assertThat(call(bob, "ESVER S", "{order-1}:payment")).startsWith("-NOPERM");
            assertThat(bob.call("EPSCAN", KEY, "-", "+")).doesNotContain("payment", "Secret");
        }
    }

    /** An older store derived the key from the whole stream id, or let the client choose. */
    @Test
    @SystemTest
    void importOfOlderExport_derivesPartitionKeysFromTags() throws IOException {
        String[] lines = {
            line("{order-1}", "c50a2b9c-7a2f-5bb4-8f8a-1b1d5b2f5b6e"),
            line("{order-1}:payment", OTHER_KEY),
            line("order-1", OTHER_KEY),
            line("{order-1}:größe", KEY),
            line("{order-1}", OTHER_KEY)
        };
        Path file = Files.write(home.resolve("events.jsonl"), List.of(lines));
        String address = "127.0.0.1:" + server.address().getPort();

        CommandLineResult run =
                CommandLineResult.of(
                        home, "import", file.toString(), "--address", address, "--skip-bad");
        assertThat(run.out()).contains("4 new, 0 already there, 1 failed");
        assertThat(run.err()).contains("line 5: partition_key differs from earlier lines");
        assertThat(RespReply.parse(client.call("EPSCAN", KEY, "-", "+")).events())
                .extracting(event -> event.get("partition_key").string())
                .containsExactly(KEY, KEY, KEY);
        assertThat(client.call("ESVER", "order-1", "PARTITION_KEY", OTHER_KEY)).isEqualTo(":0\r\n");

        Path exported = home.resolve("exported.jsonl");
        CommandLineResult.of(home, "export", "--address", address, "-o", exported.toString());
        assertThat(
                        CommandLineResult.of(
                                        home, "import", exported.toString(), "--address", address)
                                .out())
                .contains("0 new, 4 already there, 0 failed");
    }

    private static String line(String stream, String key) {
        return "{\"stream\":\"%s\",\"name\":\"E\",\"partition_key\":\"%s\"}".formatted(stream, key);
    }
}
