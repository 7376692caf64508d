package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.status.NodeStatus;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.RespLimits;
import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.server.testing.TestServer;
import io.sierra.testing.PollingSupport;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;

/** Tests transactions pipelined with other commands, and the size limits of transactions. */
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
class PipelinedTransactionTest extends AbstractServerTest<TestServer> {
    private static final String ID = "0198c5f1-0000-7000-8000-000000000001";
    private static final int MAX_REQUEST_BYTES = 100_000;
    private static final int MAX_ARGUMENTS = 2000;

    @Override
    protected TestServer newServer() throws IOException {
        return new TestServer(settings ->
                settings.limits =
                        new RespLimits(
                                MAX_REQUEST_BYTES, MAX_REQUEST_BYTES, MAX_ARGUMENTS, 8, 64 << 10));
    }

    /** All transactions join one batch, so none waits for another's fsync. */
    @Test
    void appendOnlyTransactions_areInFlightConcurrently() throws IOException {
        int count = 500;
        String select = RespClient.request("SELECT", "0"); // StackExchange.Redis adds it
        StringBuilder requests = new StringBuilder();
        for (int i = 0; i < count; i++) {
            requests.append(transaction(append("s"), append("s"), select));
        }
        server.node.appendGate.close();
        client.sendRaw(requests.toString());
        while (appendsInMailboxes() < count - 1) { // the writer has taken the first
            PollingSupport.pause();
        }
        server.node.appendGate.open();

        for (int i = 0; i < count; i++) {
            skipQueued(3);
            RespReply reply = RespReply.read(client);
            assertThat(reply.elements().get(0).get("stream_version").number()).isEqualTo(2L * i);
            assertThat(reply.elements().get(1).get("stream_version").number())
                    .isEqualTo(2L * i + 1);
        }
    }

    @Test
    void readingTransaction_isOrderedBeforeLaterCommands() throws IOException {
        int rounds = 100;
        StringBuilder requests = new StringBuilder();
        for (int i = 0; i < rounds; i++) {
            requests.append(append("other"));
            requests.append(transaction(read("other"), append("s"), read("s")));
            requests.append(read("s")).append(append("other")).append(RespClient.request("PING"));
        }
        client.sendRaw(requests.toString());

        for (int i = 0; i < rounds; i++) {
            client.readFrame();
            skipQueued(3);
            RespReply reply = RespReply.read(client);
            assertThat(reply.elements().get(0).number()).isEqualTo(2L * i);
            assertThat(reply.elements().get(2).text()).isEqualTo("" + (i - 1)); // -1 is null
            assertThat(client.readFrame()).isEqualTo(":" + i + "\r\n");
            client.readFrame();
            assertThat(client.readFrame()).isEqualTo("+PONG\r\n");
        }
    }

    /** Libraries report the first error as the transaction's error, which would cause a retry. */
    @Test
    void errorsInACommittedTransaction_sayThatItsEventsAreStored() throws IOException {
        String stored = "; the events of this transaction are stored";
        int loading =
                server.node.partitioning().partitionOf(StreamId.of("t").defaultPartitionKey());
        server.node.failPartition(loading, new Failure.PartitionLoading(1, 42));
        server.node.failReadsWith("checksum mismatch");
        client.sendRaw(
                transaction(read("t"), append("s"), read("s"), RespClient.request("SELECT", "7")));
        skipQueued(4);

        List<RespReply> replies = RespReply.read(client).elements();
        assertThat(replies.get(0).text())
                .isEqualTo(
                        "READERR partitions of bucket 1 are loading: missing indexes are being"
                                + " rebuilt, 42 % done"
                                + stored);
        assertThat(replies.get(1).get("stream_version").number()).isZero();
        assertThat(replies.get(2).text())
                .isEqualTo("READERR read error: checksum mismatch" + stored);
        assertThat(replies.get(3).text()).startsWith("ERR ").endsWith(stored);

        client.sendRaw(transaction(read("t")));
        skipQueued(1);
        assertThat(RespReply.read(client).elements().getFirst().text())
                .startsWith("TRYAGAIN ")
                .endsWith("; nothing was done, try again");
    }

    @Test
    void existsInTransaction_seesEarlierInFlightAppend() throws IOException {
        server.node.appendGate.close();
        client.sendRaw(append("s") + transaction(RespClient.request("EXISTS", "s")));
        try (RespClient other = server.connect()) {
            assertThat(other.call("EXISTS", "s")).isEqualTo(":0\r\n");
        }
        server.node.appendGate.open();

        assertThat(client.readFrame()).startsWith("*12\r\n");
        skipQueued(1);
        assertThat(client.readFrame()).isEqualTo("*1\r\n:1\r\n");
    }

    /** RESP3 does not allow a push inside an array. */
    @Test
    void pushes_neverInterruptTheExecReply() throws IOException {
        client.call("HELLO", "3");
        client.call("ESUB", "pushed");
        client.readFrame();
        server.node.readGate.close();
        client.sendRaw(transaction(append("s"), RespClient.request("PING"), read("s"), read("s")));
        skipQueued(4);
        while (server.node.readGate.waiting() == 0) {
            PollingSupport.pause();
        }
        try (RespClient writer = server.connect()) {
            writer.call("EAPPEND", "pushed", "E");
        }
        server.node.readGate.open();

        String first = client.readFrame();
        String second = client.readFrame();
        assertThat(first + second).contains(">4\r\n", "*4\r\n%6\r\n");
        assertThat(first.startsWith(">") ? second : first).endsWith("+PONG\r\n_\r\n_\r\n");
    }

    @Test
    void helloAfterATransaction_doesNotAffectTheExecReply() throws IOException {
        server.node.appendGate.close();
        client.sendRaw(transaction(append("s")) + RespClient.request("HELLO", "3") + append("s"));
        skipQueued(1);
        server.node.appendGate.open();

        assertThat(client.readFrame()).startsWith("*1\r\n*12\r\n");
        assertThat(client.readFrame()).startsWith("%");
        assertThat(client.readFrame()).startsWith("%6\r\n");
    }

    @Test
    void transaction_waitsForAnEarlierEgetOfItsEventId() throws IOException {
        server.node.readGate.close();
        client.sendRaw(
                RespClient.request("EGET", ID)
                        + transaction(
                                RespClient.request("EAPPEND", "s", "E", "EVENT_ID", ID),
                                RespClient.request("EGET", ID))
                        + RespClient.request("EGET", ID));
        server.node.readGate.open();

        assertThat(client.readFrame()).isEqualTo("$-1\r\n");
        skipQueued(2);
        assertThat(client.readFrame()).startsWith("*2\r\n*12\r\n").endsWith("\r\n$-1\r\n");
        assertThat(client.readFrame()).startsWith("*22\r\n");
    }

    @Test
    void rejectedAppend_abortsTheTransaction_andKeepsConnectionOpen() throws IOException {
        server.node.rejectAppendsWith(new Failure.MailboxFull(1));
        client.sendRaw(transaction(append("s"), read("s")) + RespClient.request("PING"));
        skipQueued(2);

        assertThat(client.readFrame()).startsWith("-EXECABORT MAILBOXFULL queue of bucket 1");
        assertThat(client.readFrame()).isEqualTo("+PONG\r\n");
    }

    @Test
    void halfClosedClient_receivesTheCompleteReply() throws IOException {
        client.sendRaw(transaction(read("s"), append("s"), read("s")) + append("s"));
        client.endOutput();

        assertThat(client.readToEnd())
                .contains("+QUEUED\r\n*3\r\n$-1\r\n*12\r\n")
                .contains("\r\n$-1\r\n*12\r\n");
    }

    /** The events are stored, so the client must not be told that the transaction failed. */
    @Test
    void shutdownDuringCommit_sendsTheCompleteReply() throws Exception {
        server.node.appendGate.close();
        client.sendRaw(transaction(read("s"), append("s"), read("s")));
        skipQueued(3);
        while (server.node.appendGate.waiting() == 0) {
            PollingSupport.pause();
        }
        Thread stopping = Thread.ofPlatform().start(server::shutDown);
        while (!isRejected()) {
            PollingSupport.pause();
        }
        server.node.appendGate.open();

        assertThat(client.readToEnd()).startsWith("*3\r\n$-1\r\n*12\r\n").endsWith("$-1\r\n");
        stopping.join();
    }

    @Test
    @SystemTest
    void transactionOverRequestSizeLimit_isRejected() throws IOException {
        String large = RespClient.request("EAPPEND", "s", "E", "x".repeat(MAX_REQUEST_BYTES / 2));
        client.sendRaw(transaction(large, large, read("s")));
        assertThat(client.readFrame()).isEqualTo("+OK\r\n");
        assertThat(client.readFrame()).isEqualTo("+QUEUED\r\n");
        assertThat(client.readFrame())
                .isEqualTo("-ERR transaction is larger than the limit of 100000 bytes\r\n");
        assertThat(client.readFrame()).isEqualTo("+QUEUED\r\n");
        assertThat(client.readFrame()).startsWith("-EXECABORT ");

        client.call("MULTI");
        for (int i = 0; i < MAX_ARGUMENTS; i++) {
            assertThat(client.call("PING")).isEqualTo("+QUEUED\r\n");
        }
        assertThat(client.call("PING"))
                .isEqualTo("-ERR transaction has more than the limit of 2000 arguments\r\n");
    }

    /** Read replies are subject to backpressure, but replies such as COMMAND DOCS are buffered. */
    @Test
    void bufferedRepliesInATransaction_areLimitedInSize() throws IOException {
        int count = 200;
        client.call("MULTI");
        for (int i = 0; i < count; i++) {
            client.call("COMMAND", "DOCS");
        }
        client.call("PING");
        RespReply reply = RespReply.parse(client.call("EXEC"));

        assertThat(reply.elements()).hasSize(count + 1);
        assertThat(reply.elements().get(0).isError()).isFalse();
        assertThat(reply.elements().get(count).text()).startsWith("ERR reply too large: ");
        assertThat(client.call("PING")).isEqualTo("+PONG\r\n");
    }

    /** Returns true if the server no longer accepts connections. */
    private boolean isRejected() {
        try (RespClient other = server.connect()) {
            other.call("PING");
            return false;
        } catch (IOException _) {
            return true;
        }
    }

    private int appendsInMailboxes() {
        return server.node.storeStatus().summary().buckets().stream()
                .mapToInt(NodeStatus.BucketStatus::queued)
                .sum();
    }

    private static String transaction(String... requests) {
        return RespClient.request("MULTI") + String.join("", requests) + RespClient.request("EXEC");
    }

    private static String append(String stream) {
        return RespClient.request("EAPPEND", stream, "E");
    }

    private static String read(String stream) {
        return RespClient.request("ESVER", stream);
    }

    private void skipQueued(int count) throws IOException {
        assertThat(client.readFrame()).isEqualTo("+OK\r\n");
        for (int i = 0; i < count; i++) {
            assertThat(client.readFrame()).isEqualTo("+QUEUED\r\n");
        }
    }
}
