package io.sierra.cluster.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.testing.SystemTest;
import io.sierra.testing.TestPorts;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.Receiver;
import org.jgroups.View;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.DISCARD;
import org.jgroups.protocols.MERGE3;
import org.jgroups.stack.IpAddress;
import org.jgroups.stack.Protocol;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class JGroupsStackBuilderTest {
    private static final int NODES = 2;
    private static final int DELAY_MILLIS = 100;

    private final int firstPort = TestPorts.forNodes(NODES);
    private final List<AutoCloseable> opened = new ArrayList<>();
    private final CountDownLatch together = new CountDownLatch(NODES);

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable one : opened) {
            one.close();
        }
    }

    @Test
    @SystemTest
    void separatelyStartedNodes_mergeDespiteSlowNetwork() throws Exception {
        List<DISCARD> cuts = new ArrayList<>();
        for (int node = 0; node < NODES; node++) {
            cuts.add(startAlone(node));
        }
        assertThat(together.getCount()).isEqualTo(NODES);

        cuts.forEach(cut -> cut.discardAll(false));

        assertThat(together.await(60, TimeUnit.SECONDS)).isTrue();
    }

    /** Older releases dispatch a protocol's messages by its id. */
    @Test
    void mergeProtocol_keepsTheIdOfMerge3() {
        assertThat(new ViewMergeProtocol(NODES).getId())
                .isEqualTo(ClassConfigurator.getProtocolId(MERGE3.class));
    }

    /** Delays messages. JGroups' own DELAY leaves a thread spinning until the JVM exits. */
    private static final class SlowNetwork extends Protocol {
        private final Executor later =
                CompletableFuture.delayedExecutor(DELAY_MILLIS, TimeUnit.MILLISECONDS);

        @Override
        public @Nullable Object down(Message message) {
            later.execute(() -> down_prot.down(message));
            return null;
        }
    }

    /** Starts an isolated node on a slow network; returns the protocol that isolates it. */
    private DISCARD startAlone(int node) throws Exception {
        IpAddress self = new IpAddress(InetAddress.getLoopbackAddress(), firstPort + node);
        PeerAddressResolver names =
                new PeerAddressResolver(List.of("localhost:" + (firstPort + 1 - node)), self);
        opened.add(names);
        names.start();
        DISCARD cut = new DISCARD().discardAll(true);

        List<Protocol> stack =
                new JGroupsStackBuilder(self, null).stack(names, /* multicast= */ false, NODES);
        stack.addAll(1, List.of(new SlowNetwork(), cut));
        JChannel channel = new JChannel(stack);
        opened.add(channel);
        channel.setReceiver(
                new Receiver() {
                    @Override
                    public void viewAccepted(View view) {
                        if (view.size() == NODES) {
                            together.countDown();
                        }
                    }
                });
        channel.connect("slow");
        return cut;
    }
}
