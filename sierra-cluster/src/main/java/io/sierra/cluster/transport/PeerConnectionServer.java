package io.sierra.cluster.transport;

import java.net.InetAddress;
import java.net.Socket;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.jgroups.Address;
import org.jgroups.blocks.cs.Connection;
import org.jgroups.blocks.cs.TcpConnection;
import org.jgroups.blocks.cs.TcpServer;
import org.jgroups.util.SocketFactory;
import org.jgroups.util.ThreadFactory;
import org.jgroups.util.Util;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A JGroups TCP server that holds no shared lock during a handshake.
 *
 * <p>{@link TcpServer} performs incoming handshakes sequentially, under the lock that it also holds
 * while connecting, so with TLS three nodes that connect to each other deadlock. Here each incoming
 * handshake has its own thread, and the lock guards only the connection table.
 */
final class PeerConnectionServer extends TcpServer {
    private static final Logger LOG = LoggerFactory.getLogger(PeerConnectionServer.class);

    /** Timeout for the handshake of a new connection, which delays no other connection. */
    private static final int HANDSHAKE_TIMEOUT_MILLIS = 5_000;

    /** Maximum number of concurrent incoming handshakes; beyond it the oldest is closed. */
    private static final int MAX_PENDING_HANDSHAKES = 100;

    private static final int BUFFER_BYTES = 64 << 10;

    /** Incoming connections that have not identified their node yet, oldest first. */
    private final Queue<Socket> unidentified = new ConcurrentLinkedQueue<>();

    /** Per-node locks, so that only one connection to a node is opened at a time. */
    private final Map<Address, Lock> opening = new ConcurrentHashMap<>();

    /** Binds the port; connections are accepted after {@link #start}. */
    PeerConnectionServer(
            ThreadFactory threads, SocketFactory sockets, InetAddress address, int port)
            throws Exception {
        super(threads, sockets, address, port, port, null, 0, 0);
        acceptor = threads.newThread(new ConcurrentAcceptor(), "sierra-accept");
        usePeerConnections(true);
        setBufferedInputStreamSize(BUFFER_BYTES);
        setBufferedOutputStreamSize(BUFFER_BYTES);
        peerAddressReadTimeout(HANDSHAKE_TIMEOUT_MILLIS);
        setLogAcceptError(false); // non-nodes and simultaneous connects are routine
    }

    /** Performs each incoming handshake on its own thread. */
    private final class ConcurrentAcceptor extends Acceptor {
        @Override
        protected void handleAccept(Socket caller) {
            Thread.ofPlatform().daemon().name("sierra-caller").start(() -> handshake(caller));
        }

        private void handshake(Socket caller) {
            unidentified.add(caller);
            if (unidentified.size() > MAX_PENDING_HANDSHAKES) {
                Util.close(unidentified.poll());
            }
            try {
                super.handleAccept(caller);
            } catch (Exception e) {
                LOG.debug(
                        "closing an incoming cluster connection after a failed handshake: {}",
                        e.toString());
                Util.close(caller);
            } finally {
                unidentified.remove(caller);
            }
        }
    }

    @Override
    public void handleIncomingConnection(Address peer, Connection connection) throws Exception {
        var _ = keep(peer, connection);
    }

    @Override
    public Connection getConnection(Address peer) throws Exception {
        Connection known = connectionTo(peer);
        if (known != null) {
            return known;
        }
        Lock lock = opening.computeIfAbsent(peer, _ -> new ReentrantLock());
        lock.lock();
        try {
            known = connectionTo(peer);
            return known == null ? keep(peer, OutgoingConnection.open(peer, this)) : known;
        } finally {
            lock.unlock();
        }
    }

    private @Nullable Connection connectionTo(Address peer) {
        Connection known = conns.get(peer);
        return connected(known) ? known : null;
    }

    /** Chooses between a new and an existing connection: closes the loser, returns the winner. */
    private Connection keep(Address peer, Connection created) throws Exception {
        Connection known;
        boolean isUsed;
        Lock lock = getLock(peer);
        lock.lock();
        try {
            known = connectionTo(peer);
            isUsed = known == null || takesPrecedence(created, known, peer);
            if (isUsed) {
                conns.put(peer, created);
            }
        } finally {
            lock.unlock();
        }
        if (known != null && !isUsed) {
            created.close(/* graceful= */ false);
            return known;
        }
        created.start();
        if (known != null) {
            known.close(/* graceful= */ false);
        }
        if (!running()) {
            closeConnection(created, /* notify= */ false);
        }
        return created;
    }

    /**
     * Returns true if the new connection wins, by a rule that both nodes apply: a reconnect wins,
     * and of two simultaneous connects, the one opened by the higher address wins.
     */
    private boolean takesPrecedence(Connection created, Connection known, Address peer) {
        boolean isOutgoing = created instanceof OutgoingConnection;
        return isOutgoing == known instanceof OutgoingConnection
                || isOutgoing == localAddress().compareTo(peer) > 0;
    }

    @Override
    public void stop() {
        super.stop();
        unidentified.forEach(Util::close);
    }

    private static final class OutgoingConnection extends TcpConnection {
        private OutgoingConnection(Address peer, PeerConnectionServer server) throws Exception {
            super(peer, server);
        }

        static OutgoingConnection open(Address peer, PeerConnectionServer server) throws Exception {
            OutgoingConnection connection = new OutgoingConnection(peer, server);
            connection.sock.setSoTimeout(HANDSHAKE_TIMEOUT_MILLIS); // the peer may be frozen
            connection.connect(peer);
            connection.sock.setSoTimeout(0);
            return connection;
        }
    }
}
