package io.sierra.server.commands.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.AbstractServerTest;
import io.sierra.server.testing.TestServer;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Tests {@code ERESIZE} on a single server. */
final class ResizeCommandTest extends AbstractServerTest<TestServer> {
    @Override
    protected TestServer newServer() throws IOException {
        return new TestServer();
    }

    @Test
    void nodeCount_isValidatedBeforeARestartIsSuggested() throws IOException {
        assertThat(client.call("ERESIZE", "1"))
                .isEqualTo("-ERR the node count N must be between 2 and 1024, but got 1\r\n");
        assertThat(client.call("ERESIZE", "3")).endsWith("--node-count 3\r\n");
    }

    @Test
    void otherChanges_needACluster() throws IOException {
        String error = "-ERR this node is not part of a cluster\r\n";

        assertThat(client.call("ERESIZE", "3", "DRYRUN")).isEqualTo(error);
        assertThat(client.call("ERESIZE", "REMOVE", "1")).isEqualTo(error);
        assertThat(client.call("ERESIZE", "CELLS")).isEqualTo(error);
    }
}
