package io.sierra.testing;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A proxy on a free loopback port that injects network faults. Each connection goes to the first
 * reachable server. Subclasses add the faults that depend on a protocol.
 */
public class TcpProxy implements AutoCloseable {
    private static final int BUFFER_BYTES = 1 << 16;

    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final AtomicInteger connections = new AtomicInteger();
    private final Set<Socket> open = ConcurrentHashMap.newKeySet();

    /** The sockets to which no data is forwarded. */
    private final Set<Socket> silent = ConcurrentHashMap.newKeySet();

    /** The sockets that stay open when the other side disconnects. */
    private final Set<Socket> keptOpen = ConcurrentHashMap.newKeySet();

    private volatile List<InetSocketAddress> servers;
    private volatile boolean isDown;

    /** Binds the port. A subclass calls {@link #start} at the end of its constructor. */
    protected TcpProxy(List<InetSocketAddress> servers) throws IOException {
        this.servers = servers;
    }

    /** Starts a proxy for one server. */
    public static TcpProxy to(InetSocketAddress server) throws IOException {
        TcpProxy proxy = new TcpProxy(List.of(server));
        proxy.start();
        return proxy;
    }

    public final int port() {
        return listener.getLocalPort();
    }

    public final String address() {
        return "127.0.0.1:" + port();
    }

    /** Returns the number of connections so far, including those that were closed immediately. */
    public final int connections() {
        return connections.get();
    }

    /** Sends new connections to another server. */
    public final void redirect(InetSocketAddress server) {
        servers = List.of(server);
    }

    /** Sets whether new connections are closed immediately, as if the server were down. */
    public final void setDown(boolean isDown) {
        this.isDown = isDown;
    }

    /** Discards all data on the open connections. New connections still work. */
    public final void silence() {
        silent.addAll(open);
    }

    /** Like {@link #silence}, but also hides disconnects, as a failed load balancer does. */
    public final void blackhole() {
        List<Socket> sockets = List.copyOf(open);
        keptOpen.addAll(sockets);
        silent.addAll(sockets);
    }

    /** Closes the open connections. New connections are still accepted. */
    public final void cut() {
        List.copyOf(open).forEach(this::disconnect);
    }

    @Override
    public void close() throws IOException {
        listener.close();
        cut();
    }

    protected final void start() {
        DaemonThreads.start("proxy-listener", this::accept);
    }

    /** Serves one connection on its own thread, until either side disconnects. */
    protected void relay(Socket client, Socket server) throws IOException {
        startCopyingReplies(client, server);
        copy(client, server);
    }

    /** Called before data is copied in either direction. May block, or change the data. */
    protected void beforeCopy(byte[] buffer, int length) {}

    protected final void startCopyingReplies(Socket client, Socket server) {
        DaemonThreads.start(
                "proxy-replies",
                () -> {
                    copy(server, client);
                    propagateDisconnect(server, client);
                });
    }

    /** Discards all further replies of the server to one client. */
    protected final void dropRepliesTo(Socket client) {
        silent.add(client);
    }

    private void accept() {
        while (!listener.isClosed()) {
            try {
                Socket client = listener.accept();
                open.add(client);
                connections.incrementAndGet();
                if (isDown || listener.isClosed()) {
                    disconnect(client);
                } else {
                    DaemonThreads.start("proxy-requests", () -> serve(client));
                }
            } catch (IOException e) {
                // The proxy is closed, or the client has given up.
            }
        }
    }

    private void serve(Socket client) {
        try {
            Socket server = connect();
            open.add(server);
            try {
                client.setTcpNoDelay(true);
                server.setTcpNoDelay(true);
                relay(client, server);
            } finally {
                propagateDisconnect(client, server);
            }
        } catch (IOException e) {
            disconnect(client); // all servers are down, or one side has disconnected
        }
    }

    private Socket connect() throws IOException {
        for (InetSocketAddress server : servers) {
            try {
                return new Socket(server.getAddress(), server.getPort());
            } catch (IOException e) {
                // The server is down.
            }
        }
        throw new IOException("all servers are down");
    }

    private void copy(Socket from, Socket to) {
        byte[] buffer = new byte[BUFFER_BYTES];
        try {
            InputStream in = from.getInputStream();
            for (int length = in.read(buffer); length >= 0; length = in.read(buffer)) {
                beforeCopy(buffer, length);
                if (!silent.contains(to)) {
                    to.getOutputStream().write(buffer, 0, length);
                }
            }
        } catch (IOException e) {
            // One side has disconnected.
        }
    }

    private void propagateDisconnect(Socket from, Socket to) {
        disconnect(from);
        if (!keptOpen.contains(to)) {
            disconnect(to);
        }
    }

    private void disconnect(Socket socket) {
        open.remove(socket);
        try {
            socket.close();
        } catch (IOException e) {
            // The socket is closed already.
        }
    }
}
