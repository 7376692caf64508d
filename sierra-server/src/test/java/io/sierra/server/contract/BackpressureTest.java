package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.netty.buffer.PooledByteBufAllocator;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.TestServer;
import io.sierra.testing.PollingSupport;
import java.io.IOException;
import java.net.SocketException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.slf4j.LoggerFactory;

/** Tests backpressure on clients that do not read their replies, and from an overloaded store. */
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
class BackpressureTest {
    private static final int MEBIBYTE = 1 << 20;

    @Test
    void clientThatNeverReads_isThrottled_andOtherClientsAreServed() throws Exception {
        try (TestServer server = new TestServer(s -> s.eventLoops = 1);
                RespClient other = server.connect();
                RespClient greedy = new RespClient(server.address(), 4096)) {
            for (int i = 0; i < 64; i++) {
                other.call("EAPPEND", "s", "E", "PAYLOAD", "x".repeat(64 << 10));
            }
            long before = PooledByteBufAllocator.DEFAULT.metric().usedDirectMemory();
            Thread asking = Thread.ofVirtual().start(() -> askWithoutEnd(greedy));

            for (int i = 0; i < 200; i++) {
                assertThat(other.call("PING")).isEqualTo("+PONG\r\n");
                other.call("ESCAN", "s", "-", "0");
            }
            assertThat(other.call("ESVER", "s")).isEqualTo(":63\r\n");
            assertThat(asking.isAlive()).as("the greedy client is held up").isTrue();
            long used = PooledByteBufAllocator.DEFAULT.metric().usedDirectMemory() - before;
            assertThat(used).isLessThan(64L * MEBIBYTE);
            greedy.reset();
            asking.join();
        }
    }

    @Test
    void appendsBehindAnUnreadLargeReply_areThrottled() throws Exception {
        // With one event loop, a reply to the other client implies that earlier replies are queued.
        try (RealServer server = RealServer.withLongSegments(s -> s.eventLoops = 1);
                RespClient other = server.connect();
                RespClient greedy = new RespClient(server.address(), 4096)) {
            other.call("XADD", "large", "*", "a", "x".repeat(16 * MEBIBYTE));
            greedy.send("XREAD", "STREAMS", "large", "0");
            assertThat(greedy.readOnce()).startsWith("*1");
            for (int length = 1; length <= 2; length++) {
                greedy.send("XADD", "s", "*", "a", "x".repeat(MEBIBYTE / 2));
                while (!other.call("XLEN", "s").equals(":" + length + "\r\n")) {
                    PollingSupport.pause();
                }
            }
            other.call("XADD", "s", "*", "a", "b");

            greedy.send("XADD", "s", "*", "a", "b");
            for (int i = 0; i < 5; i++) {
                other.call("XADD", "s", "*", "a", "b");
            }
            assertThat(other.call("XLEN", "s")).isEqualTo(":8\r\n");
        }
    }

    @Test
    void clientThatReadsLate_receivesAllReplies() throws Exception {
        try (TestServer server = new TestServer(s -> s.maxInFlight = 8);
                RespClient client = server.connect()) {
            client.call("EAPPEND", "s", "E", "PAYLOAD", "x".repeat(100_000));
            StringBuilder requests = new StringBuilder();
            for (int i = 0; i < 500; i++) {
                requests.append(RespClient.request("ESCAN", "s", "-", "+"));
                requests.append(RespClient.request("ECHO", "y".repeat(10_000)));
            }
            Thread sending = Thread.ofVirtual().start(() -> send(client, requests.toString()));

            for (int i = 0; i < 500; i++) {
                assertThat(client.readFrame()).hasSizeGreaterThan(100_000);
                assertThat(client.readFrame()).hasSize(10_010);
            }
            sending.join();
            assertThat(client.call("PING")).isEqualTo("+PONG\r\n");
        }
    }

    @Test
    void pageOverSizeLimit_returnsAtLeastOneEventAndHasMore() throws IOException {
        try (TestServer server = new TestServer(s -> s.pageBytes = 10_000);
                RespClient client = server.connect()) {
            client.call("HELLO", "3");
            client.call("EAPPEND", "s", "E", "PAYLOAD", "x".repeat(50_000));
            client.call("EAPPEND", "s", "E", "PAYLOAD", "x".repeat(2_000));
            client.call("EAPPEND", "s", "E", "PAYLOAD", "x".repeat(2_000));

            assertThat(client.call("ESCAN", "s", "-", "+"))
                    .startsWith("%2\r\n+has_more\r\n#t\r\n+events\r\n*1\r\n");
            assertThat(client.call("ESCAN", "s", "1", "+"))
                    .startsWith("%2\r\n+has_more\r\n#f\r\n+events\r\n*2\r\n");
            assertThat(client.call("ESCAN", "s", "1", "+", "COUNT", "0"))
                    .isEqualTo("%2\r\n+has_more\r\n#t\r\n+events\r\n*0\r\n");
        }
    }

    @Test
    void rejectedAppend_returnsError_andKeepsConnectionOpen() throws IOException {
        try (TestServer server = new TestServer();
                RespClient client = server.connect()) {
            server.node.rejectAppendsWith(new Failure.MailboxFull(3));

            assertThat(client.call("EAPPEND", "s", "E"))
                    .isEqualTo(
                            "-MAILBOXFULL queue of bucket 3 is full; nothing was done, try"
                                    + " again\r\n");
            server.node.rejectAppendsWith(null);
            assertThat(client.call("EAPPEND", "s", "E")).startsWith("*12\r\n");
            assertThat(client.call("INFO", "errorstats")).contains("errorstat_MAILBOXFULL:count=1");
        }
    }

    @Test
    void busyReaderThreads_rejectFurtherReads() throws IOException {
        try (TestServer server = new TestServer(s -> s.readerQueueLength = 1);
                RespClient client = server.connect()) {
            server.node.readGate.close();
            for (int busy = 1; busy <= 2; busy++) {
                client.send("ESVER", "s");
                while (server.node.readGate.waiting() < busy) {
                    PollingSupport.pause();
                }
            }
            for (int i = 2; i < 10; i++) {
                client.send("ESVER", "s");
            }
            client.send("INFO", "errorstats");
            try (RespClient other = server.connect()) {
                while (!other.call("INFO", "errorstats").contains("MAILBOXFULL:count=7")) {
                    PollingSupport.pause();
                }
            }
            server.node.readGate.open();

            StringBuilder replies = new StringBuilder();
            for (int i = 0; i < 10; i++) {
                replies.append(client.readFrame());
            }
            assertThat(replies.toString().split("-MAILBOXFULL", -1)).hasSize(8);
            assertThat(replies.toString().split("\\$-1", -1)).hasSize(4);
        }
    }

    @Test
    void failedRead_returnsError_andKeepsConnectionOpen() throws IOException {
        try (TestServer server = new TestServer();
                RespClient client = server.connect()) {
            silence("io.sierra.server.connection.ReadRequestExecutor");
            server.node.failReadsWith("checksum\nmismatch");

            assertThat(client.call("ESVER", "s"))
                    .isEqualTo("-READERR read error: checksum mismatch\r\n");
            assertThat(client.call("ESCAN", "s", "-", "+"))
                    .isEqualTo("-READERR read error: checksum mismatch\r\n");
            server.node.failReadsWith(null);
            assertThat(client.call("ESVER", "s")).isEqualTo("$-1\r\n");
        }
    }

    private static void send(RespClient client, String requests) {
        try {
            client.sendRaw(requests);
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Turns off the log of errors that a test provokes. */
    private static void silence(String logger) {
        ((Logger) LoggerFactory.getLogger(logger)).setLevel(Level.OFF);
    }

    private static void askWithoutEnd(RespClient client) {
        String requests = RespClient.request("ESCAN", "s", "-", "+").repeat(1000);
        try {
            while (true) {
                client.sendRaw(requests);
            }
        } catch (SocketException e) {
            // Expected: the test closes the connection to stop this sender.
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    @Test
    void longReplyToAHalfClosedClient_survivesAFullSocketAndAFullReadQueue() throws IOException {
        try (TestServer server =
                        new TestServer(s -> {
                            s.readerQueueLength = 1;
                            s.eventLoops = 1;
                        });
                RespClient reader = new RespClient(server.address(), 64 << 10);
                RespClient busy = server.connect();
                RespClient other = server.connect()) {
            // The first piece exceeds the socket buffers, so the second waits for the client.
            other.call("XADD", "s", "1-0", "first", "x".repeat(12 * MEBIBYTE) + "!");
            other.call("XADD", "s", "2-*", "second", "y");
            reader.sendRaw("XRANGE s - +\r\nPING\r\n");
            reader.endOutput();
            readUntil(reader, "x");
            server.node.readGate.close();
            for (int threads = 1; threads <= 2; threads++) {
                busy.send("ESVER", "s");
                while (server.node.readGate.waiting() < threads) {
                    PollingSupport.pause();
                }
            }
            busy.sendRaw("ESVER s\r\nESVER s\r\n");
            while (!other.call("INFO", "errorstats").contains("MAILBOXFULL")) {
                PollingSupport.pause();
            }

            readUntil(reader, "!");
            assertThat(other.call("ESVER", "s")).startsWith("-MAILBOXFULL");
            server.node.readGate.open();

            assertThat(reader.readToEnd()).endsWith("second\r\n$1\r\ny\r\n+PONG\r\n");
        }
    }

    private static void readUntil(RespClient client, String character) throws IOException {
        String received = "";
        while (!received.contains(character)) {
            received = client.readOnce();
            assertThat(received).as("the connection is open").isNotEmpty();
        }
    }
}
