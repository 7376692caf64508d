package io.sierra.cluster.transport;

import static java.util.Objects.requireNonNull;

import io.sierra.storage.concurrent.Published;
import java.io.IOException;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jgroups.Address;
import org.jgroups.Message;
import org.jgroups.PhysicalAddress;
import org.jgroups.blocks.cs.Connection;
import org.jgroups.protocols.BasicTCP;
import org.jgroups.protocols.TCP;
import org.jgroups.protocols.TCPPING;
import org.jgroups.util.UUID;
import org.jgroups.util.Util;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A replacement for JGroups' {@link TCP} that uses a {@link PeerConnectionServer}, and lets links
 * read and write the sockets directly.
 *
 * <p>Connections close abruptly. {@link TCP} waits to write a close message, so a frozen node with
 * full buffers would block both its own exclusion and this node's shutdown.
 */
final class PeerTcpProtocol extends BasicTCP {
    private static final Logger LOG = LoggerFactory.getLogger(PeerTcpProtocol.class);

    private static final long GRACE_MILLIS = 1_000;

    /** The owner of the links that use the connections. */
    interface Links {
        /** Receives the sender of each message, which may be outside the view. */
        default void onMessageFrom(Address process) {}

        /** Receives the remote process of each connection that closes. */
        default void onConnectionClosed(Address process) {}

        /** Returns the processes whose connections must stay open. */
        default Set<Address> linkedAddresses() {
            return Set.of();
        }
    }

    @Published private volatile Links links = new Links() {};

    /** The server that owns the sockets; null before {@link #start}. */
    @Published private volatile @Nullable PeerConnectionServer server;

    PeerTcpProtocol() {
        message_processing_policy = null; // a policy name would override the instance
        msg_processing_policy = new DirectDeliveryPolicy();
        bundler = new PerPeerMessageBundler();
    }

    @Override
    public void start() throws Exception {
        PeerConnectionServer opened =
                new PeerConnectionServer(
                        getThreadFactory(), getSocketFactory(), bind_addr, bind_port);
        opened.setMaxLength(max_length)
                .socketConnectionTimeout(sock_conn_timeout)
                .tcpNodelay(tcp_nodelay)
                .timeService(time_service)
                .log(log)
                .logDetails(log_details)
                .receiver(this)
                .addConnectionListener(this);
        server = opened;
        super.start();
    }

    @Override
    public void stop() {
        super.stop();
        Util.close(server);
    }

    private PeerConnectionServer server() {
        return requireNonNull(server);
    }

    @Override
    protected @Nullable PhysicalAddress getPhysicalAddress() {
        PeerConnectionServer started = server;
        return started == null ? null : (PhysicalAddress) started.localAddress();
    }

    @Override
    public void send(Address physicalAddress, byte[] data, int offset, int length)
            throws Exception {
        server().send(physicalAddress, data, offset, length);
    }

    @Override
    public String printConnections() {
        return server().printConnections();
    }

    @Override
    public PeerTcpProtocol clearConnections(boolean graceful) {
        server().clearConnections(graceful);
        return this;
    }

    boolean isConnectedTo(Address member) {
        Address physicalAddress = getPhysicalAddressFromCache(member);
        return physicalAddress != null && server().connectionEstablishedTo(physicalAddress);
    }

    void setLinks(Links owner) {
        links = owner;
    }

    @Override
    public void passMessageUp(
            Message message, boolean matchName, boolean multicast, boolean discardOwn) {
        super.passMessageUp(message, matchName, multicast, discardOwn);
        if (message.getSrc() instanceof UUID process) {
            links.onMessageFrom(process); // a discovery message has supplied the address by now
        }
    }

    @Override
    public void connectionClosed(Connection connection) {
        super.connectionClosed(connection);
        if (connection.peerAddress() instanceof PhysicalAddress physicalAddress) {
            Address member = logical_addr_cache.getByValue(physicalAddress);
            if (member != null) {
                links.onConnectionClosed(member);
            }
        }
    }

    @Override
    public void retainAll(Collection<Address> ofMembers) {
        closeUnusedLater();
    }

    /** Closes unused connections later, as responses to joins or leaves may be in flight. */
    void closeUnusedLater() {
        var _ = getTimer().schedule(this::closeUnused, GRACE_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void closeUnused() {
        Set<Address> used = new HashSet<>();
        members.forEach(member -> used.add(getPhysicalAddressFromCache(member)));
        links.linkedAddresses().forEach(process -> used.add(getPhysicalAddressFromCache(process)));
        server().forAllConnections((address, connection) -> {
            if (!used.contains(address)) {
                closeAtOnce(connection);
            }
        });
        // Otherwise discovery would retry the old address of a moved node forever.
        TCPPING discovery = getProtocolStack().findProtocol(TCPPING.class);
        discovery.clearDynamicHostList();
    }

    @Override
    protected void handleConnect() throws Exception {
        server().start();
        connected = true;
    }

    @Override
    protected void handleDisconnect() {
        connected = false;
        server().forAllConnections((_, connection) -> closeAtOnce(connection));
        server().stop();
    }

    private void closeAtOnce(Connection connection) {
        try {
            connection.close(/* graceful= */ false);
            server().closeConnection(connection, /* notify= */ false); // removes it from the table
        } catch (IOException e) {
            LOG.debug("failed to close the cluster connection {}: {}", connection, e.toString());
        }
    }
}
