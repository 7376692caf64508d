package io.sierra.server.config;

import io.sierra.storage.agent.SyncPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Builds and validates the cluster settings. If no cluster address is set, all nodes run on this
 * machine and listen only on the loopback address.
 */
record ClusterSettingsBuilder(
        ParsedOptionValues values, HostEnvironment host, List<String> warnings) {
    /**
     * The cluster port of node 0 when all nodes run on one machine; node n uses this port + n, and
     * optionally a second port 97 higher. None of these ports is well-known or ephemeral.
     */
    static final int FIRST_LOCAL_PORT = 17_090;

    private static final String LOCAL_HOST = "127.0.0.1";

    /** Returns the cluster settings, or null for a single-node server. */
    Settings.@Nullable Cluster build() {
        int nodes = values.get(ConfigOptions.NODE_COUNT);
        int index = values.get(ConfigOptions.NODE_INDEX);
        checkIndex(values);
        int replicationFactor = replicationFactor(nodes);
        if (nodes == 1) {
            checkMeantToRunAlone();
            return null;
        }
        checkChoices(nodes);
        HostAndPort address = address(index);
        boolean isLocal = values.get(ConfigOptions.NETWORK_CLUSTER_ADDRESS).isEmpty();
        checkPeers(isLocal);
        return new Settings.Cluster(
                index,
                nodes,
                replicationFactor,
                address,
                peers(isLocal, nodes),
                values.get(ConfigOptions.NETWORK_MDNS) && !isLocal,
                values.get(ConfigOptions.CLUSTER_KEYS)
                        .map(host.workingDirectory()::resolve)
                        .orElse(null),
                values.get(ConfigOptions.CLUSTER_APPEND_TIMEOUT_MS),
                values.get(ConfigOptions.CLUSTER_MOVE_BYTES_PER_SECOND).orElse(0L),
                values.get(ConfigOptions.CLUSTER_CLONE),
                values.get(ConfigOptions.CLUSTER_READS));
    }

    /**
     * Rejects a node that has peers but no node count, and would start a history of its own. A
     * count of 1 in a file shows no intent, because the example file has it.
     */
    private void checkMeantToRunAlone() {
        if (values.isSetOutsideFile(ConfigOptions.NODE_COUNT)) {
            return;
        }
        List<String> clusterKeys = new ArrayList<>();
        if (hasOtherPeers()) {
            clusterKeys.add(ConfigOptions.NETWORK_PEERS.key());
        }
        if (values.get(ConfigOptions.NETWORK_MDNS)) {
            clusterKeys.add(ConfigOptions.NETWORK_MDNS.key());
        }
        if (!clusterKeys.isEmpty()) {
            values.problem(
                    ConfigOptions.NODE_COUNT,
                    "a server with %s needs the number of nodes in its cluster: set node.count to 2 or more, or pass --node-count 1 to run alone"
                            .formatted(String.join(" and ", clusterKeys)));
        }
    }

    private boolean hasOtherPeers() {
        String own = values.textOf(ConfigOptions.NETWORK_CLUSTER_ADDRESS);
        return !values.get(ConfigOptions.NETWORK_PEERS).isEmpty()
                && !values.textOf(ConfigOptions.NETWORK_PEERS).equals(own);
    }

    static void checkIndex(ParsedOptionValues values) {
        int nodes = values.get(ConfigOptions.NODE_COUNT);
        if (values.get(ConfigOptions.NODE_INDEX) >= nodes) {
            values.problem(
                    ConfigOptions.NODE_INDEX, "must be less than node.count, which is " + nodes);
        }
    }

    /** Returns the replication factor, or 0 if it is not set. */
    private int replicationFactor(int nodes) {
        int replicationFactor = values.get(ConfigOptions.REPLICATION_FACTOR).orElse(0);
        if (replicationFactor > nodes) {
            values.problem(
                    ConfigOptions.REPLICATION_FACTOR,
                    "must not be more than node.count, which is " + nodes);
        } else if (replicationFactor == 1 && nodes > 1) {
            warnings.add(
                    "%s: each event is stored on only one node, and is lost if that node's disk fails"
                            .formatted(values.describe(ConfigOptions.REPLICATION_FACTOR)));
        }
        return replicationFactor;
    }

    private void checkChoices(int nodes) {
        if (!values.isSet(ConfigOptions.NODE_INDEX)) {
            values.problem(
                    ConfigOptions.NODE_COUNT,
                    "requires node.index, the index of this node: 0 to " + (nodes - 1));
        }
        if (values.get(ConfigOptions.SYNC_POLICY) != SyncPolicy.ALWAYS) {
            values.problem(
                    ConfigOptions.SYNC_POLICY,
                    "must be \"always\" if node.count is more than 1: replication requires each"
                            + " node to sync events to disk before it acknowledges them");
        }
    }

    private HostAndPort address(int index) {
        Optional<String> chosen = values.get(ConfigOptions.NETWORK_CLUSTER_ADDRESS);
        if (chosen.isPresent()) {
            try {
                HostAndPort address = ClusterAddressParser.parse(chosen.get());
                checkExposure(address);
                return address;
            } catch (IllegalArgumentException _) {
                values.problem(
                        ConfigOptions.NETWORK_CLUSTER_ADDRESS,
                        "must be an address and a port like " + OptionTypes.CLUSTER_ADDRESSES);
            }
        }
        return localAddress(index);
    }

    private static HostAndPort localAddress(int index) {
        return new HostAndPort(LOCAL_HOST, FIRST_LOCAL_PORT + index);
    }

    private void checkExposure(HostAndPort address) {
        if (ClusterAddressParser.isWildcard(address)) {
            values.problem(
                    ConfigOptions.NETWORK_CLUSTER_ADDRESS,
                    "must be a specific address at which the other nodes can reach this node");
        } else if (ClusterAddressParser.isLoopback(address)
                || values.get(ConfigOptions.CLUSTER_KEYS).isPresent()) {
            return;
        } else if (values.get(ConfigOptions.CLUSTER_INSECURE)) {
            warnings.add(
                    "%s: anyone who can connect to %s can read and change all data"
                            .formatted(values.describe(ConfigOptions.CLUSTER_INSECURE), address));
        } else {
            values.problem(
                    ConfigOptions.NETWORK_CLUSTER_ADDRESS,
                    "this address is reachable from other machines. Set cluster.keys = FILE (create"
                        + " the file with `sierradb cluster keys FILE` and copy it to all nodes),"
                        + " or set cluster.insecure = true to let anyone who can connect read and"
                        + " change all data");
        }
    }

    private void checkPeers(boolean isLocal) {
        List<HostAndPort> peers = values.get(ConfigOptions.NETWORK_PEERS);
        boolean multicast = values.get(ConfigOptions.NETWORK_MDNS);
        if (!isLocal && peers.isEmpty() && !multicast) {
            values.problem(
                    ConfigOptions.NETWORK_CLUSTER_ADDRESS,
                    "requires network.peers (the cluster addresses of all nodes) or network.mdns ="
                            + " true (discovery on the local network)");
        } else if (isLocal && !peers.stream().allMatch(ClusterAddressParser::isLoopback)) {
            values.problem(
                    ConfigOptions.NETWORK_PEERS,
                    "requires network.cluster_address, the address at which the peers reach this"
                            + " node");
        } else if (multicast) {
            checkMulticast(isLocal);
        }
    }

    /** Validates multicast discovery, whose messages are not authenticated. */
    private void checkMulticast(boolean isLocal) {
        if (isLocal) {
            warnings.add(
                    "%s has no effect without network.cluster_address: all nodes must run on this machine"
                            .formatted(values.describe(ConfigOptions.NETWORK_MDNS)));
        } else if (values.get(ConfigOptions.CLUSTER_KEYS).isPresent()) {
            values.problem(
                    ConfigOptions.NETWORK_MDNS,
                    "cannot be combined with cluster.keys, because multicast is not authenticated;"
                            + " list the cluster addresses of all nodes in network.peers instead");
        } else {
            warnings.add(
                    "%s: anyone on the network of network.cluster_address can impersonate a node"
                                    .formatted(values.describe(ConfigOptions.NETWORK_MDNS))
                            + " and read and change all data");
        }
    }

    private List<HostAndPort> peers(boolean isLocal, int nodes) {
        List<HostAndPort> chosen = values.get(ConfigOptions.NETWORK_PEERS);
        return isLocal && chosen.isEmpty()
                ? IntStream.range(0, nodes).mapToObj(ClusterSettingsBuilder::localAddress).toList()
                : chosen;
    }
}
