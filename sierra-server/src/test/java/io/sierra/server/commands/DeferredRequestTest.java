package io.sierra.server.commands;

import static io.sierra.server.testing.RespClient.request;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.routing.ReadIndexCallback;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.server.testing.TestServer;
import java.io.IOException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;

/**
 * Tests that later requests never overtake a waiting request, for each reason to wait. The server
 * is a follower, and each test decides when the leaders reply.
 */
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
class DeferredRequestTest extends AbstractServerTest<TestServer> {
    private static final String ID = "0198c5f1-0000-7000-8000-000000000001";
    private static final String APPEND = request("EAPPEND", "later", "E");
    private static final String BRACED_APPEND = request("EMAPPEND", "{" + ID + "}", ID, "E");

    /** A key check asks for the ends of the braced key's and the default key's partitions. */
    private static final int KEY_CHECK_REQUESTS = 2;

    private final BlockingQueue<ReadIndexCallback> readIndexRequests = new LinkedBlockingQueue<>();

    @Override
    protected TestServer newServer() throws IOException {
        TestServer follower = new TestServer(settings -> settings.eventLoops = 1);
        follower.node.follow((receiver, _) -> readIndexRequests.add(receiver));
        return follower;
    }

    @BeforeEach
    void selectResp3() throws IOException {
        client.call("HELLO", "3");
    }

    private ReadIndexCallback nextReadIndexRequest() throws InterruptedException {
        return requireNonNull(readIndexRequests.poll(30, TimeUnit.SECONDS), "no request arrived");
    }

    private void answerReadIndexRequests(int count) throws InterruptedException {
        for (int i = 0; i < count; i++) {
            nextReadIndexRequest().onResult(0, null);
        }
    }

    /** Fails if the client's {@link #APPEND} has been submitted, by appending before it. */
    private void assertAppendWaits() throws IOException {
        try (RespClient other = server.connect()) {
            assertThat(other.call("EAPPEND", "later", "E", "EXPECTED_VERSION", "empty"))
                    .doesNotStartWith("-");
        }
    }

    private long readVersion() throws IOException {
        return RespReply.read(client).get("stream_version").number();
    }

    @Test
    void append_waitsForTheReadIndexOfAnEarlierRead() throws Exception {
        client.sendRaw(request("ESVER", "later") + APPEND + request("PING"));
        ReadIndexCallback leader = nextReadIndexRequest();
        assertAppendWaits();
        leader.onResult(1, null);

        assertThat(client.readFrame()).isEqualTo(":0\r\n");
        assertThat(readVersion()).isEqualTo(1);
        assertThat(client.readFrame()).isEqualTo("+PONG\r\n");
    }

    @Test
    void exec_waitsForTheReadIndexOfAnEarlierRead() throws Exception {
        client.sendRaw(request("ESVER", "later") + request("MULTI") + APPEND + request("EXEC"));
        ReadIndexCallback leader = nextReadIndexRequest();
        assertAppendWaits();
        leader.onResult(0, new Failure.PartitionUnreachable(0));

        assertThat(client.readFrame()).startsWith("-");
        assertThat(client.readFrame()).isEqualTo("+OK\r\n");
        assertThat(client.readFrame()).isEqualTo("+QUEUED\r\n");
        assertThat(client.readFrame()).contains("+stream_version\r\n:1\r\n");
    }

    @Test
    void keyCheck_blocksLaterRequests() throws Exception {
        client.sendRaw(BRACED_APPEND + APPEND);
        ReadIndexCallback leader = nextReadIndexRequest();
        assertAppendWaits();
        leader.onResult(0, null);
        answerReadIndexRequests(KEY_CHECK_REQUESTS - 1);

        assertThat(client.readFrame()).contains(ID).doesNotStartWith("-");
        assertThat(readVersion()).isEqualTo(1);
    }

    @Test
    void failedKeyCheck_rejectsOnlyItsOwnAppend() throws Exception {
        client.sendRaw(BRACED_APPEND + BRACED_APPEND + APPEND);
        nextReadIndexRequest().onResult(0, new Failure.PartitionUnreachable(0));
        answerReadIndexRequests(KEY_CHECK_REQUESTS);

        assertThat(client.readFrame()).startsWith("-");
        assertThat(client.readFrame()).contains(ID).doesNotStartWith("-");
        assertThat(readVersion()).isZero();
    }

    @Test
    void passedKeyCheck_isNotRepeatedAfterAnotherWait() throws Exception {
        client.sendRaw(request("ESVER", "later") + BRACED_APPEND + APPEND);
        ReadIndexCallback leaderOfRead = nextReadIndexRequest();
        answerReadIndexRequests(KEY_CHECK_REQUESTS);
        assertAppendWaits();
        leaderOfRead.onResult(1, null);

        assertThat(client.readFrame()).isEqualTo(":0\r\n");
        assertThat(client.readFrame()).contains(ID).doesNotStartWith("-");
        assertThat(readVersion()).isEqualTo(1);
        assertThat(readIndexRequests).isEmpty();
    }

    @Test
    void pollsFromLatest_eachWaitForEarlierRequestsAndThenForTheLeader() throws Exception {
        String poll = request("EPREAD", "PARTITIONS", "3", "$");
        client.sendRaw(request("ESVER", "later") + poll + poll + APPEND);
        ReadIndexCallback leaderOfRead = nextReadIndexRequest();
        assertAppendWaits();
        assertThat(readIndexRequests).isEmpty();
        leaderOfRead.onResult(1, null);
        answerReadIndexRequests(4); // each poll: for LATEST, and for the empty reply

        assertThat(client.readFrame()).isEqualTo(":0\r\n");
        assertThat(client.readFrame()).doesNotStartWith("-").isEqualTo(client.readFrame());
        assertThat(readVersion()).isEqualTo(1);
        assertThat(readIndexRequests).isEmpty();
    }

    @Test
    void asynchronousCommand_blocksLaterRequests() throws Exception {
        client.sendRaw(request("ERETAIN") + APPEND);
        ReadIndexCallback leader = nextReadIndexRequest();
        assertAppendWaits();
        leader.onResult(0, null);

        assertThat(client.readFrame()).doesNotStartWith("-").doesNotContain("stream_version");
        assertThat(readVersion()).isEqualTo(1);
    }
}
