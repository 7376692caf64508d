package io.sierra.server.commands;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.routing.ReadIndexCallback;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.TestServer;
import java.io.IOException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;

/** Tests subscriptions from LATEST on a follower, which may lag behind its leaders. */
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
class ReadBarrierPrecheckTest {
    private static final int PARTITIONS = 32;

    private final BlockingQueue<ReadIndexCallback> readIndexRequests = new LinkedBlockingQueue<>();
    private TestServer server;
    private RespClient client;
    private RespClient other;

    @BeforeEach
    void start() throws IOException {
        server = new TestServer();
        server.node.follow((receiver, _) -> readIndexRequests.add(receiver));
        client = server.connect();
        other = server.connect();
        client.call("HELLO", "3");
    }

    @AfterEach
    void close() throws IOException {
        client.close();
        other.close();
        server.close();
    }

    private void answer(int count) throws InterruptedException {
        for (int i = 0; i < count; i++) {
            ReadIndexCallback receiver = readIndexRequests.poll(30, TimeUnit.SECONDS);
            assertThat(receiver).as("question %d", i).isNotNull();
            receiver.onResult(0, null);
        }
    }

    @Test
    void subscribeFromLatest_skipsEventsCommittedBeforeTheLeadersReply() throws Exception {
        client.send("EPSUB", "*");
        ReadIndexCallback last = readIndexRequests.poll(30, TimeUnit.SECONDS);
        other.call("EAPPEND", "a", "Before");
        answer(PARTITIONS - 1);
        assertThat(last).isNotNull();
        last.onResult(0, null);
        assertThat(client.readFrame()).startsWith("+");
        assertThat(client.readFrame()).contains("subscribe");
        other.call("EAPPEND", "a", "After");
        assertThat(client.readFrame()).contains("After");
    }

    @Test
    void laterCommands_waitForTheDelayedCommand() throws Exception {
        client.send("EPREAD", "PARTITIONS", "3", "$");
        client.send("PING");
        answer(2); // for LATEST, and for the empty reply
        assertThat(client.readFrame()).doesNotContain("PONG");
        assertThat(client.readFrame()).contains("PONG");
    }

    @Test
    void explicitStartPosition_doesNotContactTheLeaders() throws Exception {
        client.send("EPSUB", "*", "FROM", "0");
        assertThat(client.readFrame()).startsWith("+");
        assertThat(readIndexRequests).isEmpty();
    }

    @Test
    void missingPartition_isRejectedWithoutABarrier() throws Exception {
        assertThat(client.call("EPSUB", "32")).startsWith("-");
        assertThat(readIndexRequests).isEmpty();
    }
}
