package io.sierra.server.admin;

import io.sierra.cluster.LocalNode;
import io.sierra.cluster.Node;
import io.sierra.cluster.NodeOptions;
import io.sierra.consumers.streamgroups.StreamGroupLister;
import io.sierra.server.SierraServer;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.TestServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Set;

/** Runs a real server with its console. The test deletes the data directory. */
final class ConsoleServer implements AutoCloseable {
    private static final int BATCH = 1000;

    private final Node node;
    private final SierraServer server;
    private final AdminListener admin;

    ConsoleServer(Path directory, AccessControlOptions access) throws IOException {
        this(LocalNode.open(NodeOptions.in(directory)), access);
    }

    /** Serves the node, and closes it with the server. */
    ConsoleServer(Node node, AccessControlOptions access) throws IOException {
        this(node, access, new TestServer.Settings());
    }

    ConsoleServer(Node node, AccessControlOptions access, TestServer.Settings settings)
            throws IOException {
        this.node = node;
        server = TestServer.startOn(node, settings.toOptions(), access, /* tls= */ null);
        admin =
                AdminListener.start(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                        Set.of(),
                        node,
                        server::status,
                        new StreamGroupLister(node, server.streamGroups())::listLocal,
                        server::adoptConnection);
    }

    String page() {
        return "http://127.0.0.1:" + admin.localAddress().getPort() + "/";
    }

    String address() {
        return "127.0.0.1:" + server.localAddress().getPort();
    }

    RespClient client() throws IOException {
        return new RespClient(server.localAddress());
    }

    /** Appends events with the payloads {@code {"n": 0}}, … to the streams in round-robin order. */
    void append(int events, int streams) throws IOException {
        try (RespClient client = client()) {
            for (int i = 0; i < events; i += BATCH) {
                StringBuilder requests = new StringBuilder();
                for (int n = i; n < i + BATCH; n++) {
                    requests.append(
                            RespClient.request(
                                    "EAPPEND",
                                    "user-%04d".formatted(n % streams),
                                    "Counted",
                                    "PAYLOAD",
                                    "{\"n\": %d}".formatted(n)));
                }
                client.sendRaw(requests.toString());
                for (int n = 0; n < BATCH; n++) {
                    String reply = client.readFrame();
                    if (reply.startsWith("-")) {
                        throw new IOException(reply);
                    }
                }
            }
        }
    }

    @Override
    public void close() {
        admin.close();
        server.close();
        node.close();
    }
}
