package io.sierra.server.commands;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.routing.ReadIndexCallback;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.TestServer;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests polls, the feed and subscriptions on a follower that lags or is cut off. */
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
class CurrentConsumersTest extends AbstractServerTest<TestServer> {
    private static final String STREAM = "user-123";
    private static final int PARTITION = 21;
    private static final String CAUGHT_UP = "caught_up\r\n#t";
    private static final String NO_MAJORITY = "cluster.reads";

    /** Completed to let the leaders answer. */
    private final CompletableFuture<Void> answers = new CompletableFuture<>();

    private final Semaphore requests = new Semaphore(0);

    @Override
    protected TestServer newServer() throws IOException {
        return new TestServer();
    }

    @BeforeEach
    void selectResp3() throws IOException {
        client.call("HELLO", "3");
    }

    /** Without this, the server would wait for the delayed requests when it closes. */
    @AfterEach
    void letLeadersAnswer() {
        answers.complete(null);
    }

    private void delayLeaders() {
        server.node.follow((receiver, _) -> {
            var _ = answers.thenRun(() -> receiver.onResult(0, null));
            requests.release();
        });
    }

    private void loseQuorumOf(IntPredicate isLost) {
        server.node.follow((ReadIndexCallback receiver, int id) ->
                receiver.onResult(0, isLost.test(id) ? new Failure.NoLeader(id) : null));
    }

    private void joinHealthyCluster() {
        loseQuorumOf(_ -> false);
    }

    private void append(String name) throws IOException {
        try (RespClient other = server.connect()) {
            assertThat(other.call("EAPPEND", STREAM, name)).doesNotStartWith("-");
        }
    }

    private String call(String command) throws IOException {
        return client.call(command.split(" ", -1));
    }

    private void send(String command) throws IOException {
        client.send(command.split(" ", -1));
    }

    private String readUntil(String text) throws IOException {
        StringBuilder frames = new StringBuilder();
        while (frames.indexOf(text) < 0) {
            frames.append(client.readFrame());
        }
        return frames.toString();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "EREAD STREAMS user-123 0",
                "EREAD BLOCK 1 STREAMS user-123 0",
                "EPREAD PARTITIONS 21 0",
                "XREAD STREAMS user-123 0",
                "EFEED",
                "EFEED GROUP g c"
            })
    void poll_returnsTheEventThatItsBarrierReveals(String poll) throws Exception {
        call("EFEED GROUP g c");
        delayLeaders();
        send(poll);
        requests.acquire();
        append("Late");
        answers.complete(null);

        assertThat(client.readFrame()).contains("Late");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "EREAD STREAMS user-123 0",
                "XREAD BLOCK 0 STREAMS user-123 0",
                "EFEED",
                "EFEED GROUP g c"
            })
    void poll_withEvents_doesNotNeedItsBarrier(String poll) throws Exception {
        call("EFEED GROUP g c");
        append("Stored");
        delayLeaders();

        assertThat(call(poll)).contains("Stored").doesNotContain(CAUGHT_UP);
    }

    @Test
    void lastPageOfTheFeed_isCaughtUpAfterItsBarrier() throws Exception {
        joinHealthyCluster();

        assertThat(call("EFEED")).contains(CAUGHT_UP);
        assertThat(call("EFEED GROUP g c")).contains(CAUGHT_UP);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "EREAD STREAMS user-123 1",
                "XREAD BLOCK 0 STREAMS user-123 $",
                "EPREAD BLOCK 0 PARTITIONS 21 99",
                "EFEED NAMES 1 New BLOCK 0",
                "EFEED AFTER  FROM LATEST",
                "ESUB user-123",
                "EPSUB * WITH GROUP new",
                "EGROUP g FROM LATEST",
                "XGROUP CREATE user-123 g $",
                "ESUBS WORKERS"
            })
    void failedBarrier_failsTheCommand(String command) throws Exception {
        append("Old");

        call("EFEED GROUP g c LEAVE");
        loseQuorumOf(id -> id == PARTITION);

        assertThat(call(command)).startsWith("-TRYAGAIN partition 21");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "EREAD STREAMS other $",
                "ESUB other",
                "SUBSCRIBE sierra:stream:other news",
                "EPSUB * WITH GROUP g"
            })
    void partitionWithoutQuorum_doesNotStopOtherConsumers(String command) throws Exception {
        call("EFEED GROUP g c LEAVE");
        loseQuorumOf(id -> id == PARTITION);

        assertThat(call(command)).doesNotStartWith("-");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "EREAD BLOCK 0 STREAMS user-123 0",
                "XREAD BLOCK 0 STREAMS user-123 $",
                "EFEED STREAMPREFIX user- BLOCK 0",
                "EFEED GROUP g c STREAMPREFIX user- BLOCK 0",
                "XREADGROUP GROUP g c BLOCK 0 STREAMS jobs >"
            })
    void cutOff_failsABlockedPoll(String poll) throws Exception {
        call("EAPPEND jobs Old");
        call("XGROUP CREATE jobs g $");
        joinHealthyCluster();
        send(poll);
        try (RespClient other = server.connect()) {
            RealCluster.awaitValue(
                    "blocked",
                    () -> other.call("INFO", "clients").contains("blocked_clients:1"),
                    true);
        }
        server.node.isIsolated = true;

        assertThat(client.readFrame()).startsWith("-TRYAGAIN").contains(NO_MAJORITY);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "EREAD STREAMS user-123 0",
                "EFEED",
                "ESUB user-123 FROM 0",
                "XREADGROUP GROUP g c STREAMS user-123 >"
            })
    void cutOffNode_servesOldEventsOnlyAfterReadonly(String command) throws Exception {
        append("Old");
        call("XGROUP CREATE user-123 g 0");
        joinHealthyCluster();
        server.node.isIsolated = true;

        assertThat(call(command)).startsWith("-TRYAGAIN").contains(NO_MAJORITY);

        call("READONLY");
        send(command);
        assertThat(readUntil("Old")).doesNotContain("TRYAGAIN");
    }

    /** Sends a command to a node that has not heard a majority yet, and expects it to wait. */
    private void sendToStartedNode(String command) throws Exception {
        append("Old");
        call("XGROUP CREATE user-123 g 0");
        joinHealthyCluster();
        server.node.firstContact = new CompletableFuture<>();
        send(command);
        RealCluster.awaitValue("waiting", server.node.firstContact::getNumberOfDependents, 1);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "EREAD STREAMS user-123 0",
                "XREAD BLOCK 0 STREAMS user-123 0",
                "EFEED",
                "ESUB user-123 FROM 0",
                "EPSUB * FROM 0 WITH GROUP new",
                "XREADGROUP GROUP g c STREAMS user-123 >"
            })
    void startedNode_servesAConsumerOnceItHearsAMajority(String command) throws Exception {
        sendToStartedNode(command);

        server.node.firstContact.complete(null);

        assertThat(readUntil("Old")).doesNotContain("TRYAGAIN");
    }

    @ParameterizedTest
    @ValueSource(strings = {"EREAD STREAMS user-123 0", "SUBSCRIBE sierra:all"})
    void startedNode_failsAConsumerOnceItIsCutOff(String command) throws Exception {
        sendToStartedNode(command);

        server.node.isIsolated = true;
        server.node.firstContact.complete(null);

        assertThat(client.readFrame()).startsWith("-TRYAGAIN").contains(NO_MAJORITY);
    }

    @Test
    void startedNode_delaysNoOtherCommand() throws Exception {
        append("Old");
        joinHealthyCluster();
        server.node.firstContact = new CompletableFuture<>();

        assertThat(call("XGROUP CREATE user-123 g 0")).isEqualTo("+OK\r\n");
        call("READONLY");
        assertThat(call("EREAD STREAMS user-123 0")).contains("Old");
    }

    @ParameterizedTest
    @ValueSource(strings = {"ESUB user-123", "EPSUB * WITH GROUP g"})
    void cutOff_endsASubscriptionButNotItsConnection(String command) throws Exception {
        joinHealthyCluster();
        call(command);
        server.node.isIsolated = true;

        assertThat(readUntil(NO_MAJORITY)).contains("error");
        assertThat(call("PING")).contains("PONG");
    }

    @Test
    void cutOff_closesPubSubConnections() throws Exception {
        joinHealthyCluster();
        call("PSUBSCRIBE sierra:stream:*");
        server.node.isIsolated = true;

        assertThat(client.readToEnd()).contains(NO_MAJORITY);
        try (RespClient next = server.connect()) {
            next.send("SUBSCRIBE", "sierra:all");
            assertThat(next.readToEnd()).startsWith("-TRYAGAIN");
        }
    }

    @Test
    void readonly_passesNoBarrier() throws Exception {
        delayLeaders();
        call("READONLY");

        assertThat(call("EREAD STREAMS user-123 $")).isEqualTo("_\r\n");
        assertThat(call("EFEED")).contains(CAUGHT_UP);
        send("ESUB user-123 WITH CAUGHTUP");
        readUntil("caughtup");
        assertThat(call("ESUBS")).contains("lag\r\n:0");
        assertThat(requests.availablePermits()).isZero();
    }

    @Test
    void unconfirmedLag_isNull() throws Exception {
        send("ESUB user-123");
        readUntil("subscribe");

        loseQuorumOf(id -> id != PARTITION);
        assertThat(call("ESUBS")).contains("lag\r\n:0");

        loseQuorumOf(id -> id == PARTITION);
        assertThat(call("ESUBS")).contains("lag\r\n_");
    }
}
