package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.netty.buffer.PooledByteBufAllocator;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.Reply;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.Polling;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;

/** Events that are sent in pieces, and frames before, between and after them. */
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
class LongEventsTest {
    private static final int MEBIBYTE = 1 << 20;

    /** Text in which no two places look alike, with characters that JSON escapes. */
    private static final String PAYLOAD = numbered(3 * MEBIBYTE);

    private static final String METADATA = numbered(2 * MEBIBYTE + 7);

    private RealServer server;
    private RespClient client;
    private String id;

    @BeforeEach
    void start() throws IOException {
        server = RealServer.withLongSegments();
        client = server.connect();
        Reply appended =
                Reply.parse(
                        client.call("EAPPEND", "s", "E", "PAYLOAD", PAYLOAD, "METADATA", METADATA));
        id = appended.get("event_id").string();
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    @Test
    void everyRead_givesAllOfThem() throws IOException {
        String partition = Reply.parse(client.call("EGET", id)).get("partition_id").number() + "";
        for (String protocol : List.of("2", "3")) {
            client.call("HELLO", protocol);
            assertIsWhole(Reply.parse(client.call("EGET", id)));
            assertIsWhole(Reply.parse(client.call("ESCAN", "s", "-", "+")).events().getFirst());
            assertIsWhole(
                    Reply.parse(client.call("EPSCAN", partition, "-", "+")).events().getFirst());
            assertThat(client.call("EREAD", "STREAMS", "s", "0")).contains(PAYLOAD, METADATA);
            assertThat(client.call("EPREAD", "PARTITIONS", partition, "0"))
                    .contains(PAYLOAD, METADATA);
        }
        client.call("ESUB", "s", "FROM", "0");
        assertThat(client.readFrame()).startsWith(">3\r\n+subscribe");
        assertIsWhole(Reply.parse(client.readFrame()).elements().getLast());
    }

    @Test
    void json_hasAllOfThem() throws IOException {
        client.call("SUBSCRIBE", "sierra:stream:s?from=0");
        String message = Reply.parse(client.readFrame()).elements().getLast().string();
        JsonNode event = new ObjectMapper().readTree(message.getBytes(StandardCharsets.ISO_8859_1));

        assertThat(event.get("payload").asText().equals(PAYLOAD)).isTrue();
        assertThat(event.get("metadata").asText().equals(METADATA)).isTrue();
        assertThat(event.get("payload_encoding").asText()).isEqualTo("text");
    }

    @Test
    void commandsAndPushesBehindThem_comeInOrder() throws IOException {
        client.call("HELLO", "3");
        client.call("EAPPEND", "s", "E", "PAYLOAD", "short");
        client.call("ESUB", "s", "FROM", "0");
        assertThat(client.readFrame()).startsWith(">3\r\n+subscribe");
        StringBuilder requests = new StringBuilder();
        for (int i = 0; i < 20; i++) {
            requests.append(RespClient.request("EGET", id));
            requests.append(RespClient.request("ECHO", "echo " + i));
            requests.append(RespClient.request("ESVER", "s"));
        }
        client.sendRaw(requests.toString());

        List<String> pushes = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            assertIsWhole(Reply.parse(nextReply(pushes)));
            assertThat(nextReply(pushes))
                    .isEqualTo("$" + ("echo " + i).length() + "\r\necho " + i + "\r\n");
            assertThat(nextReply(pushes)).isEqualTo(":1\r\n");
        }
        while (pushes.size() < 2) {
            pushes.add(client.readFrame());
        }
        assertThat(pushes.getFirst()).contains(PAYLOAD);
        assertThat(pushes.getLast()).endsWith("\r\n$5\r\nshort\r\n");
        assertThat(client.call("PING")).isEqualTo("+PONG\r\n");
    }

    /** Replies made whole would hold 5 MiB or more each. */
    @Test
    void clientsThatDoNotRead_holdLittle() throws IOException {
        List<RespClient> deaf = new ArrayList<>();
        try {
            for (int i = 0; i < 50; i++) {
                RespClient greedy = new RespClient(server.address(), 4096);
                deaf.add(greedy);
                greedy.send("EGET", id);
                greedy.send("EREAD", "STREAMS", "s", "0");
                greedy.send("SUBSCRIBE", "sierra:stream:s?from=0");
            }
            for (int i = 0; i < 10; i++) {
                assertIsWhole(Reply.parse(client.call("EGET", id)));
            }
            assertThat(PooledByteBufAllocator.DEFAULT.pinnedDirectMemory())
                    .isLessThan(50L * MEBIBYTE);
            RespClient late = deaf.getFirst();
            assertIsWhole(Reply.parse(late.readFrame()));
            assertThat(late.readFrame()).contains(PAYLOAD);
            assertThat(late.readFrame()).contains("subscribe");
            assertThat(late.readFrame()).contains("sierra:stream:s?from=0");
        } finally {
            for (RespClient greedy : deaf) {
                greedy.close();
            }
        }
        assertThat(client.call("PING")).isEqualTo("+PONG\r\n");
    }

    @Test
    void clientThatGoesInTheMiddleOfOne_leavesNothingBehind() throws IOException {
        for (int i = 0; i < 100; i++) {
            RespClient greedy = new RespClient(server.address(), 4096);
            greedy.send("EGET", id);
            assertThat(greedy.readOnce()).startsWith("*22\r\n");
            greedy.reset();
        }
        while (!client.call("INFO", "clients").contains("connected_clients:1\r\n")) {
            Polling.pause();
        }
        assertThat(PooledByteBufAllocator.DEFAULT.pinnedDirectMemory()).isLessThan(MEBIBYTE);
    }

    private static void assertIsWhole(Reply event) {
        // An assertion on the texts would print them.
        assertThat(event.get("payload").string().equals(PAYLOAD)).isTrue();
        assertThat(event.get("metadata").string().equals(METADATA)).isTrue();
    }

    /** The next frame that is no push. */
    private String nextReply(List<String> pushes) throws IOException {
        String frame = client.readFrame();
        while (frame.startsWith(">")) {
            pushes.add(frame);
            frame = client.readFrame();
        }
        return frame;
    }

    private static String numbered(int lengthBytes) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; text.length() < lengthBytes; i++) {
            text.append(i).append(i % 3 == 0 ? "\"\n" : " ");
        }
        return text.substring(0, lengthBytes);
    }
}
