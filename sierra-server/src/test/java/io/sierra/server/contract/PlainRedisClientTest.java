package io.sierra.server.contract;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what applications without a client library rely on: JSON replies, searches and keys. */
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
class PlainRedisClientTest {
    private static RealServer server;
    private static RespClient client;

    @AfterAll
    static void stop() throws IOException {
        client.close();
        server.close();
    }

    private static String call(String command) throws IOException {
        return client.call(new String(command.getBytes(UTF_8), ISO_8859_1).split(" "));
    }

    @BeforeAll
    static void start() throws IOException {
        server = new RealServer();
        client = server.connect();
    }

    private static JsonNode json(String command) throws IOException {
        String reply = call(command);
        return new ObjectMapper().readTree(reply.substring(reply.indexOf('\n')));
    }

    @Test
    void formatJson_returnsTheEventsOfTheFeed() throws IOException {
        call("EAPPEND j-1 A {\"n\":1}");
        call("EAPPEND j-1 B " + "\"".repeat(200_000));
        call("EAPPEND j-\"2 B " + "x".repeat(200_000));
        JsonNode first = json("EFEED STREAMPREFIX j-1 FORMAT JSON").get("events");
        JsonNode second = json("EFEED STREAMPREFIX j-\" FORMAT JSON").get("events");

        assertThat(first).hasSize(2);
        assertThat(json("ESCAN j-1 - + FORMAT JSON").get("events")).isEqualTo(first);
        for (JsonNode event : first) {
            assertThat(json("EGET " + event.get("event_id").asText() + " FORMAT JSON"))
                    .isEqualTo(event);
        }
        assertThat(json("EREAD FORMAT JSON STREAMS j-1 none j-\"2 0 0 0"))
                .containsExactly(first, second);
        JsonNode filtered = json("EREAD FORMAT JSON NAMES 1 B STREAMS none j-1 j-\"2 0 0 0");
        assertThat(filtered.get("none")).hasToString("{\"events\":[],\"next\":0}");
        assertThat(filtered.get("j-\"2").get("events")).isEqualTo(second);
        assertThat(call("ESCAN j-1 - + COUNT 1 NAMES 2 A B FORMAT JSON"))
                .endsWith("}],\"has_more\":true,\"next\":1}\r\n");
        assertThat(json("ESCAN none - + FORMAT JSON"))
                .hasToString("{\"events\":[],\"has_more\":false}");
        assertThat(call("EREAD FORMAT JSON STREAMS none 0"))
                .isEqualTo(call("EREAD STREAMS none 0"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "FORMAT",
                "FORMAT XML",
                "FORMAT JSON FORMAT JSON",
                "FORMAT JSON PREVIEW 1",
                "FORMAT JSON FIELDS 1 payload",
                "FIELDS 1 payload FORMAT JSON"
            })
    void invalidFormat_isRejected(String options) throws IOException {
        assertThat(call("ESCAN j - + " + options)).startsWith("-INVALIDARG").contains("FORMAT");
    }

    @ParameterizedTest
    @CsvSource({
        "gr\\u00f6\\u00DFe, GRÖßE, true",
        "gr\\u00f6e, r\\u00f6, true",
        "\\ud83d\\ude00!, 😀!, true",
        "a\\/b\\u0040c, a/b@c, true",
        "\\\\u00f6, ö, false",
        "x\\u00y, xy, false",
        "x\\y, xy, false"
    })
    void contains_decodesJsonEscapes(String stored, String text, boolean isFound)
            throws IOException {
        for (int padding : new int[] {0, 4_092}) {
            for (String field : List.of("PAYLOAD", "METADATA")) {
                String stream = "s" + UUID.randomUUID();
                client.call("EAPPEND", stream, "Noted", field, "-".repeat(padding) + stored);
                assertThat(call("ESCAN " + stream + " - + CONTAINS " + text).contains("Noted"))
                        .isEqualTo(isFound);
            }
        }
    }

    @Test
    void uuidInBraces_startsNoSecondStream() throws IOException {
        String id = "0198c5f1-0000-7000-8000-000000000001";
        String key = "{" + id + "}";
        client.sendRaw(
                RespClient.request("EAPPEND", id, "A")
                        + RespClient.request("EMAPPEND", key, id, "B")
                        + RespClient.request("EAPPEND", "other", "A"));

        assertThat(client.readFrame()).doesNotStartWith("-");
        assertThat(client.readFrame())
                .startsWith("-INVALIDARG")
                .contains(StreamId.of(id).defaultPartitionKey().toString());
        assertThat(client.readFrame()).doesNotStartWith("-");
        call("MULTI");
        assertThat(call("EAPPEND " + id + " B PARTITION_KEY " + key)).contains("second stream");
        assertThat(call("EXEC")).startsWith("-EXECABORT");
    }

    @Test
    void uuidInBraces_worksIfUsedFromTheStart() throws IOException {
        String id = "0198c5f1-0000-7000-8000-000000000002";
        String append = "EMAPPEND {" + id + "} " + id + " A";

        assertThat(call(append)).doesNotStartWith("-");
        assertThat(call("EAPPEND " + id + " A")).doesNotStartWith("-");
        call("MULTI");
        call(append + " EXPECTED_VERSION 0");
        assertThat(call("EXEC")).startsWith("*1");
    }
}
