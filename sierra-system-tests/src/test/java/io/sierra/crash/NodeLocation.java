package io.sierra.crash;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The data directory and addresses of a node.
 *
 * @param clients address that clients connect to
 * @param peers address that the other nodes connect to
 * @param limits shell commands to run before each start, or an empty string
 */
record NodeLocation(Path data, InetSocketAddress clients, InetSocketAddress peers, String limits) {
    /** Offset between a node's client port and its cluster port. */
    private static final int CLUSTER_PORT_OFFSET = 10;

    /** Ports reserved per cluster. A node without TLS keys also binds its own port plus 97. */
    private static final int RANGE = 200;

    /** Lowest port used. All ranges are below the ephemeral ports. */
    private static final int FIRST_PORT = 21_400;

    private static final int RANGES = 48;

    /** A socket on the last port, which reserves the port range even while nodes are stopped. */
    private static @Nullable ServerSocket claim;

    /** Allocates a loopback location for each node, on free ports unless {@code --port} is set. */
    static List<NodeLocation> allocate(Path directory, ScenarioContext run) throws IOException {
        return allocate(directory, run, run.nodes());
    }

    static synchronized List<NodeLocation> allocate(Path directory, ScenarioContext run, int count)
            throws IOException {
        Integer named = run.clusters().firstPort();
        InetAddress address = InetAddress.getLoopbackAddress();
        while (true) {
            int port = named == null ? FIRST_PORT + RANGE * run.random().nextInt(RANGES) : named;
            List<NodeLocation> places = new ArrayList<>();
            for (int i = 0;
                    i < count && isFree(port + i) && isFree(port + CLUSTER_PORT_OFFSET + i);
                    i++) {
                places.add(
                        new NodeLocation(
                                directory.resolve("node" + i),
                                new InetSocketAddress(address, port + i),
                                new InetSocketAddress(address, port + CLUSTER_PORT_OFFSET + i),
                                ""));
            }
            if (places.size() == count && (named != null || claim(port + RANGE - 1))) {
                return places;
            }
            if (named != null) {
                throw new IOException("--port " + named + ": ports from there on are in use");
            }
        }
    }

    private static boolean claim(int port) {
        try (ServerSocket _ = claim) {
            claim = new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    private static boolean isFree(int port) {
        try (ServerSocket _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    NodeLocation withData(Path directory) {
        return new NodeLocation(directory, clients, peers, limits);
    }

    static String text(InetSocketAddress address) {
        return address.getAddress().getHostAddress() + ":" + address.getPort();
    }
}
