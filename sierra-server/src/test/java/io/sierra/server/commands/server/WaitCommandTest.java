package io.sierra.server.commands.server;

import static io.sierra.server.testing.RespClient.request;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.reply.Failure;
import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.TestServer;
import java.io.IOException;
import org.junit.jupiter.api.Test;

final class WaitCommandTest extends AbstractServerTest<TestServer> {
    private static final String APPEND = request("EAPPEND", "s", "E");
    private static final String WAIT = request("WAIT", "1", "0");

    @Override
    protected TestServer newServer() throws IOException {
        return new TestServer();
    }

    @Test
    void reply_isTheGuaranteedNumberOfFollowers_whateverIsRequested() throws IOException {
        assertThat(client.call("WAIT", "1", "0")).isEqualTo(":0\r\n");

        server.node.guaranteeReplicas(2);

        assertThat(client.call("WAIT", "-1", "0")).isEqualTo(":1\r\n");
        assertThat(client.call("WAIT", "5", "0")).isEqualTo(":1\r\n");
    }

    @Test
    void pipelinedAppends_areAwaited() throws IOException {
        server.node.guaranteeReplicas(2);

        assertThat(waitAfterAppend()).isEqualTo(":1\r\n");
    }

    @Test
    void unknownOutcome_countsNoFollowersUntilARetrySucceeds() throws IOException {
        server.node.guaranteeReplicas(2);
        server.node.failAppendsWith(new Failure.OutcomeUnknown(0));
        assertThat(waitAfterAppend()).isEqualTo(":0\r\n");
        assertThat(client.call("WAIT", "1", "0")).isEqualTo(":0\r\n");

        server.node.failAppendsWith(null);
        assertThat(waitAfterAppend()).isEqualTo(":1\r\n");

        server.node.failAppendsWith(new Failure.DiskFull(0));
        assertThat(waitAfterAppend()).isEqualTo(":1\r\n");
    }

    private String waitAfterAppend() throws IOException {
        client.sendRaw(APPEND + WAIT);
        client.readFrame();
        return client.readFrame();
    }

    @Test
    void insideMulti_coversTheAppendsOfTheTransaction() throws IOException {
        server.node.guaranteeReplicas(2);
        client.call("MULTI");
        assertThat(client.call("WAIT", "1", "-1")).isEqualTo("+QUEUED\r\n");
        client.call("EAPPEND", "s", "E");
        client.call("WAIT", "2", "0");

        assertThat(client.call("EXEC"))
                .startsWith("*3\r\n-ERR timeout is negative")
                .endsWith("\r\n:1\r\n");
    }

    @Test
    void invalidArguments_getTheErrorsOfRedis() throws IOException {
        assertThat(client.call("WAIT", "1")).startsWith("-ERR wrong number of arguments");
        assertThat(client.call("WAIT", "x", "0"))
                .isEqualTo("-ERR value is not an integer or out of range\r\n");
        assertThat(client.call("WAIT", "0", "1.5"))
                .isEqualTo("-ERR timeout is not an integer or out of range\r\n");
        assertThat(client.call("WAIT", "0", "-1")).isEqualTo("-ERR timeout is negative\r\n");
        assertThat(client.call("WAIT", "0", Long.toString(Long.MAX_VALUE)))
                .isEqualTo("-ERR timeout is out of range\r\n");
    }

    @Test
    void connectionCategory_grantsThePermission() throws IOException {
        client.call("ACL", "SETUSER", "shop", "on", "nopass", "+@write", "+@connection");
        client.call("ACL", "SETUSER", "writer", "on", "nopass", "+@write");

        client.call("AUTH", "shop", "x");
        assertThat(client.call("WAIT", "0", "0")).isEqualTo(":0\r\n");
        client.call("AUTH", "writer", "x");
        assertThat(client.call("WAIT", "0", "0")).startsWith("-NOPERM");
    }
}
