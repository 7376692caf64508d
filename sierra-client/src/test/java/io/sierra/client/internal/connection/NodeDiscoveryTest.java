package io.sierra.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

final class NodeDiscoveryTest {
    private static final NodeAddress REMOTE = NodeAddress.parse("192.0.2.1");
    private static final NodeAddress LOCAL = NodeAddress.parse("127.0.0.1");

    @Test
    void localAddress_isUsedOnlyForALocalCluster() {
        for (String address : List.of("127.0.0.1:9091", "0.0.0.0:9091", "[::1]:9091")) {
            assertThat(NodeDiscovery.usable(address, List.of(REMOTE))).isNull();
            assertThat(NodeDiscovery.usable(address, List.of(LOCAL))).hasToString(address);
        }
        assertThat(NodeDiscovery.usable("192.0.2.2", List.of(REMOTE))).isNotNull();
    }

    @Test
    void quorum_countsTheNodesThatTheReporterOrTheClientReaches() {
        ClusterMap map =
                new ClusterMap(
                        0,
                        Map.of(0, new ClusterMap.Node(true, "", "")),
                        Map.of(
                                0,
                                new ClusterMap.Partition(-1, List.of(0, 1, 2), false),
                                1,
                                new ClusterMap.Partition(-1, List.of(0, 1, 2), true)));
        assertThat(map.lacksQuorum(0, node -> false)).isTrue();
        assertThat(map.lacksQuorum(0, node -> node == 1)).isFalse();
        assertThat(map.lacksQuorum(1, node -> true)).isTrue();
    }

    @Test
    @Timeout(120)
    void lostQuorum_isDetectedWhileBarriersFailOrHang() throws Exception {
        for (String barrierReply : List.of("-CLUSTERDOWN no quorum\r\n", "")) {
            try (FakeNode node = new FakeNode();
                    RetryingDispatcher dispatcher =
                            node.dispatcher(node.connector(/* discovers= */ true), 1)) {
                node.serve(words -> replyWithoutQuorum(words.get(0), barrierReply));
                dispatcher.onConnected(node.address, 0);
                while (!dispatcher.lacksQuorum(0, /* hasBarrierFailed= */ false)) {
                    Thread.sleep(10);
                }
            }
        }
    }

    private static String replyWithoutQuorum(String command, String barrierReply) {
        String info =
                """
                cluster_this_node:0
                cluster_node_0:state=up
                cluster_partition_0:leader=-1,voters=0+1+2
                """;
        return switch (command) {
            case "HELLO" -> "%2\r\n+num_partitions\r\n:1\r\n+node\r\n:0\r\n";
            case "INFO" -> "$" + info.length() + "\r\n" + info + "\r\n";
            default -> barrierReply;
        };
    }

    @Test
    void invalidAddress_isIgnored() {
        assertThat(NodeDiscovery.usable("", List.of(LOCAL))).isNull();
        assertThat(NodeDiscovery.usable("127.0.0.1:0", List.of(LOCAL))).isNull();
    }
}
