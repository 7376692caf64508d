package io.sierra.client.test;

import io.sierra.server.testing.Gate;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** Connections to a server that can be cut, or stopped like those of a frozen node. */
final class Wire implements AutoCloseable {
    private final ServerSocket entrance = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final InetSocketAddress server;
    private final Set<Socket> open = ConcurrentHashMap.newKeySet();

    private final Set<Socket> silent = ConcurrentHashMap.newKeySet();

    /** Number of connections so far. */
    final AtomicInteger connections = new AtomicInteger();

    /** Gate for all bytes. While it is closed, the node seems frozen. */
    final Gate gate = new Gate();

    /** Whether new connections are closed at once, as if there were no node. */
    volatile boolean isAway;

    Wire(InetSocketAddress server) throws IOException {
        this.server = server;
        Thread.ofVirtual().start(this::accept);
    }

    String address() {
        return "127.0.0.1:" + entrance.getLocalPort();
    }

    private void accept() {
        try {
            while (true) {
                Socket client = entrance.accept();
                connections.incrementAndGet();
                if (isAway) {
                    client.close();
                    continue;
                }
                Socket target = new Socket(server.getAddress(), server.getPort());
                client.setTcpNoDelay(true);
                target.setTcpNoDelay(true);
                open.add(client);
                open.add(target);
                Thread.ofVirtual().start(() -> copy(client, target));
                Thread.ofVirtual().start(() -> copy(target, client));
            }
        } catch (IOException _) {
            cut();
        }
    }

    private void copy(Socket from, Socket to) {
        try (from;
                to) {
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            byte[] buffer = new byte[1 << 16];
            for (int length = in.read(buffer); length >= 0; length = in.read(buffer)) {
                gate.pass();
                if (!silent.contains(from)) {
                    out.write(buffer, 0, length);
                }
            }
        } catch (IOException _) {
            // One side is gone, so the other one is closed too.
        }
        open.remove(from);
        open.remove(to);
    }

    /** Lets nothing pass through the connections that are open. New ones work. */
    void silence() {
        silent.addAll(open);
    }

    /** Closes all connections. New ones are accepted. */
    void cut() {
        for (Socket socket : open) {
            try {
                socket.close();
            } catch (IOException _) {
                // The socket is closed already.
            }
        }
    }

    @Override
    public void close() throws IOException {
        entrance.close();
        gate.open();
        cut();
    }
}
