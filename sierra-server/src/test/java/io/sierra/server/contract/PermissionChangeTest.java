package io.sierra.server.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.TestServer;
import io.sierra.testing.PollingSupport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests permission changes while the store is blocked, with the users kept in a file. */
class PermissionChangeTest extends AbstractServerTest<TestServer> {
    @TempDir Path directory;

    @Override
    protected TestServer newServer() throws IOException {
        Path users = directory.resolve("users.acl");
        Files.writeString(users, "user alice on nopass ~* +@all");
        return new TestServer(s -> s.access = new AccessControlOptions(null, users, null, false));
    }

    @Test
    void permissionRevokedDuringTransaction_closesConnectionWithoutReply() throws IOException {
        client.call("EAPPEND", "hidden", "E", "PAYLOAD", "treasure");
        try (RespClient alice = server.connect()) {
            alice.call("AUTH", "alice", "");
            alice.call("MULTI");
            alice.call("EAPPEND", "order-1", "E");
            alice.call("ESCAN", "hidden", "-", "+");
            server.node.appendGate.close();
            alice.send("EXEC");
            while (server.node.appendGate.waiting() == 0) {
                PollingSupport.pause();
            }
            assertThat(client.call("ACL", "SETUSER", "alice", "resetkeys", "~order-*"))
                    .isEqualTo("+OK\r\n");
            server.node.appendGate.open();

            assertThat(alice.readToEnd()).isEmpty();
        }
    }
}
