package com.example.modular;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.server.SierraServer;
import io.sierra.server.connection.FrontEndOptions;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;

final class Application {
    private static final int TIMEOUT_MILLIS = 60_000;

    private Application() {}

    static void appendThroughServer(Path directory) throws IOException {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        FrontEndOptions options = FrontEndOptions.defaultsAt(new InetSocketAddress(loopback, 0));
        try (LocalNode node = LocalNode.open(NodeOptions.in(directory));
                SierraServer server = SierraServer.start(node, options);
                Socket socket = new Socket(loopback, server.localAddress().getPort())) {
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.getOutputStream().write("EAPPEND order-1 OrderPlaced\r\n".getBytes(UTF_8));
            BufferedReader replies =
                    new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
            String reply = replies.readLine();
            if (reply == null || !reply.startsWith("*")) {
                throw new IOException("The append failed: " + reply);
            }
        }
    }
}
