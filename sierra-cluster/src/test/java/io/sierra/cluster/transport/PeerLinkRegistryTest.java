package io.sierra.cluster.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.transport.RecordingListener.Hello;
import io.sierra.cluster.transport.RecordingListener.NodeDown;
import io.sierra.cluster.transport.RecordingListener.ReceivedMessage;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.TestPorts;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jgroups.JChannel;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.DROP;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.stack.IpAddress;
import org.jgroups.stack.Protocol;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

@IntegrationTest
final class PeerLinkRegistryTest {
    private final int firstPort = TestPorts.forNodes(2);
    private final List<AutoCloseable> opened = new ArrayList<>();

    private record TestNode(
            JChannel channel,
            PeerLinkRegistry links,
            AtomicBoolean isMuted,
            RecordingListener listener) {}

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable one : opened) {
            one.close();
        }
    }

    @Test
    void nodesWhoseViewsNeverMerge_areLinked_untilOneFallsSilent() throws Exception {
        TestNode first = startWithoutMembershipMessages(0);
        TestNode second = startWithoutMembershipMessages(1);

        assertThat(first.listener.next(Hello.class).node()).isEqualTo(1);
        assertThat(second.listener.next(Hello.class).node()).isZero();
        assertThat(first.links.send(1, new byte[] {7})).isTrue();
        assertThat(second.listener.next(ReceivedMessage.class).message()).containsExactly(7);
        assertThat(first.channel.getView().size()).isOne();

        second.isMuted.set(true);
        assertThat(first.listener.next(NodeDown.class).node()).isEqualTo(1);
    }

    private TestNode startWithoutMembershipMessages(int node) throws Exception {
        IpAddress self = new IpAddress(InetAddress.getLoopbackAddress(), firstPort + node);
        PeerAddressResolver names =
                new PeerAddressResolver(List.of("localhost:" + firstPort), self);
        names.start();
        short membership = ClassConfigurator.getProtocolId(GMS.class);
        AtomicBoolean isMuted = new AtomicBoolean();
        DROP filter =
                new DROP()
                        .addDownFilter(
                                message -> isMuted.get() || message.getHeader(membership) != null);
        List<Protocol> stack =
                new JGroupsStackBuilder(self, null)
                        .stack(names, /* multicast= */ false, /* nodeCount= */ 2);
        stack.add(1, filter);
        JChannel channel = new JChannel(stack);
        PeerId id = PeerId.ofThisProcess(node);
        channel.addAddressGenerator(id::toAddress);
        RecordingListener listener = new RecordingListener();
        PeerLinkRegistry links =
                new PeerLinkRegistry(id, new PeerLink.Hello(1, new byte[0]), channel, listener);
        opened.addAll(List.of(links::close, channel, names));
        channel.setReceiver(links).connect("split");
        return new TestNode(channel, links, isMuted, listener);
    }
}
