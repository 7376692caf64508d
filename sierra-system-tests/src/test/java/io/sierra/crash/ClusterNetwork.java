package io.sierra.crash;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Puts each cluster node in its own network namespace, all on one bridge. The host is on the bridge
 * too, so clients reach every node during a network partition.
 *
 * <p>A link is cut by giving the sender a wrong MAC address for the receiver. Packets are then
 * dropped silently, in that direction only, including on established connections.
 */
final class ClusterNetwork implements AutoCloseable {
    private static final String NAME = "sierratest";
    private static final String NETWORK = "10.213.77.";
    private static final String UNUSED_MAC_ADDRESS = "02:00:00:00:00:01";
    private static final int OWN_HOST = 254;
    private static final int CLIENT_PORT = 9090;
    private static final int CLUSTER_PORT = 7000;

    private final int size;
    private final Set<Integer> slowNodes = new HashSet<>();

    private ClusterNetwork(int size) {
        this.size = size;
    }

    static ClusterNetwork create(int size) throws IOException, InterruptedException {
        ClusterNetwork network = new ClusterNetwork(size);
        network.close(); // removes the leftovers of a killed run
        ip("link add %s type bridge", NAME);
        ip("addr add %s%d/24 dev %s", NETWORK, OWN_HOST, NAME);
        ip("link set %s up", NAME);
        for (int node = 0; node < size; node++) {
            String space = NAME + node;
            ip("netns add %s", space);
            ip("link add %s type veth peer name eth0 netns %s", space, space);
            ip("link set %s master %s up", space, NAME);
            ip("-n %s addr add %s%d/24 dev eth0", space, NETWORK, host(node));
            ip("-n %s link set lo up", space);
            ip("-n %s link set eth0 up", space);
        }
        return network;
    }

    /** Returns true if this process is permitted to create network namespaces. */
    static boolean isPossible() {
        try (ClusterNetwork _ = create(1)) {
            return true;
        } catch (IOException _) {
            return false;
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private static int host(int node) {
        return node + 1;
    }

    List<NodeLocation> places(Path directory) throws IOException {
        List<NodeLocation> places = new ArrayList<>();
        for (int node = 0; node < size; node++) {
            InetAddress address = InetAddress.getByName(NETWORK + host(node));
            places.add(
                    new NodeLocation(
                            directory.resolve("node" + node),
                            new InetSocketAddress(address, CLIENT_PORT),
                            new InetSocketAddress(address, CLUSTER_PORT),
                            "set -- ip netns exec " + NAME + node + " \"$@\""));
        }
        return places;
    }

    /** Drops all packets from one node to another. */
    void cut(int from, int to) throws IOException, InterruptedException {
        ip(
                "-n %s%d neigh replace %s%d lladdr %s nud permanent dev eth0",
                NAME, from, NETWORK, host(to), UNUSED_MAC_ADDRESS);
    }

    /** Drops all packets between two nodes, in both directions. */
    void separate(int one, int other) throws IOException, InterruptedException {
        cut(one, other);
        cut(other, one);
    }

    /** Restores all links and removes all rate limits. */
    void heal() throws IOException, InterruptedException {
        for (int node = 0; node < size; node++) {
            ip("-n %s%d neigh flush nud permanent dev eth0", NAME, node);
            if (slowNodes.remove(node)) {
                ShellCommandRunner.run(
                        "tc", "-n", NAME + node, "qdisc", "del", "dev", "eth0", "root");
            }
        }
    }

    /** Limits a node's outgoing bandwidth, so that its packets queue up. */
    void slowDown(int node, int kilobitsPerSecond) throws IOException, InterruptedException {
        ShellCommandRunner.run(
                "tc -n %s%d qdisc replace dev eth0 root tbf rate %dkbit burst 8kb latency 500ms"
                        .formatted(NAME, node, kilobitsPerSecond)
                        .split(" "));
        slowNodes.add(node);
    }

    @SuppressWarnings("AnnotateFormatMethod") // the annotation is not on the class path
    private static void ip(String format, Object... arguments)
            throws IOException, InterruptedException {
        ShellCommandRunner.run(("ip " + format.formatted(arguments)).split(" "));
    }

    /** Removes the namespaces, links and bridge, where they exist. */
    @Override
    public void close() {
        for (int node = 0; node < size; node++) {
            remove("netns del " + NAME + node);
            remove("link del " + NAME + node);
        }
        remove("link del " + NAME);
    }

    private static void remove(String command) {
        try {
            ip("%s", command);
        } catch (IOException _) {
            // Already removed, or never created.
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
