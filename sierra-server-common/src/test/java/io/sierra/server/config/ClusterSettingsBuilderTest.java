package io.sierra.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ClusterSettingsBuilderTest {
    @TempDir Path root;
    private TestHost host;

    @BeforeEach
    void configureSecondOfThreeNodes() throws IOException {
        host = new TestHost(root);
        host.flags.put("node.index", "1");
        host.flags.put("node.count", "3");
    }

    private Settings.Cluster cluster() throws SettingsException {
        return Objects.requireNonNull(host.settings().cluster());
    }

    private static List<HostAndPort> addresses(String... texts) {
        return Stream.of(texts).map(HostAndPort::parse).toList();
    }

    @Test
    void build_onlyIndexAndCount_configuresLocalCluster() throws Exception {
        assertThat(host.load().warnings()).isEmpty();
        assertThat(cluster())
                .isEqualTo(
                        new Settings.Cluster(
                                1,
                                3,
                                0,
                                HostAndPort.parse("127.0.0.1:17091"),
                                addresses("127.0.0.1:17090", "127.0.0.1:17091", "127.0.0.1:17092"),
                                false,
                                null,
                                10_000,
                                0,
                                true,
                                ReadMode.CURRENT));
    }

    @Test
    void build_singleNode_ignoresClusterSettingsWithWarning() throws Exception {
        host.flags.clear();
        assertThat(host.settings().cluster()).isNull();

        host.write(
                "sierra.toml",
                """
                cluster.keys = "keys"
                network.cluster_address = "/ip4/10.0.0.1/udp/7000/quic-v1"
                network.cluster_enabled = true
                network.mdns = true
                """);
        host.flags.put("node.count", "1");
        assertThat(host.settings().cluster()).isNull();
        assertThat(host.load().warnings())
                .containsExactly(
                        "these settings have no effect: cluster.keys (applies only to clusters),"
                            + " network.cluster_address (applies only to clusters),"
                            + " network.cluster_enabled (node.count determines whether the server"
                            + " runs as a cluster), network.mdns (applies only to clusters)");
    }

    @ParameterizedTest
    @CsvSource({
        "network.peers, '127.0.0.1:7000,127.0.0.1:7001'",
        "network.peers, sierradb-headless:7000",
        "network.mdns, true"
    })
    void build_clusterSettingWithoutNodeCount_isRejected(String key, String value)
            throws Exception {
        host.flags.clear();
        host.flags.put(key, value);
        String problem = "a server with " + key + " needs the number of nodes in its cluster";
        assertThat(host.failure()).contains(problem);

        host.configFile = Path.of("../config/sierra.toml").toAbsolutePath();
        assertThat(host.failure()).contains(problem);

        host.environment.put("SIERRA_NODE_COUNT", "1");
        assertThat(host.settings().cluster()).isNull();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "network = {cluster_address = 'a:7000', peers = ['a:7000']}",
                "nodes = [{network.cluster_address = 'a:7000', cluster.keys = 'keys'}]",
                "node = {count = 1, index = 0}"
            })
    void build_fileThatDescribesOneNode_runsAlone(String file) throws Exception {
        host.flags.clear();
        host.write("sierra.toml", file);

        assertThat(host.settings().cluster()).isNull();
    }

    /** A configuration file written before clustering was supported. */
    @Test
    void build_fileOfEarlierRelease_isAccepted() throws Exception {
        host.write(
                "sierra.toml",
                """
                [heartbeat]
                interval_ms = 1000
                timeout_ms = 6000
                [network]
                cluster_address = "/ip4/0.0.0.0/tcp/0"
                cluster_enabled = false
                mdns = false
                [node]
                count = 1
                index = 0
                [replication]
                factor = 1
                buffer_size = 1000
                """);

        assertThat(cluster().address()).isEqualTo(HostAndPort.parse("127.0.0.1:17091"));
        assertThat(cluster().replicationFactor()).isEqualTo(1);
        assertThat(host.load().warnings())
                .containsExactly(
                        "replication.factor = 1 (%s): each event is stored on only one node, and is lost"
                                        .formatted(host.working.resolve("sierra.toml"))
                                + " if that node's disk fails");

        host.flags.clear();
        assertThat(host.settings().cluster()).isNull();
        assertThat(host.load().warnings()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "10.0.0.2:7000, 10.0.0.2:7000",
        "node-b:7000, node-b:7000",
        "[fd00::2]:7000, [fd00::2]:7000",
        "/ip4/10.0.0.2/tcp/7000, 10.0.0.2:7000",
        "/ip6/fd00::2/tcp/7000, [fd00::2]:7000",
        "/dns4/node-b/tcp/7000, node-b:7000",
        "/dns/node-b/tcp/7000, node-b:7000",
    })
    void build_everyAddressSyntax_isAccepted(String text, String address) throws Exception {
        host.flags.put("network.cluster_address", text);
        host.flags.put("network.peers", "node-a:7000, " + text);
        host.flags.put("cluster.keys", "cluster.keys");
        host.flags.put("cluster.append_timeout_ms", "500");
        host.flags.put("cluster.move_bytes_per_second", "1MB");

        assertThat(host.load().warnings()).isEmpty();
        assertThat(cluster())
                .isEqualTo(
                        new Settings.Cluster(
                                1,
                                3,
                                0,
                                HostAndPort.parse(address),
                                addresses("node-a:7000", address),
                                false,
                                host.working.resolve("cluster.keys"),
                                500,
                                1 << 20,
                                true,
                                ReadMode.CURRENT));
    }

    @ParameterizedTest
    @ValueSource(strings = {"7000", "node-b", "node-b:0", "/ip4/10.0.0.2/udp/7000", "a:70000"})
    void build_malformedAddress_isRejected(String text) {
        host.flags.put("network.cluster_address", text);
        host.flags.put("network.peers", "127.0.0.1:7000");
        assertThat(host.failure())
                .isEqualTo(
                        errorText(
                                "network.cluster_address = " + text + " (--cluster-address)",
                                "must be an address and a port like 10.0.0.1:7000 or"
                                        + " /ip4/10.0.0.1/tcp/7000"));

        host.flags.remove("network.cluster_address");
        host.flags.put("network.peers", "127.0.0.1:7000," + text);
        assertThat(host.failure()).contains("(--peers): must be a list of addresses like 10.0.0.1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.0.0.0:7000", "[::]:7000", "/ip4/0.0.0.0/tcp/7000"})
    void build_wildcardAddress_isRejected(String text) {
        host.flags.put("network.cluster_address", text);
        host.flags.put("network.mdns", "true");

        assertThat(host.failure())
                .isEqualTo(
                        errorText(
                                "network.cluster_address = " + text + " (--cluster-address)",
                                "must be a specific address at which the other nodes can reach this"
                                        + " node"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"10.0.0.2:7000", "node-b:7000", "[fd00::2]:7000"})
    void build_nonLoopbackAddress_requiresKeysOrInsecureFlag(String address) throws Exception {
        host.flags.put("network.cluster_address", address);
        host.flags.put("network.peers", "node-a:7000");

        assertThat(host.failure())
                .isEqualTo(
                        errorText(
                                "network.cluster_address = " + address + " (--cluster-address)",
                                "this address is reachable from other machines. Set cluster.keys ="
                                    + " FILE (create the file with `sierradb cluster keys FILE` and"
                                    + " copy it to all nodes), or set cluster.insecure = true to"
                                    + " let anyone who can connect read and change all data"));

        host.flags.put("cluster.insecure", "true");
        assertThat(cluster().keys()).isNull();
        assertThat(host.load().warnings())
                .containsExactly(
                        "cluster.insecure = true (--cluster-insecure): anyone who can connect to "
                                + address
                                + " can read and change all data");

        host.flags.put("cluster.keys", "keys");
        assertThat(cluster().keys()).isEqualTo(host.working.resolve("keys"));
        assertThat(host.load().warnings()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.2:7000", "localhost:7000", "[::1]:7000"})
    void build_loopbackAddress_needsNoKeys(String address) throws Exception {
        host.flags.put("network.cluster_address", address);
        host.flags.put("network.peers", address);

        assertThat(host.load().warnings()).isEmpty();
        assertThat(cluster().address()).isEqualTo(HostAndPort.parse(address));
    }

    @Test
    void build_derivesPeersFromNodeEntries() throws Exception {
        host.write(
                "sierra.toml",
                """
                cluster.keys = "keys"
                [[nodes]]
                network.cluster_address = "node-a:7000"
                [[nodes]]
                network = {cluster_address = "/dns4/node-b/tcp/7000"}
                [[nodes]]
                network.cluster_address = "node-c:7000"
                """);
        host.flags.remove("node.count");

        assertThat(cluster().nodeCount()).isEqualTo(3);
        assertThat(cluster().address()).isEqualTo(HostAndPort.parse("node-b:7000"));
        assertThat(cluster().peers())
                .isEqualTo(addresses("node-a:7000", "node-b:7000", "node-c:7000"));
    }

    @Test
    void build_multicast_needsNoPeers() throws Exception {
        host.flags.put("network.mdns", "true");
        assertThat(cluster().multicast()).isFalse();
        assertThat(host.load().warnings())
                .containsExactly(
                        "network.mdns = true (--mdns) has no effect without"
                                + " network.cluster_address: all nodes must run on this machine");

        host.flags.put("network.cluster_address", "127.0.0.1:7000");
        assertThat(host.load().warnings())
                .containsExactly(
                        "network.mdns = true (--mdns): anyone on the network of"
                            + " network.cluster_address can impersonate a node and read and change"
                            + " all data");
        assertThat(cluster().multicast()).isTrue();
        assertThat(cluster().peers()).isEmpty();
    }

    @Test
    void build_multicastWithKeys_isRejected() {
        host.flags.put("network.cluster_address", "10.0.0.2:7000");
        host.flags.put("network.mdns", "true");
        host.flags.put("cluster.keys", "cluster.keys");
        assertThat(host.failure())
                .isEqualTo(
                        errorText(
                                "network.mdns = true (--mdns)",
                                "cannot be combined with cluster.keys, because multicast is not"
                                    + " authenticated; list the cluster addresses of all nodes in"
                                    + " network.peers instead"));
    }

    @Test
    void build_withOnlyPeersOrOnlyAClusterAddress_isRejected() {
        host.flags.put("network.peers", "node-a:7000");
        assertThat(host.failure())
                .isEqualTo(
                        errorText(
                                "network.peers = node-a:7000 (--peers)",
                                "requires network.cluster_address, the address at which the peers"
                                        + " reach this node"));

        host.flags.remove("network.peers");
        host.flags.put("network.cluster_address", "127.0.0.1:7000");
        assertThat(host.failure())
                .isEqualTo(
                        errorText(
                                "network.cluster_address = 127.0.0.1:7000 (--cluster-address)",
                                "requires network.peers (the cluster addresses of all nodes) or"
                                        + " network.mdns = true (discovery on the local network)"));
    }

    @ParameterizedTest
    @CsvSource({
        "3, auto, 0, ''",
        "3, 2, 2, ''",
        "3, 4, 0, 'must not be more than node.count, which is 3'",
        "5, 5, 5, ''",
    })
    void build_replicationFactor_defaultsToAuto_andCannotExceedNodeCount(
            int nodes, String factor, int copies, String problem) throws Exception {
        host.flags.put("node.count", "" + nodes);
        host.flags.put("replication.factor", factor);

        if (problem.isEmpty()) {
            assertThat(cluster().replicationFactor()).isEqualTo(copies);
        } else {
            assertThat(host.failure())
                    .isEqualTo(
                            errorText(
                                    "replication.factor = " + factor + " (--replication-factor)",
                                    problem));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"interval", "os"})
    void build_syncPolicyOtherThanAlways_isRejected(String policy) {
        host.environment.put("SIERRA_SYNC_POLICY", policy);

        assertThat(host.failure())
                .isEqualTo(
                        errorText(
                                "sync.policy = " + policy + " (SIERRA_SYNC_POLICY)",
                                "must be \"always\" if node.count is more than 1: replication"
                                        + " requires each node to sync events to disk before it"
                                        + " acknowledges them"));
    }

    @Test
    void build_missingOrOutOfRangeNodeIndex_isRejected() {
        host.flags.remove("node.index");
        assertThat(host.failure())
                .isEqualTo(
                        errorText(
                                "node.count = 3 (--node-count)",
                                "requires node.index, the index of this node: 0 to 2"));

        host.flags.put("node.index", "3");
        assertThat(host.failure())
                .isEqualTo(
                        errorText(
                                "node.index = 3 (--node-index)",
                                "must be less than node.count, which is 3"));
    }

    private static String errorText(String setting, String reason) {
        return "invalid setting:\n  " + setting + ": " + reason;
    }
}
