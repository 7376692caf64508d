package io.sierra.cluster.transport;

import io.sierra.cluster.config.ClusterOptions;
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
 * Builds the JGroups stack for discovery, failure detection and connections. It omits flow control
 * and fragmentation, which {@link PeerLink} provides. All times are in milliseconds.
 *
 * @param keys null to disable TLS
 */
record JGroupsStackBuilder(IpAddress self, @Nullable SSLContext keys) {
    /** Frames longer than this are treated as corrupt. */
    private static final int MAX_FRAME_BYTES = 64 << 20;

    /**
     * JGroups adds each discovery message to every unexpired discovery, under one lock. The default
     * of a minute saturates the processors of a starting cluster.
     */
    private static final long DISCOVERY_EXPIRY_MILLIS = 2_000;

    /** Returns the protocols from bottom to top, optionally with multicast discovery. */
    List<Protocol> stack(PeerAddressResolver names, boolean multicast, int nodeCount)
            throws UnknownHostException {
        List<Protocol> protocols = new ArrayList<>();
        protocols.add(tcp());
        if (multicast) {
            protocols.add(multicastDiscovery());
        }
        protocols.add(
                new TCPPING()
                        .setInitialHosts2(names.addresses())
                        .setPortRange(0)
                        .discoveryRspExpiryTime(DISCOVERY_EXPIRY_MILLIS)
                        .numDiscoveryRuns(3) // nodes may start simultaneously
                        .asyncDiscovery(true));
        // Nodes whose first handshakes time out start alone, and merge about a second later.
        protocols.add(new ViewMergeProtocol(nodeCount));
        long joinTimeout = 500;
        long failureTimeout = 4_000;
        if (keys == null) {
            protocols.add(socketFailureDetector());
        } else {
            joinTimeout = 1_000; // the first TLS handshakes are slow
            failureTimeout = 3_000; // the only failure detector, as FD_SOCK2 is unencrypted
        }
        protocols.add(new FD_ALL3().setTimeout(failureTimeout).setInterval(500));
        protocols.add(new VERIFY_SUSPECT2().setTimeout(500).setValue("num_msgs", 2));
        protocols.add(
                new NAKACK2().useMcastXmit(false).setXmitInterval(200).logDiscardMessages(false));
        protocols.add(
                new UNICAST3()
                        .setXmitInterval(100)
                        .setConnCloseTimeout(2_000)); // stop retrying a node that has left
        protocols.add(new STABLE().setDesiredAverageGossip(30_000).setMaxBytes(4_000_000));
        protocols.add(
                new GMS()
                        .setJoinTimeout(joinTimeout)
                        .setMaxJoinAttempts(3) // links do not wait for the view
                        .setMergeTimeout(3_000)
                        .setViewAckCollectionTimeout(1_000)
                        .setLeaveTimeout(1_000)
                        .printLocalAddress(false));
        return protocols;
    }

    private TP tcp() {
        PeerTcpProtocol tcp = new PeerTcpProtocol();
        tcp.setBindAddress(self.getIpAddress()).setBindPort(self.getPort()).setPortRange(0);
        tcp.tcpNodelay(true)
                .setSockConnTimeout(500)
                .setMaxLength(MAX_FRAME_BYTES)
                .logDetails(false);
        tcp.useVirtualThreads(false) // slower on machines with few processors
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

    /** Returns a failure detector based on a ring of sockets, which break when a process exits. */
    private Protocol socketFailureDetector() {
        return new FD_SOCK2()
                .setBindAddress(self.getIpAddress())
                .setOffset(ClusterOptions.SECOND_PORT_OFFSET)
                .setPortRange(0)
                .setSuspectMsgInterval(2_000)
                .setValue("connect_timeout", 500);
    }

    private Protocol multicastDiscovery() throws UnknownHostException {
        return new MPING()
                .setBindAddr(self.getIpAddress())
                .setMulticastAddress("239.77.0.1")
                .setMcastPort(7555)
                .setTTL(1)
                .asyncDiscovery(true);
    }
}
