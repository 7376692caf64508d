package io.sierra.cluster.transport;

import static java.util.Objects.requireNonNull;

import io.sierra.storage.concurrent.Published;
import java.io.IOException;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jgroups.Address;
import org.jgroups.PhysicalAddress;
import org.jgroups.blocks.cs.Connection;
import org.jgroups.protocols.BasicTCP;
import org.jgroups.protocols.TCP;
import org.jgroups.protocols.TCPPING;
import org.jgroups.util.Util;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connections that links write to and read from directly. Takes the place of {@link TCP}, and
 * differs in its {@link LinkServer}.
 *
 * <p>They close without a farewell. {@link TCP} waits until that is written, which a frozen node
 * with full buffers prevents: it could not be excluded, nor could this node end.
 */
final class LinkTcp extends BasicTCP {
    private static final Logger LOG = LoggerFactory.getLogger(LinkTcp.class);

    private static final long GRACE_MILLIS = 1_000;

    @Published private volatile Consumer<Address> onBroken = _ -> {};

    /** Server of the connections; null before {@link #start}. */
    @Published private volatile @Nullable LinkServer server;

    LinkTcp() {
        message_processing_policy = null; // a name would take precedence over the object
        msg_processing_policy = new DirectDelivery();
        bundler = new DirectBundler();
    }

    @Override
    public void start() throws Exception {
        LinkServer opened =
                new LinkServer(getThreadFactory(), getSocketFactory(), bind_addr, bind_port);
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

    private LinkServer server() {
        return requireNonNull(server);
    }

    @Override
    protected @Nullable PhysicalAddress getPhysicalAddress() {
        LinkServer started = server;
        return started == null ? null : (PhysicalAddress) started.localAddress();
    }

    @Override
    public void send(Address place, byte[] data, int offset, int length) throws Exception {
        server().send(place, data, offset, length);
    }

    @Override
    public String printConnections() {
        return server().printConnections();
    }

    @Override
    public LinkTcp clearConnections(boolean graceful) {
        server().clearConnections(graceful);
        return this;
    }

    boolean isConnectedTo(Address member) {
        Address place = getPhysicalAddressFromCache(member);
        return place != null && server().connectionEstablishedTo(place);
    }

    /** Sets the listener for the members at the other end of connections that have ended. */
    void onBroken(Consumer<Address> listener) {
        onBroken = listener;
    }

    @Override
    public void connectionClosed(Connection connection) {
        super.connectionClosed(connection);
        if (connection.peerAddress() instanceof PhysicalAddress place) {
            Address member = logical_addr_cache.getByValue(place);
            if (member != null) {
                onBroken.accept(member);
            }
        }
    }

    /** Closes unused connections later: answers to nodes that join or leave may be on their way. */
    @Override
    public void retainAll(Collection<Address> ofMembers) {
        var _ = getTimer().schedule(this::closeUnused, GRACE_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void closeUnused() {
        Set<Address> used = new HashSet<>();
        members.forEach(member -> used.add(getPhysicalAddressFromCache(member)));
        server().forAllConnections((address, connection) -> {
            if (!used.contains(address)) {
                closeAtOnce(connection);
            }
        });
        // Nodes whose address changes leave the old one there. It would be called for ever.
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
            server().closeConnection(connection, /* notify= */ false); // forgets it
        } catch (IOException e) {
            LOG.debug("{} does not close: {}", connection, e.toString());
        }
    }
}
