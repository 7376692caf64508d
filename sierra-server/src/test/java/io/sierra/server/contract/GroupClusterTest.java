package io.sierra.server.contract;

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

/** Tests consumer groups with members on several nodes, while nodes stop and restart. */
@Timeout(value = 180, threadMode = ThreadMode.SEPARATE_THREAD)
@SystemTest
class GroupClusterTest {
    private static final int PARTITIONS = 8;

    private @TempDir Path directory;

    private static RespClient join(RealCluster cluster, int node) throws IOException {
        RespClient member = cluster.connect(node);
        member.call("HELLO", "3");
        assertThat(member.call("EPSUB", "*", "FROM", "0", "WITH", "GROUP", "g")).startsWith("+");
        return member;
    }

    private static void awaitPartitions(RespClient member, int count) throws IOException {
        int partitions = -1;
        while (partitions != count) {
            List<RespReply> push = RespReply.parse(member.readFrame()).elements();
            if (push.get(0).string().equals("assigned")) {
                partitions = push.get(2).elements().size() / 2;
            }
        }
    }

    @Test
    void membersOnAStoppedNode_areReplaced() throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 3, 3)) {
            cluster.startAll();
            try (RespClient first = join(cluster, 0);
                    RespClient second = join(cluster, 1)) {
                awaitPartitions(second, PARTITIONS / 2);
                awaitPartitions(first, PARTITIONS / 2);
                cluster.stop(1);
                awaitPartitions(first, PARTITIONS);

                // Without a quorum, the departure of the last member cannot be stored.
                cluster.stop(2);
            }
            cluster.startAll();
            try (RespClient third = join(cluster, 2)) {
                awaitPartitions(third, PARTITIONS);
            }
        }
    }
}
