package io.sierra.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RespClient;
import io.sierra.testing.ServerProcess;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests clients that demand more memory than a small heap has. The server must stay alive and keep
 * serving other clients. It runs as a separate process because it exits when out of memory.
 */
@Timeout(value = 120, threadMode = ThreadMode.SEPARATE_THREAD)
@SystemTest
class SmallHeapTest {
    private static final String HEAP = "128m";
    private static final int MEBIBYTE = 1 << 20;

    /** The size of a large payload, relative to the test server's memory budget of 48 MiB. */
    private static final int LONG_BYTES = 20 * MEBIBYTE;

    private static final String USED_UP =
            "-MAILBOXFULL limits.memory_bytes is used up: all clients share 50331648 bytes; nothing"
                    + " was done, try again\r\n";

    @TempDir Path directory;

    private ServerProcess server;

    @BeforeEach
    void start() throws IOException {
        server = ServerLauncher.startWithHeap(directory, HEAP);
    }

    @AfterEach
    void stop() {
        server.close();
    }

    /** A zero byte takes six characters in JSON. */
    @Test
    void largeEvent_reachesJsonSubscribersIntact_beforeAndAfterRestart() throws Exception {
        String payload = "\0".repeat(10 * MEBIBYTE);
        try (RespClient client = new RespClient(server.address())) {
            assertThat(client.call("EAPPEND", "x", "E", "PAYLOAD", payload)).startsWith("*12");
            assertThat(client.call("EAPPEND", "x", "E", "PAYLOAD", "next")).startsWith("*12");
        }
        readAsJson("SUBSCRIBE", "sierra:stream:x?from=0");
        assertThat(server.terminate()).isZero();
        server = ServerLauncher.startWithHeap(directory, HEAP);
        readAsJson("SUBSCRIBE", "sierra:stream:x?from=0");
        readAsJson("PSUBSCRIBE", "sierra:stream:x*?from=0");
        assertServes();
    }

    private void readAsJson(String command, String name) throws IOException {
        try (RespClient subscriber = new RespClient(server.address())) {
            assertThat(subscriber.call(command, name)).contains("subscribe");
            String message = subscriber.readFrame();
            assertThat(message.length()).isGreaterThan(60 * MEBIBYTE);
            assertThat(
                            message.endsWith(
                                    "\\u0000\",\"metadata_encoding\":\"text\",\"payload_encoding\":\"text\"}\r\n"))
                    .isTrue();
            assertThat(subscriber.readFrame()).contains("\"cursor\":1", "\"payload\":\"next\"");
        }
    }

    @Test
    void concurrentLargeAppends_areStoredOrRejected_andKeepConnectionsOpen() throws Exception {
        String payload = "x".repeat(LONG_BYTES);
        List<String> replies =
                callConcurrently(6, client -> client.call("EAPPEND", "x", "E", "PAYLOAD", payload));

        assertThat(replies)
                .allSatisfy(reply ->
                        assertThat(reply).matches("(?s)\\*12\r\n.*|" + "\\Q" + USED_UP + "\\E"));
        try (RespClient client = new RespClient(server.address())) {
            for (int i = 0; i < 4; i++) {
                assertThat(client.call("EAPPEND", "x", "E", "PAYLOAD", payload)).startsWith("*12");
            }
        }
        assertServes();
    }

    @Test
    void tooManyEventsInOneCommand_areRejectedBeforeAllocation() throws Exception {
        String request =
                "*1000002\r\n$8\r\nEMAPPEND\r\n$36\r\n550e8400-e29b-41d4-a716-446655440000\r\n"
                        + "$1\r\ns\r\n$1\r\nE\r\n".repeat(500_000);
        List<String> replies =
                callConcurrently(
                        3,
                        client -> {
                            client.sendRaw(request);
                            return client.readFrame();
                        });

        assertThat(replies).allSatisfy(reply -> assertThat(reply).contains("limits.memory_bytes"));
        assertServes();
    }

    @Test
    void largeEventsForStalledClients_doNotAffectOtherClients() throws Exception {
        String payload = "x".repeat(LONG_BYTES);
        List<RespClient> stalled = new ArrayList<>();
        try (RespClient client = new RespClient(server.address())) {
            client.call("HELLO", "3");
            String appended = client.call("EAPPEND", "x", "E", "PAYLOAD", payload);
            String id =
                    appended.substring(appended.indexOf("+event_id\r\n+") + 12).substring(0, 36);
            for (int i = 0; i < 40; i++) {
                for (String[] command :
                        new String[][] {
                            {"EGET", id},
                            {"ESCAN", "x", "-", "+"},
                            {"EREAD", "STREAMS", "x", "0"},
                            {"ESUB", "x", "FROM", "0"},
                            {"EPSUB", "*", "FROM", "0"},
                            {"SUBSCRIBE", "sierra:all?from=0"}
                        }) {
                    RespClient greedy = new RespClient(server.address(), 4096);
                    stalled.add(greedy);
                    greedy.sendRaw("HELLO 3\r\n");
                    greedy.send(command);
                }
            }
            for (int i = 0; i < 5; i++) {
                assertThat(client.call("EGET", id).length()).isGreaterThan(LONG_BYTES);
                assertThat(client.call("EAPPEND", "x", "E", "PAYLOAD", payload)).startsWith("%6");
            }
            assertServes();
        } finally {
            for (RespClient greedy : stalled) {
                greedy.close();
            }
        }
        assertServes();
    }

    private interface ClientCall {
        String on(RespClient client) throws IOException;
    }

    /** Runs a call on {@code count} clients concurrently, and checks that each remains usable. */
    private List<String> callConcurrently(int count, ClientCall call) throws Exception {
        List<Future<String>> calls = new ArrayList<>();
        try (ExecutorService threads = Executors.newFixedThreadPool(count)) {
            for (int i = 0; i < count; i++) {
                calls.add(
                        threads.submit(() -> {
                            try (RespClient client = new RespClient(server.address())) {
                                String reply = call.on(client);
                                assertThat(client.call("PING")).isEqualTo("+PONG\r\n");
                                return reply;
                            }
                        }));
            }
        }
        List<String> replies = new ArrayList<>();
        for (Future<String> future : calls) {
            replies.add(future.get());
        }
        return replies;
    }

    private void assertServes() throws IOException {
        assertThat(server.isAlive()).as("%s", server.log()).isTrue();
        try (RespClient client = new RespClient(server.address())) {
            assertThat(client.call("EAPPEND", "small", "E", "PAYLOAD", "p")).startsWith("*12");
            assertThat(client.call("ESCAN", "small", "-", "+")).startsWith("*4");
        }
    }
}
