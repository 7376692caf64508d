package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.TestServer;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.PollingSupport;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;

/** Tests clients that each stay within their own limits, but together exceed the memory budget. */
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
@IntegrationTest
class MemoryBudgetTest {
    private static final int MEBIBYTE = 1 << 20;
    private static final int SCANS = 20;
    private static final String REJECTION =
            "-MAILBOXFULL limits.memory_bytes is used up: all clients share 4194304 bytes; nothing"
                    + " was done, try again\r\n";

    private final List<RespClient> clients = new ArrayList<>();
    private TestServer server;

    @BeforeEach
    void start() throws IOException {
        server = new TestServer(s -> s.memoryBytes = 4 * MEBIBYTE);
    }

    @AfterEach
    void stop() throws IOException {
        for (RespClient client : clients) {
            client.close();
        }
        server.close();
    }

    @Test
    void partialRequestsOverBudget_areRejected_andKeepConnectionsOpen() throws Exception {
        String start = "*5\r\n$7\r\nEAPPEND\r\n$1\r\ns\r\n$1\r\nE\r\n$7\r\nPAYLOAD\r\n$1500000\r\n";
        for (int i = 0; i < 10; i++) {
            connect(1 << 16).sendRaw(start + "x".repeat(MEBIBYTE));
        }
        // Otherwise a request that is read late could reuse a finished request's memory.
        awaitInput(10L * (start.length() + MEBIBYTE));
        assertServes();

        int rejected = 0;
        for (RespClient client : clients) {
            client.sendRaw("x".repeat(1_500_000 - MEBIBYTE) + "\r\n");
            String reply = client.readFrame();
            assertThat(reply)
                    .satisfiesAnyOf(
                            r -> assertThat(r).startsWith("*12"),
                            r -> assertThat(r).isEqualTo(REJECTION));
            rejected += reply.equals(REJECTION) ? 1 : 0;
            assertThat(client.call("PING")).isEqualTo("+PONG\r\n");
        }
        // The budget fits two requests, or only one if the others already hold part of it.
        assertThat(rejected).isBetween(8, 9);
    }

    /** Waits until the server has read {@code bytes} from other connections. */
    private void awaitInput(long bytes) throws IOException {
        Pattern counter = Pattern.compile("total_net_input_bytes:(\\d+)");
        try (RespClient observer = server.connect()) {
            for (long own = 0; ; PollingSupport.pause()) {
                own += RespClient.request("INFO", "stats").length();
                Matcher read = counter.matcher(observer.call("INFO", "stats"));
                assertThat(read.find()).isTrue();
                if (Long.parseLong(read.group(1)) - own >= bytes) {
                    return;
                }
            }
        }
    }

    @Test
    void disconnect_releasesTheMemoryOfPartialRequests() throws Exception {
        String half = "*2\r\n$4\r\nECHO\r\n$1500000\r\n" + "x".repeat(MEBIBYTE);
        String payload = "y".repeat(3 * MEBIBYTE);
        try (RespClient other = server.connect()) {
            do {
                connect(1 << 16).sendRaw(half);
            } while (!other.call("EAPPEND", "large", "E", "PAYLOAD", payload).equals(REJECTION));
        }
        for (RespClient client : clients) {
            client.close();
        }
        awaitMemoryFor(payload);
    }

    @Test
    void openTransactionsOverBudget_areRejected_andKeepConnectionsOpen() throws Exception {
        int rejected = 0;
        for (int i = 0; i < 10; i++) {
            RespClient client = connect(1 << 16);
            client.call("MULTI");
            String reply = client.call("EAPPEND", "s", "E", "PAYLOAD", "x".repeat(MEBIBYTE));
            if (!reply.equals("+QUEUED\r\n")) {
                assertThat(reply).isEqualTo(REJECTION);
                assertThat(client.call("EXEC")).isEqualTo("-EXECABORT " + REJECTION.substring(1));
                rejected++;
            }
        }

        assertThat(rejected).isEqualTo(8); // a third would exceed three quarters of the budget
        assertServes();
    }

    @Test
    void requestLargerThanTheBudget_isRejected() throws IOException {
        try (RespClient client = server.connect()) {
            assertThat(client.call("EAPPEND", "s", "E", "PAYLOAD", "x".repeat(5 * MEBIBYTE)))
                    .matches(
                            "-ERR command needs \\d+ bytes of memory or more, but"
                                    + " limits.memory_bytes is 4194304; nothing was done\r\n");
            assertThat(client.call("ESVER", "s")).isEqualTo("$-1\r\n");
        }
    }

    @Test
    void manySmallArguments_areChargedAtTheirParsedSize() throws IOException {
        String[] keys = new String[20_000];
        Arrays.fill(keys, "k");
        keys[0] = "EXISTS";
        String[] events = new String[20_000];
        Arrays.fill(events, "e");
        events[0] = "EMAPPEND";
        events[1] = "550e8400-e29b-41d4-a716-446655440000";
        try (RespClient client = server.connect()) {
            assertThat(client.call(keys)).startsWith("-ERR command needs 1");
            assertThat(client.call(events)).startsWith("*10");
            assertThat(client.call(keys)).startsWith("-ERR command needs 1");
        }
    }

    @Test
    void subscriptionsOverBudget_areRejected() throws IOException {
        try (RespClient client = server.connect()) {
            client.call("HELLO", "3");
            int count = 0;
            String reply = client.call("ESUB", "s");
            while (!reply.startsWith("-")) {
                assertThat(client.readFrame()).startsWith(">3\r\n+subscribe");
                count++;
                reply = client.call("ESUB", "s");
            }
            assertThat(reply).isEqualTo(REJECTION);
            assertThat(count).isBetween(1000, 10_000);
            assertThat(client.call("PING")).isEqualTo("+PONG\r\n");
        }
    }

    @Test
    void largeRequestsOverBudget_leaveMemoryForSmallWriters() throws Exception {
        String half = "*2\r\n$4\r\nECHO\r\n$300000\r\n" + "x".repeat(100_000);
        for (int i = 0; i < 20; i++) {
            connect(1 << 16).sendRaw(half);
        }
        awaitInput(20L * half.length());

        RespClient writer = connect(1 << 16);
        String append = RespClient.request("EAPPEND", "s", "E", "PAYLOAD", "p".repeat(1024));
        writer.sendRaw(append.repeat(200));
        for (int i = 0; i < 200; i++) {
            assertThat(writer.readFrame()).startsWith("*12");
        }
        writer.sendRaw("MULTI\r\n" + append.repeat(100) + "EXEC\r\n");
        for (int i = 0; i < 101; i++) {
            assertThat(writer.readFrame()).startsWith("+");
        }
        assertThat(writer.readFrame()).startsWith("*100");
        assertThat(writer.call("EAPPEND", "s", "E", "PAYLOAD", "p".repeat(100_000)))
                .startsWith("*12");
    }

    @Test
    void pipelinesLargerThanTheBudget_areSlowedDown_andNotRejected() throws Exception {
        RespClient client = connect(1 << 16);
        String payload = "x".repeat(400_000);
        client.sendRaw(RespClient.request("EAPPEND", "s", "E", "PAYLOAD", payload).repeat(30));
        for (int i = 0; i < 30; i++) {
            assertThat(client.readFrame()).startsWith("*12");
        }
        client.sendRaw("ESCAN s - +\r\n".repeat(30));
        for (int i = 0; i < 30; i++) {
            assertThat(client.readFrame()).startsWith("*4");
        }
    }

    @Test
    void unreadRepliesOverBudget_failReads_andKeepConnectionsOpen() throws Exception {
        fillBudgetWithUnreadReplies();
        assertServes();

        // A client that waited for the others to read would count as stalled.
        List<Callable<Integer>> readers = new ArrayList<>();
        clients.forEach(client -> readers.add(() -> countRejectedScans(client)));
        int rejected = 0;
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            for (Future<Integer> reader : threads.invokeAll(readers)) {
                rejected += reader.get();
            }
        }
        assertThat(rejected).isPositive();
    }

    private static int countRejectedScans(RespClient client) throws IOException {
        int rejected = 0;
        for (int scan = 0; scan < SCANS; scan++) {
            rejected += client.readFrame().equals(REJECTION) ? 1 : 0;
        }
        return rejected;
    }

    @Test
    @SystemTest
    void stalledClients_loseTheirMemory_whenOthersNeedIt() throws Exception {
        RespClient sender = connect(1 << 16);
        String half = "*2\r\n$4\r\nECHO\r\n$700000\r\n" + "x".repeat(300_000);
        sender.sendRaw(half);
        awaitInput(half.length());
        RespClient queuer = connect(1 << 16);
        queuer.call("MULTI");
        assertThat(queuer.call("EAPPEND", "t", "E", "PAYLOAD", "x".repeat(700_000)))
                .isEqualTo("+QUEUED\r\n");
        fillBudgetWithUnreadReplies();

        awaitMemoryFor("y".repeat(3 * MEBIBYTE));

        sender.sendRaw("x".repeat(400_000) + "\r\n");
        assertThat(sender.readFrame()).isEqualTo(REJECTION);
        assertThat(sender.call("PING")).isEqualTo("+PONG\r\n");
        assertThat(queuer.call("EXEC")).startsWith("-EXECABORT MAILBOXFULL");
        assertThat(queuer.call("ESVER", "t")).isEqualTo("$-1\r\n");
    }

    /** Connects clients that request more than their sockets hold, until a read is rejected. */
    private void fillBudgetWithUnreadReplies() throws IOException {
        try (RespClient other = server.connect()) {
            for (int i = 0; i < 10; i++) {
                other.call("EAPPEND", "s", "E", "PAYLOAD", "x".repeat(64 << 10));
            }
            for (int i = 0; i < 10; i++) {
                connect(4096).sendRaw("ESCAN s - +\r\n".repeat(SCANS));
            }
            while (!other.call("ESCAN", "s", "-", "+").equals(REJECTION)) {
                PollingSupport.pause();
            }
        }
    }

    private RespClient connect(int receiveBufferBytes) throws IOException {
        RespClient client = new RespClient(server.address(), receiveBufferBytes);
        clients.add(client);
        return client;
    }

    private void assertServes() throws IOException {
        try (RespClient other = server.connect()) {
            assertThat(other.call("PING")).isEqualTo("+PONG\r\n");
            assertThat(other.call("EAPPEND", "other", "E", "PAYLOAD", "p")).startsWith("*12");
            assertThat(other.call("ESCAN", "other", "-", "+")).startsWith("*4");
        }
    }

    private void awaitMemoryFor(String payload) throws IOException {
        try (RespClient other = server.connect()) {
            while (!other.call("EAPPEND", "large", "E", "PAYLOAD", payload).startsWith("*12")) {
                PollingSupport.pause();
            }
        }
    }
}
