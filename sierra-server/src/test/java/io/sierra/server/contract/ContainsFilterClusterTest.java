package io.sierra.server.contract;

import static io.sierra.server.contract.ContainsSearchClient.STREAM;
import static io.sierra.server.contract.ContainsSearchClient.TAG;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.RespReply;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests the CONTAINS filter on a node that has a replica, and on a node that reads remotely. */
@Timeout(value = 180, threadMode = ThreadMode.SEPARATE_THREAD)
@SystemTest
class ContainsFilterClusterTest {
    private static final int NODES = 2;

    private @TempDir Path directory;

    @Test
    void everyNode_returnsTheSameMatches_andRevealsNoHiddenEvents() throws Exception {
        try (RealCluster cluster = new RealCluster(directory, NODES, 1)) {
            cluster.startAll();
            String partition = fill(cluster);
            for (int node = 0; node < NODES; node++) {
                try (RespClient client = cluster.connect(node)) {
                    ContainsSearchClient searches = new ContainsSearchClient(client);
                    searches.call("HELLO", "3");
                    searches.call(
                            "EAPPEND",
                            TAG + "-sync",
                            "Seen"); // makes all earlier events visible here
                    assertThat(searches.find(partition, "GRÖSSE")).containsExactly(0L, 11_004L);
                    assertThat(searches.find(partition, "客户", "COUNT", "2"))
                            .containsExactly(11_001L, 11_002L, 11_003L);
                    assertThat(searches.find(partition, "nowhere")).isEmpty();

                    searches.call("ACL", "SETUSER", "shop", "on", ">secret", "~" + STREAM, "+@all");
                    searches.call("AUTH", "shop", "secret");
                    assertThat(pagesAtTheEnd(searches, partition, "needle"))
                            .isEqualTo(pagesAtTheEnd(searches, partition, "größe"));
                }
            }
        }
    }

    private static String fill(RealCluster cluster) throws IOException {
        try (RespClient client = cluster.connect(0)) {
            ContainsSearchClient searches = new ContainsSearchClient(client);
            searches.call("HELLO", "3");
            String partition = searches.append(1, "Chosen", "größe");
            for (int i = 0; i < 11; i++) {
                searches.append(1_000, "Counted", "hay");
            }
            for (int i = 0; i < 3; i++) {
                searches.append(1, "Grown", "客户".repeat(20_000)); // fills a remote read response
            }
            searches.append(1, "Chosen", "größe needle");
            searches.call("EAPPEND", TAG + "-salary", "Paid", "PAYLOAD", "hay");
            searches.call("EAPPEND", TAG + "-salary", "Paid", "PAYLOAD", "needle".repeat(20_000));
            searches.call("EAPPEND", TAG + "-salary", "Paid", "PAYLOAD", "hay");
            return partition;
        }
    }

    /** Returns the replies for a range with one visible event followed by hidden events. */
    private static List<RespReply> pagesAtTheEnd(
            ContainsSearchClient searches, String partition, String text) throws IOException {
        return List.of(
                searches.call("EPSCAN", partition, "11004", "+", "CONTAINS", text, "COUNT", "1"),
                searches.call("EPSCAN", partition, "11004", "+", "CONTAINS", text),
                searches.call("EPREAD", "CONTAINS", text, "PARTITIONS", partition, "11004"));
    }
}
