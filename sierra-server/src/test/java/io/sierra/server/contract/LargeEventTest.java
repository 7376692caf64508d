package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.netty.buffer.PooledByteBufAllocator;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.PollingSupport;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;

/** Tests large events, which are sent in chunks, and the order of the frames around them. */
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
class LargeEventTest {
    private static final int MEBIBYTE = 1 << 20;

    /** Non-repeating text, with characters that JSON escapes. */
    private static final String PAYLOAD = numbered(3 * MEBIBYTE);

    private static final String METADATA = numbered(2 * MEBIBYTE + 7);

    private RealServer server;
    private RespClient client;
    private String id;

    @BeforeEach
    void start() throws IOException {
        server = RealServer.withLongSegments();
        client = server.connect();
        RespReply appended =
                RespReply.parse(
                        client.call("EAPPEND", "s", "E", "PAYLOAD", PAYLOAD, "METADATA", METADATA));
        id = appended.get("event_id").string();
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    @Test
    void everyReadCommand_returnsLargeEventsIntact() throws IOException {
        String partition =
                RespReply.parse(client.call("EGET", id)).get("partition_id").number() + "";
        for (String protocol : List.of("2", "3")) {
            client.call("HELLO", protocol);
            assertIsWhole(RespReply.parse(client.call("EGET", id)));
            assertIsWhole(RespReply.parse(client.call("ESCAN", "s", "-", "+")).events().getFirst());
            assertIsWhole(
                    RespReply.parse(client.call("EPSCAN", partition, "-", "+"))
                            .events()
                            .getFirst());
            assertThat(client.call("EREAD", "STREAMS", "s", "0")).contains(PAYLOAD, METADATA);
            assertThat(client.call("EPREAD", "PARTITIONS", partition, "0"))
                    .contains(PAYLOAD, METADATA);
        }
        client.call("ESUB", "s", "FROM", "0");
        assertThat(client.readFrame()).startsWith(">3\r\n+subscribe");
        assertIsWhole(RespReply.parse(client.readFrame()).elements().getLast());
    }

    @Test
    @SystemTest
    void everyStreamCommand_returnsLargeEntriesIntact() throws IOException {
        String zeros = "\0".repeat(2 * MEBIBYTE);
        String first = RespClient.request("text", PAYLOAD, "empty", "");
        String second = RespClient.request("zeros", zeros);
        client.call("XADD", "t", "*", "text", PAYLOAD, "empty", "");
        client.call("XADD", "t", "*", "zeros", zeros);
        client.call("XGROUP", "CREATE", "t", "g", "0");

        for (String line :
                List.of(
                        "XRANGE t - +",
                        "XREVRANGE t + -",
                        "XINFO STREAM t",
                        "XINFO STREAM t FULL")) {
            String reply = client.call(line.split(" ", -1));
            assertThat(reply.contains(first) && reply.contains(second)).as(line).isTrue();
        }
        for (String line : List.of("XREAD STREAMS t 0", "XREADGROUP GROUP g c STREAMS t >")) {
            assertThat(client.call(line.split(" ", -1)).endsWith(first)).as(line).isTrue();
        }
    }

    @Test
    void jsonFormat_returnsLargeEventsIntact() throws IOException {
        client.call("SUBSCRIBE", "sierra:stream:s?from=0");
        String message = RespReply.parse(client.readFrame()).elements().getLast().string();
        JsonNode event = new ObjectMapper().readTree(message.getBytes(StandardCharsets.ISO_8859_1));

        assertThat(event.get("payload").asText().equals(PAYLOAD)).isTrue();
        assertThat(event.get("metadata").asText().equals(METADATA)).isTrue();
        assertThat(event.get("payload_encoding").asText()).isEqualTo("text");
    }

    @Test
    void repliesAndPushesAfterALargeEvent_stayInOrder() throws IOException {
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
            assertIsWhole(RespReply.parse(nextReply(pushes)));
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

    /** Fully buffered replies would take at least 5 MiB each. */
    @Test
    @SystemTest
    void clientsThatDoNotRead_useLittleMemory() throws IOException {
        List<RespClient> stalled = new ArrayList<>();
        try {
            for (int i = 0; i < 50; i++) {
                RespClient greedy = new RespClient(server.address(), 4096);
                stalled.add(greedy);
                greedy.send("EGET", id);
                greedy.send("EREAD", "STREAMS", "s", "0");
                greedy.send("SUBSCRIBE", "sierra:stream:s?from=0");
            }
            for (int i = 0; i < 10; i++) {
                assertIsWhole(RespReply.parse(client.call("EGET", id)));
            }
            assertThat(PooledByteBufAllocator.DEFAULT.pinnedDirectMemory())
                    .isLessThan(50L * MEBIBYTE);
            RespClient late = stalled.getFirst();
            assertIsWhole(RespReply.parse(late.readFrame()));
            assertThat(late.readFrame()).contains(PAYLOAD);
            assertThat(late.readFrame()).contains("subscribe");
            assertThat(late.readFrame()).contains("sierra:stream:s?from=0");
        } finally {
            for (RespClient greedy : stalled) {
                greedy.close();
            }
        }
        assertThat(client.call("PING")).isEqualTo("+PONG\r\n");
    }

    @Test
    @SystemTest
    void disconnectDuringALargeEvent_leaksNothing() throws IOException {
        for (int i = 0; i < 100; i++) {
            RespClient greedy = new RespClient(server.address(), 4096);
            greedy.send("EGET", id);
            assertThat(greedy.readOnce()).startsWith("*22\r\n");
            greedy.reset();
        }
        while (!client.call("INFO", "clients").contains("connected_clients:1\r\n")) {
            PollingSupport.pause();
        }
        assertThat(PooledByteBufAllocator.DEFAULT.pinnedDirectMemory()).isLessThan(MEBIBYTE);
    }

    private static void assertIsWhole(RespReply event) {
        // isEqualTo would print megabytes of text on failure.
        assertThat(event.get("payload").string().equals(PAYLOAD)).isTrue();
        assertThat(event.get("metadata").string().equals(METADATA)).isTrue();
    }

    /** Returns the next frame that is not a push, and adds any pushes before it to the list. */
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
