package io.sierra.releases;

import static java.util.stream.Collectors.joining;

import io.sierra.testing.TestPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

/** The directories, ports and settings of a single server or of a cluster. */
final class Deployment {
    static final int PARTITIONS = 4;
    static final int CLUSTER_NODES = 3;
    static final int NODES_OF_TWO_CELLS = 6;

    private static final String HOST = "127.0.0.1";

    private final Path directory;
    private final int nodeCount;
    private final int firstClientPort;
    private final int firstClusterPort;

    Deployment(Path directory, int nodeCount) {
        this.directory = directory;
        this.nodeCount = nodeCount;
        this.firstClientPort = TestPorts.forNodes(nodeCount);
        this.firstClusterPort = TestPorts.forNodes(nodeCount);
    }

    int nodeCount() {
        return nodeCount;
    }

    Path data(int node) {
        return directory.resolve("node-" + node);
    }

    InetSocketAddress address(int node) {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), firstClientPort + node);
    }

    String hostAndPort(int node) {
        return HOST + ":" + (firstClientPort + node);
    }

    /**
     * Writes a node's configuration file, and returns the arguments that start the node.
     *
     * @param settings further lines of the file
     */
    List<String> configure(int node, Path file, List<String> settings) throws IOException {
        String network = "network.client_address = '%s'\n".formatted(hostAndPort(node));
        String cluster = nodeCount == 1 ? "" : clusterSettings(node);
        Files.writeString(file, network + cluster + String.join("\n", settings));
        return List.of("--config", file.toString(), "--dir", data(node).toString());
    }

    private String clusterSettings(int node) {
        String peers =
                IntStream.range(0, nodeCount).mapToObj(this::clusterAddress).collect(joining(", "));
        return """
        node.count = %d
        node.index = %d
        cluster.insecure = true
        network.cluster_address = %s
        network.peers = [%s]
        """
                .formatted(nodeCount, node, clusterAddress(node), peers);
    }

    private String clusterAddress(int node) {
        return "'%s:%d'".formatted(HOST, firstClusterPort + node);
    }
}
