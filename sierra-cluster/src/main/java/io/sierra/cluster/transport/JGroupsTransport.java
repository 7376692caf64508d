package io.sierra.cluster.transport;

import io.sierra.cluster.config.ClusterOptions;
import io.sierra.cluster.transport.PeerLink.Hello;
import io.sierra.storage.concurrent.Published;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.file.Path;
import org.jgroups.JChannel;
import org.jgroups.stack.IpAddress;
import org.jgroups.util.Util;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A {@link PeerTransport} that uses JGroups for discovery, failure detection and connections. */
public final class JGroupsTransport implements PeerTransport {
    static {
        JGroupsLogAdapter.install();
    }

    private static final Logger LOG = LoggerFactory.getLogger(JGroupsTransport.class);

    /** The JGroups cluster name, which keeps incompatible releases apart. */
    private static final String CLUSTER_NAME = "sierradb-1";

    /** How long to wait for DNS lookups before the first discovery. */
    private static final long LOOKUP_MILLIS = 200;

    private final ClusterOptions options;
    private Hello hello = Hello.NONE;
    @Published private volatile @Nullable Started started;

    private record Started(PeerAddressResolver names, JChannel channel, PeerLinkRegistry peers) {}

    /** Creates a transport; nothing is opened before {@link #start}. */
    public JGroupsTransport(ClusterOptions options) {
        this.options = options;
    }

    /** Starts listening and discovery; throws if the port or the cluster key is unusable. */
    @Override
    public void start(Listener listener) throws IOException {
        IpAddress self = new IpAddress(reachable(options.address()), options.address().getPort());
        Path keys = options.keys();
        JGroupsStackBuilder protocols =
                new JGroupsStackBuilder(self, keys == null ? null : ClusterKeyFile.load(keys));
        try {
            Started starting = prepare(self, protocols, listener);
            starting.names().start();
            starting.names().awaitFirst(LOOKUP_MILLIS);
            starting.channel().connect(CLUSTER_NAME);
            LOG.info(
                    "node {} is listening for cluster connections at {}",
                    options.nodeIndex(),
                    self);
        } catch (Exception e) {
            close();
            throw new IOException("cannot listen for other nodes at " + self + ": " + e, e);
        }
    }

    /** Returns the address to advertise to other nodes, resolving a wildcard address. */
    private static InetAddress reachable(InetSocketAddress address)
            throws UnknownHostException, SocketException {
        InetAddress given = address.getAddress();
        if (given == null) {
            throw new UnknownHostException(address.getHostString());
        }
        InetAddress found = given.isAnyLocalAddress() ? Util.getNonLoopbackAddress() : given;
        return found == null ? InetAddress.getLoopbackAddress() : found;
    }

    private synchronized Started prepare(
            IpAddress self, JGroupsStackBuilder protocols, Listener listener) throws Exception {
        PeerAddressResolver names = new PeerAddressResolver(options.peers(), self);
        JChannel channel =
                new JChannel(protocols.stack(names, options.multicast(), options.nodeCount()));
        PeerId id = PeerId.ofThisProcess(options.nodeIndex());
        channel.setName("node-" + id.node());
        channel.addAddressGenerator(id::toAddress);
        PeerLinkRegistry peers = new PeerLinkRegistry(id, hello, channel, listener);
        channel.setReceiver(peers);
        Started prepared = new Started(names, channel, peers);
        started = prepared;
        return prepared;
    }

    @Override
    public synchronized void setHandshake(byte[] content) {
        hello = new Hello(hello.number() + 1, content);
        Started current = started;
        if (current != null) {
            current.peers().announce(hello);
        }
    }

    @Override
    public void selectIncarnation(int node, long incarnation) {
        Started current = started;
        if (current != null) {
            current.peers().select(new PeerId(node, incarnation));
        }
    }

    @Override
    public boolean send(int node, byte[] message) {
        Started current = started;
        return current != null && current.peers().send(node, message);
    }

    @Override
    public boolean stream(int node, StreamedMessage message) {
        Started current = started;
        if (current == null) {
            message.close();
            return false;
        }
        return current.peers().stream(node, message);
    }

    @Override
    public void close() {
        Started current = started;
        if (current != null) {
            current.peers().close();
            current.channel().close();
            current.names().close();
        }
    }
}
