package io.sierra.client.test;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;

/** Serves an in-memory store on a loopback port, so that tests can run the real client. */
final class InMemoryServer implements AutoCloseable {
    private static final long TICK_NANOS = 100_000_000;

    private final InMemoryEventStore store;
    private final Set<Socket> clients = ConcurrentHashMap.newKeySet();
    private final ServerSocket socket;

    InMemoryServer() throws IOException {
        this(new InMemoryEventStore());
    }

    InMemoryServer(InMemoryEventStore store) throws IOException {
        this.store = store;
        socket = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
        start(this::accept);
        start(this::tick);
    }

    /** Fires deadlines while no client sends a command. */
    private void tick() {
        while (!socket.isClosed()) {
            store.submit(store::fireDeadlines);
            LockSupport.parkNanos(TICK_NANOS);
        }
    }

    private static void start(Runnable task) {
        Thread thread = new Thread(task, "sierra-test-store");
        thread.setDaemon(true);
        thread.start();
    }

    String address() {
        return socket.getInetAddress().getHostAddress() + ":" + socket.getLocalPort();
    }

    private void accept() {
        try {
            while (!socket.isClosed()) {
                Socket client = socket.accept();
                clients.add(client);
                start(() -> serve(client));
            }
        } catch (IOException e) {
            // The server has been closed, or cannot accept connections.
        } finally {
            close(); // accept() can return a client while another thread closes the server
        }
    }

    private void serve(Socket client) {
        try (client) {
            client.setTcpNoDelay(true);
            new InMemoryConnection(store, client).serve();
        } catch (IOException e) {
            // The client has disconnected.
        } finally {
            clients.remove(client);
        }
    }

    @Override
    public void close() {
        close(socket);
        clients.forEach(InMemoryServer::close);
    }

    private static void close(AutoCloseable socket) {
        try {
            socket.close();
        } catch (Exception e) {
            // Nothing is lost if closing fails.
        }
    }
}
