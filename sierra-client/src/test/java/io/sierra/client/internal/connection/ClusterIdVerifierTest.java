package io.sierra.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.Socket;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class ClusterIdVerifierTest {
    private static final NodeAddress FIRST = NodeAddress.parse("first.invalid");
    private static final NodeAddress SECOND = NodeAddress.parse("second.invalid");
    private static final NodeAddress DISCOVERED = NodeAddress.parse("discovered.invalid");
    private static final String NO_CLUSTER_YET = "";
    private static final String STANDALONE = "standalone";

    private final Set<NodeAddress> down = new HashSet<>();
    private ClusterIdVerifier members =
            new ClusterIdVerifier(
                    List.of(FIRST, SECOND),
                    address -> !down.contains(address),
                    /* clusterId= */ null);

    private Socket connect(NodeAddress address, String cluster) throws IOException {
        Socket socket = new Socket();
        members.admit(
                address,
                ReportedClusterIdentity.of(STANDALONE.equals(cluster) ? -1 : 0, cluster),
                socket);
        return socket;
    }

    private void assertRejected(NodeAddress address, String cluster) {
        assertThatThrownBy(() -> connect(address, cluster)).isInstanceOf(IOException.class);
    }

    @Test
    void namedCluster_isNeverReplaced() throws IOException {
        members = new ClusterIdVerifier(List.of(FIRST), address -> true, "production");
        assertRejected(FIRST, "trial");
        connect(FIRST, "production").close();

        List.of("restored", STANDALONE, NO_CLUSTER_YET)
                .forEach(other -> assertRejected(FIRST, other));
        connect(DISCOVERED, "production");
    }

    @Test
    void discoveredNode_mustBelongToTheListedCluster() throws IOException {
        connect(FIRST, "production");
        connect(DISCOVERED, "production");
        down.add(FIRST);
        assertRejected(DISCOVERED, "trial");
        assertRejected(DISCOVERED, NO_CLUSTER_YET);
        assertRejected(DISCOVERED, STANDALONE);
    }

    @Test
    void listedNodeOfAnotherCluster_isRejected_evenAfterTheOwnClusterStops() throws IOException {
        connect(FIRST, "production");
        connect(FIRST, NO_CLUSTER_YET); // fenced
        assertRejected(SECOND, "trial");
        down.add(FIRST);
        assertThatThrownBy(() -> connect(SECOND, "trial"))
                .hasMessageContaining("cluster trial, but this client uses cluster production");
        connect(SECOND, "production"); // emptied, and joined
    }

    @Test
    void otherClusterThatFirstAnswersDuringAnOutage_isRejected_untilItTakesAnOwnAddress()
            throws IOException {
        connect(FIRST, "production").close();
        down.add(FIRST);

        assertRejected(SECOND, "trial");
        assertRejected(SECOND, "trial");

        connect(FIRST, "trial");
        connect(SECOND, "trial");
    }

    @Test
    void standaloneServerThatIsGone_isReplacedByTheGrownCluster() throws IOException {
        connect(FIRST, STANDALONE).close();
        down.add(FIRST);

        assertThat(connect(SECOND, "grown").isClosed()).isFalse();
    }

    @Test
    void fencedOrEmptyNode_doesNotDefineTheCluster() throws IOException {
        connect(FIRST, NO_CLUSTER_YET);
        assertRejected(DISCOVERED, NO_CLUSTER_YET);
        connect(SECOND, "production");
        assertRejected(FIRST, NO_CLUSTER_YET);
    }

    @Test
    void restoredCluster_replacesTheOldCluster_onceNoListedAddressLeadsThere() throws IOException {
        connect(FIRST, "old").close();
        connect(SECOND, "old");
        Socket survivor = connect(DISCOVERED, "old");
        assertRejected(FIRST, "restored");
        assertThat(survivor.isClosed()).isFalse();

        down.add(SECOND);
        Socket restored = connect(FIRST, "restored");
        assertThat(restored.isClosed()).isFalse();
        assertThat(survivor.isClosed()).isTrue();
        down.add(FIRST);
        assertRejected(DISCOVERED, "old");
        assertRejected(SECOND, "old");
        connect(SECOND, "restored");
        restored.close();
        connect(FIRST, "old"); // the operator has undone the restore
    }

    @Test
    void standaloneServer_growsIntoACluster() throws IOException {
        connect(FIRST, STANDALONE).close();
        assertRejected(SECOND, "grown");
        connect(FIRST, "grown");
        connect(SECOND, "grown");
        connect(DISCOVERED, "grown");
    }

    @Test
    void openConnection_keepsTheCluster_untilItCloses() throws IOException {
        Socket open = connect(FIRST, "production");
        assertRejected(FIRST, "restored");
        assertThat(open.isClosed()).isFalse();
        open.close();
        connect(FIRST, "restored");
    }

    @Test
    void clusterBehindTheSameLoadBalancer_neverReplacesTheOwnCluster() throws IOException {
        Socket open = connect(FIRST, "production");
        assertRejected(FIRST, "staging");
        connect(FIRST, "production").close();
        open.close();
        assertRejected(FIRST, "staging");
    }

    @Test
    void connectionWithoutAClusterId_isClosed_whenAnIdIsReported() throws IOException {
        Socket unverified = connect(FIRST, NO_CLUSTER_YET);
        connect(SECOND, "production");
        assertThat(unverified.isClosed()).isTrue();
    }
}
