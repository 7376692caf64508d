package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.reply.Failure;
import io.sierra.server.SierraServer;
import io.sierra.server.testing.FakeNode;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.TestServer;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests a cluster node that has not reached its peers yet, and so has not loaded the users. */
@IntegrationTest
class AuthDuringStartupTest {
    private final FakeNode node = new FakeNode();
    private final AtomicBoolean othersAnswer = new AtomicBoolean();
    private SierraServer server;

    @BeforeEach
    void start() throws IOException {
        server = newServer();
    }

    private SierraServer newServer() throws IOException {
        return SierraServer.start(node, new TestServer.Settings().toOptions());
    }

    @AfterEach
    void close() {
        node.close();
        server.close();
    }

    private void startWithoutTheOthers() throws IOException {
        server.close();
        node.follow((receiver, partition) -> {
            if (othersAnswer.get()) {
                receiver.onResult(node.reader().watermark(partition), null);
            } else {
                receiver.onResult(0, new Failure.NoLeader(partition));
            }
        });
        server = newServer();
    }

    @Test
    void eventCommands_waitUntilUsersAreLoaded() throws Exception {
        startWithoutTheOthers();
        try (RespClient client = new RespClient(server.localAddress())) {
            assertThat(client.call("PING")).isEqualTo("+PONG\r\n");
            assertThat(client.call("HELLO", "3")).startsWith("%15\r\n");
            assertThat(client.call("INFO", "server")).contains("redis_version");
            client.send("EAPPEND", "s", "E");
            client.send("PING");
            othersAnswer.set(true);
            assertThat(client.readFrame()).startsWith("%6\r\n");
            assertThat(client.readFrame()).isEqualTo("+PONG\r\n");
        }
    }

    /** Clients that connected before the users were loaded must authenticate too. */
    @Test
    void authentication_isRequiredOnceUsersAreLoaded() throws Exception {
        try (RespClient admin = new RespClient(server.localAddress())) {
            admin.call("ACL", "SETUSER", "default", "off");
        }
        startWithoutTheOthers();
        try (RespClient client = new RespClient(server.localAddress())) {
            assertThat(client.call("PING")).isEqualTo("+PONG\r\n");
            client.send("EAPPEND", "s", "E");
            othersAnswer.set(true);
            assertThat(client.readFrame()).isEqualTo("-NOAUTH Authentication required.\r\n");
            assertThat(client.call("PING")).startsWith("-NOAUTH ");
        }
    }

    /** Until the users are loaded, the node cannot tell whether a password is required. */
    @Test
    @SystemTest
    void login_doesNotSucceedBeforeUsersAreLoaded() throws Exception {
        try (RespClient admin = new RespClient(server.localAddress())) {
            admin.call("ACL", "SETUSER", "default", "off");
        }
        startWithoutTheOthers();
        try (RespClient client = new RespClient(server.localAddress())) {
            assertThat(client.call("AUTH", "default", "any")).startsWith("-TRYAGAIN ");
            client.send("EAPPEND", "s", "E");
            othersAnswer.set(true);
            assertThat(client.readFrame()).isEqualTo("-NOAUTH Authentication required.\r\n");
        }
    }
}
