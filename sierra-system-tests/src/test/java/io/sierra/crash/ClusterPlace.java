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
 * Addresses and directory of a node.
 *
 * @param clients address for clients
 * @param others address for the other nodes
 * @param limits shell commands before each start; empty if there are none
 */
record ClusterPlace(Path data, InetSocketAddress clients, InetSocketAddress others, String limits) {
    /** Distance between the ports for clients and for nodes. */
    private static final int KIND_STEP = 10;

    /** Ports of a cluster: a node without keys also takes the port 97 above its own. */
    private static final int RANGE = 200;

    /** Lowest port; all are below those that the system gives to connections. */
    private static final int FIRST_PORT = 21_400;

    private static final int RANGES = 48;

    /** Listens at the last port of the range in use: ports of nodes that are down look free. */
    private static @Nullable ServerSocket claim;

    /** Finds places on this machine with free ports, unless the run names its ports. */
    static synchronized List<ClusterPlace> here(Path directory, Run run) throws IOException {
        int count = run.nodes();
        Integer named = run.clusters().firstPort();
        InetAddress address = InetAddress.getLoopbackAddress();
        while (true) {
            int port = named == null ? FIRST_PORT + RANGE * run.random().nextInt(RANGES) : named;
            List<ClusterPlace> places = new ArrayList<>();
            for (int i = 0; i < count && isFree(port + i) && isFree(port + KIND_STEP + i); i++) {
                places.add(
                        new ClusterPlace(
                                directory.resolve("node" + i),
                                new InetSocketAddress(address, port + i),
                                new InetSocketAddress(address, port + KIND_STEP + i),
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

    ClusterPlace withData(Path directory) {
        return new ClusterPlace(directory, clients, others, limits);
    }

    /** Formats an address for a setting. */
    static String text(InetSocketAddress address) {
        return address.getAddress().getHostAddress() + ":" + address.getPort();
    }
}
