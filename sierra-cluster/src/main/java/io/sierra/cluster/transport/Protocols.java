package io.sierra.cluster.transport;

import io.sierra.cluster.ClusterOptions;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.jgroups.protocols.FD_ALL3;
import org.jgroups.protocols.FD_SOCK2;
import org.jgroups.protocols.MPING;
import org.jgroups.protocols.TCPPING;
import org.jgroups.protocols.TP;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.VERIFY_SUSPECT2;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.NAKACK2;
import org.jgroups.protocols.pbcast.STABLE;
import org.jgroups.stack.IpAddress;
import org.jgroups.stack.Protocol;
import org.jgroups.util.TLS;
import org.jgroups.util.TLSClientAuth;
import org.jspecify.annotations.Nullable;

/**
 * Protocol stack of JGroups here: it finds nodes, notices when one has gone and keeps connections.
 * Flow control and the splitting of long messages are left out: links do both. All times are in
 * milliseconds.
 */
final class Protocols {
    /** Maximum length of a frame; longer ones are taken for garbage. */
    private static final int MAX_FRAME_BYTES = 64 << 20;

    private final IpAddress self;

    private final @Nullable SSLContext keys;

    /**
     * Creates the stack of a node; nothing is opened yet.
     *
     * @param self where this node listens
     * @param keys null if it trusts the network
     */
    Protocols(IpAddress self, @Nullable SSLContext keys) {
        this.self = self;
        this.keys = keys;
    }

    /**
     * Protocols from the lowest to the highest.
     *
     * @param multicast whether to look for nodes on the local network, too
     */
    List<Protocol> stack(PeerNames names, boolean multicast) throws UnknownHostException {
        List<Protocol> protocols = new ArrayList<>();
        protocols.add(tcp());
        if (multicast) {
            protocols.add(localNetwork());
        }
        protocols.add(
                new TCPPING()
                        .setInitialHosts2(names.addresses())
                        .setPortRange(0)
                        .numDiscoveryRuns(3) // some may start at the same moment
                        .asyncDiscovery(true));
        // Nodes whose first handshakes took too long begin alone, and meet a second later.
        protocols.add(new PatientMerge());
        long joinTimeout = 500;
        long silence = 4_000;
        if (keys == null) {
            protocols.add(heartbeats());
        } else {
            joinTimeout = 1_000; // the first handshakes take long
            silence = 3_000; // FD_SOCK2 is not encrypted, so this is all there is
        }
        protocols.add(new FD_ALL3().setTimeout(silence).setInterval(500));
        protocols.add(new VERIFY_SUSPECT2().setTimeout(500).setValue("num_msgs", 2));
        protocols.add(
                new NAKACK2().useMcastXmit(false).setXmitInterval(200).logDiscardMessages(false));
        protocols.add(
                new UNICAST3()
                        .setXmitInterval(100)
                        .setConnCloseTimeout(2_000)); // a node that left is not called for ever
        protocols.add(new STABLE().setDesiredAverageGossip(30_000).setMaxBytes(4_000_000));
        protocols.add(
                new GMS()
                        .setJoinTimeout(joinTimeout)
                        .setMaxJoinAttempts(10)
                        .setMergeTimeout(3_000)
                        .setViewAckCollectionTimeout(1_000)
                        .setLeaveTimeout(1_000)
                        .printLocalAddress(false));
        return protocols;
    }

    private TP tcp() {
        LinkTcp tcp = new LinkTcp();
        tcp.setBindAddress(self.getIpAddress()).setBindPort(self.getPort()).setPortRange(0);
        tcp.tcpNodelay(true)
                .setSockConnTimeout(500)
                .setMaxLength(MAX_FRAME_BYTES)
                .logDetails(false);
        tcp.useVirtualThreads(false) // slower where there are few processors
                .setLogicalAddrCacheExpiration(120_000);
        if (keys != null) {
            tcp.setSocketFactory(
                    new TLS()
                            .setSSLContext(keys)
                            .setProtocols(new String[] {"TLSv1.3"})
                            .setClientAuth(TLSClientAuth.NEED)
                            .createSocketFactory());
        }
        return tcp;
    }

    /** Connections in a ring, which break when a process ends. */
    private Protocol heartbeats() {
        return new FD_SOCK2()
                .setBindAddress(self.getIpAddress())
                .setOffset(ClusterOptions.SECOND_PORT_OFFSET)
                .setPortRange(0)
                .setSuspectMsgInterval(2_000)
                .setValue("connect_timeout", 500);
    }

    private Protocol localNetwork() throws UnknownHostException {
        return new MPING()
                .setBindAddr(self.getIpAddress())
                .setMulticastAddress("239.77.0.1")
                .setMcastPort(7555)
                .setTTL(1)
                .asyncDiscovery(true);
    }
}
