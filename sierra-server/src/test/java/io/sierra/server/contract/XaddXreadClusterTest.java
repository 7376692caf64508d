package io.sierra.server.contract;

import static io.sierra.server.contract.StreamEntryCommandHelper.call;
import static io.sierra.server.contract.XaddTest.FUTURE;
import static io.sierra.server.contract.XaddTest.TAKEN;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.SystemTest;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 180, threadMode = ThreadMode.SEPARATE_THREAD)
@SystemTest
class XaddXreadClusterTest {
    private static final int NODES = 3;

    private @TempDir Path directory;

    @Test
    void everyNode_continuesFromTheLastEntry_evenAfterLeaderFailure() throws Exception {
        try (RealCluster cluster = new RealCluster(directory, NODES, NODES)) {
            cluster.startAll();
            int leader;
            try (RespClient first = cluster.connect(0)) {
                assertThat(call(first, "XADD 客户 IDMP p 1 " + FUTURE + "-0 größe 0"))
                        .isEqualTo(FUTURE + "-0");
                int partition =
                        cluster.node(0)
                                .partitioning()
                                .partitionOf(StreamId.of("客户").defaultPartitionKey());
                leader =
                        Math.max(
                                0,
                                requireNonNull(cluster.node(0).cluster())
                                        .remoteLeaderOf(partition));
            }
            for (int node = 0; node < NODES; node++) {
                addAndRead(cluster, node, (node + 1) % NODES, node + 1);
            }

            cluster.stop(leader);
            addAndRead(cluster, (leader + 1) % NODES, (leader + 2) % NODES, NODES + 1);
        }
    }

    private static void addAndRead(RealCluster cluster, int writing, int reading, int version)
            throws Exception {
        try (RespClient writer = cluster.connect(writing);
                RespClient reader = cluster.connect(reading)) {
            String id = FUTURE + "-" + version;

            assertThat(call(writer, "XADD 客户 5-* a b")).isEqualTo(TAKEN);
            assertThat(call(writer, "XADD 客户 0-0 a b")).isEqualTo(TAKEN);
            assertThat(call(writer, "XADD none NOMKSTREAM * a b")).isEqualTo("nil");
            assertThat(call(writer, "XADD 客户 IDMP p 1 * größe 0")).isEqualTo(FUTURE + "-0");
            assertThat(call(writer, "XADD 客户 * größe " + version)).isEqualTo(id);
            assertThat(call(reader, "XREAD BLOCK 0 STREAMS 客户 " + FUTURE + "-" + (version - 1)))
                    .isEqualTo("[[客户 [[" + id + " [größe " + version + "]]]]]");
        }
    }
}
