package io.sierra.tools.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespClient;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Runs a server with the production limit of four unwritten indexes, which other tests raise. */
@IntegrationTest
@Isolated
final class IndexBacklogTest {
    private static final String LIMIT = "sierra.pendingSealLimit";

    @Test
    void appendsThatEachFillASegment_areAllStored_withinTheLimit(@TempDir Path directory)
            throws IOException {
        String raised = System.getProperty(LIMIT, "");
        System.clearProperty(LIMIT);
        StoreOptions store =
                StoreOptions.defaults().withPartitioning(1, 1).withSegmentSizeBytes(128 << 10);
        try (RealServer server = RealServer.with(store, directory);
                RespClient client = new RespClient(server.address())) {
            for (int i = 0; i < 60; i++) {
                assertThat(MailboxRetry.call(client, "EAPPEND", "s", "E", "x".repeat(100_000)))
                        .doesNotStartWith("-");
                assertThat(client.call("INFO", "all"))
                        .containsPattern("index_pending_seals:[0-4]\r");
            }
            assertThat(client.call("ESVER", "s")).isEqualTo(":59\r\n");
        } finally {
            System.setProperty(LIMIT, raised);
        }
    }
}
