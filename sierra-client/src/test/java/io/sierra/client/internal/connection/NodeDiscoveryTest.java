package io.sierra.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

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
    void loadBalancer_isNotTheAddressOfANode() throws IOException {
        try (FakeNode balancer = new FakeNode()) {
            NodeConnector connector = balancer.connector(/* discovers= */ true);
            try (RetryingCommandSender dispatcher = balancer.dispatcher(connector, 2)) {
                NodeDiscovery discovery =
                        new NodeDiscovery(List.of(balancer.address), connector, dispatcher);
                discovery.onConnected(REMOTE, 0);
                discovery.onConnected(balancer.address, 0);
                assertThat(discovery.addressOf(0)).isEqualTo(balancer.address);

                discovery.onConnected(balancer.address, 1);
                discovery.onConnected(balancer.address, 0);

                assertThat(discovery.addressOf(0)).isEqualTo(REMOTE);
                assertThat(discovery.addressOf(1)).isNull();
            }
        }
    }

    @Test
    void invalidAddress_isIgnored() {
        assertThat(NodeDiscovery.usable("", List.of(LOCAL))).isNull();
        assertThat(NodeDiscovery.usable("127.0.0.1:0", List.of(LOCAL))).isNull();
    }

    @Test
    void tlsAddress_isNeverUsedForPlaintext() {
        String tlsOnly = "client_address=a:9443,tls_address=a:9443";
        String both = "client_address=a:9090,tls_address=a:9443";

        assertThat(ClusterTopologySnapshot.addressIn(tlsOnly, false)).isEmpty();
        assertThat(ClusterTopologySnapshot.addressIn(tlsOnly, true)).isEqualTo("a:9443");
        assertThat(ClusterTopologySnapshot.addressIn(both, false)).isEqualTo("a:9090");
    }
}
