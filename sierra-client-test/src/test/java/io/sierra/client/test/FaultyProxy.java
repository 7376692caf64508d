package io.sierra.client.test;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.sierra.server.testing.ThreadGate;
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

/** A TCP proxy whose connections can be cut, silenced or frozen. */
final class FaultyProxy implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private volatile InetSocketAddress server;
    private final Set<Socket> open = ConcurrentHashMap.newKeySet();

    private final Set<Socket> silent = ConcurrentHashMap.newKeySet();

    final AtomicInteger connections = new AtomicInteger();

    /** Blocks all traffic while closed, so that the node appears frozen. */
    final ThreadGate gate = new ThreadGate();

    /** If true, new connections are closed immediately, as if the node were down. */
    volatile boolean isDown;

    /** If true, {@code EFEED} is renamed, so that the server appears not to have it. */
    volatile boolean hidesFeed;

    /** Like {@link #hidesFeed}, for the option {@code FIELDS}. */
    volatile boolean hidesFields;

    final AtomicInteger requestsWithFields = new AtomicInteger();

    FaultyProxy(InetSocketAddress server) throws IOException {
        this.server = server;
        Thread.ofVirtual().start(this::accept);
    }

    String address() {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    /** Sends new connections to another server. */
    void redirect(InetSocketAddress other) {
        server = other;
    }

    private void accept() {
        try {
            while (true) {
                Socket client = listener.accept();
                connections.incrementAndGet();
                if (isDown) {
                    client.close();
                    continue;
                }
                InetSocketAddress current = server;
                Socket target = new Socket(current.getAddress(), current.getPort());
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
                int feed =
                        hidesFeed ? new String(buffer, 0, length, ISO_8859_1).indexOf("EFEED") : -1;
                if (feed >= 0) {
                    buffer[feed] = '_';
                }
                int fields = new String(buffer, 0, length, ISO_8859_1).indexOf("\nFIELDS\r");
                if (fields >= 0) {
                    requestsWithFields.incrementAndGet();
                    if (hidesFields) {
                        buffer[fields + 1] = '_';
                    }
                }
                if (!silent.contains(from)) {
                    out.write(buffer, 0, length);
                }
            }
        } catch (IOException _) {
            // One side has disconnected, which also closes the other.
        }
        open.remove(from);
        open.remove(to);
    }

    /** Discards all traffic on the open connections. New connections still work. */
    void silence() {
        silent.addAll(open);
    }

    /** Closes the open connections. New connections are still accepted. */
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
        listener.close();
        gate.open();
        cut();
    }
}
