package io.sierra.cluster.transport;

import static io.sierra.cluster.partition.ElectionTerms.MAX_NODES;

import io.sierra.cluster.transport.PeerLink.Hello;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.OffHeapBytes;
import io.sierra.storage.resources.HeapBudgetPlan.Share;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.Event;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.Receiver;
import org.jgroups.View;
import org.jgroups.util.MessageBatch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks this node's link ({@link PeerLink}) to each other live server process. The registry's
 * listener learns of a process once its handshake arrives, and selects the process that represents
 * each node.
 *
 * <p>A link opens on the first contact, and closes once the process is outside the JGroups view and
 * is not heard either. A view needs agreement within timeouts, so starved nodes and nodes that
 * cannot reach the coordinator drop out of the view, although they can still replicate.
 */
final class PeerLinkRegistry implements Receiver, PeerLink.Owner, PeerTcpProtocol.Links {
    private static final Logger LOG = LoggerFactory.getLogger(PeerLinkRegistry.class);

    /** Time allowed at shutdown for sending the last messages to one node. */
    private static final Duration DRAIN_TIMEOUT = Duration.ofMillis(200);

    /** Silence after which the link to a process outside the view closes. */
    private static final Duration SILENCE_TIMEOUT = Duration.ofSeconds(4);

    private static final long REVIEW_MILLIS = 100;

    private final PeerId self;
    private final JChannel channel;
    private final PeerTcpProtocol transport;
    private final PeerTransport.Listener listener;
    private final ReceiveBufferLimiter buffers =
            new ReceiveBufferLimiter(Share.RECEIVE_BUFFERS.limitBytes());

    /** Links to the processes that are in the JGroups view or are heard. */
    private final Map<Address, PeerLink> links = new ConcurrentHashMap<>();

    /** By node index: the link to the process that represents the node; null if it is down. */
    private final AtomicReferenceArray<PeerLink> activeLinks;

    @Published private volatile Hello hello;

    /** The links whose handshakes the listener has received, with their physical addresses. */
    private final Map<PeerLink, Object> greeted = new LinkedHashMap<>();

    private boolean hasSelected;
    private boolean closed;
    private List<Address> viewMembers = List.of();
    private boolean isReviewScheduled;

    PeerLinkRegistry(PeerId self, Hello hello, JChannel channel, PeerTransport.Listener listener) {
        this.self = self;
        this.activeLinks = new AtomicReferenceArray<>(MAX_NODES);
        this.hello = hello;
        this.channel = channel;
        this.transport = (PeerTcpProtocol) channel.getProtocolStack().getTransport();
        this.listener = listener;
        transport.setLinks(this);
    }

    /** Reports a broken connection as a suspicion, long before JGroups confirms a failure. */
    @Override
    public void onConnectionClosed(Address address) {
        PeerLink link = links.get(address);
        if (link != null && activeLinks.get(link.id().node()) == link) {
            listener.onSuspected(link.id().node());
        }
    }

    @Override
    public void onMessageFrom(Address address) {
        if (!links.containsKey(address)
                && PeerId.of(address).node() < MAX_NODES
                && transport.isConnectedTo(address)) {
            review(List.of(address), /* isTimer= */ false);
        }
    }

    @Override
    public Set<Address> linkedAddresses() {
        return links.keySet();
    }

    void announce(Hello newHello) {
        hello = newHello;
        links.values().forEach(PeerLink::resendHello);
    }

    /** See {@link PeerTransport#selectIncarnation}. */
    synchronized void select(PeerId id) {
        hasSelected = true;
        PeerLink link = links.get(id.toAddress());
        if (!closed && greeted.containsKey(link)) {
            activeLinks.set(id.node(), link);
        }
    }

    /** Sends a message to a node; returns false if it was dropped. Thread-safe. */
    boolean send(int node, byte[] message) {
        PeerLink link = activeLinks.get(node);
        return link != null && link.offer(message);
    }

    /** See {@link PeerMessageSender#stream}. */
    boolean stream(int node, StreamedMessage message) {
        PeerLink link = activeLinks.get(node);
        if (link == null) {
            message.close();
            return false;
        }
        return link.offer(message);
    }

    /** Stops receiving, and sends the queued messages. */
    void close() {
        synchronized (this) {
            closed = true;
            for (int node = 0; node < activeLinks.length(); node++) {
                activeLinks.set(node, null);
            }
        }
        links.values().forEach(link -> link.finish(DRAIN_TIMEOUT));
        links.clear();
    }

    @Override
    public synchronized void viewAccepted(View view) {
        LOG.debug("view {}", view);
        viewMembers = view.getMembers();
        review(viewMembers, /* isTimer= */ false);
    }

    /** Closes the links that are lost, and opens the missing links to the given processes. */
    private synchronized void review(List<Address> processes, boolean isTimer) {
        if (closed) {
            return;
        }
        links.values().stream().filter(this::isLost).toList().forEach(this::closeLink);
        for (Address address : processes) {
            if (!links.containsKey(address) && !address.equals(self.toAddress())) {
                openLink(address);
            }
        }
        if (isTimer) {
            isReviewScheduled = false;
        }
        if (!isReviewScheduled && !viewMembers.containsAll(links.keySet())) {
            isReviewScheduled = true;
            var _ =
                    transport
                            .getTimer()
                            .schedule(
                                    () -> review(List.of(), /* isTimer= */ true),
                                    REVIEW_MILLIS,
                                    TimeUnit.MILLISECONDS);
        }
    }

    private boolean isLost(PeerLink link) {
        return !viewMembers.contains(link.address())
                && (!isConnected(link) || link.isSilentFor(SILENCE_TIMEOUT));
    }

    private void openLink(Address address) {
        PeerId id = PeerId.of(address);
        if (id.node() >= activeLinks.length()) {
            LOG.warn(
                    "ignoring node {}: the highest allowed node index is {}",
                    id.node(),
                    MAX_NODES - 1);
            return;
        }
        PeerLink link = new PeerLink(address, id, this, buffers);
        links.put(address, link);
        link.start();
    }

    private void closeLink(PeerLink link) {
        links.remove(link.address());
        link.close();
        transport.closeUnusedLater();
        PeerId id = link.id();
        if (greeted.remove(link) != null) {
            List<PeerLink> others = greetedLinksOf(id.node());
            activeLinks.compareAndSet(id.node(), link, others.isEmpty() ? null : others.getLast());
            LOG.debug("node {} disconnected", id.node());
            listener.onNodeDown(id.node(), id.incarnation());
        }
    }

    private List<PeerLink> greetedLinksOf(int node) {
        return greeted.keySet().stream().filter(link -> link.id().node() == node).toList();
    }

    @Override
    public void receive(Message message) {
        PeerLink link = links.get(message.getSrc());
        if (link != null) {
            link.receive(message.getArray(), message.getOffset(), message.getLength());
        }
    }

    @Override
    public void receive(MessageBatch batch) {
        batch.forEach(this::receive);
    }

    @Override
    public Hello handshake() {
        return hello;
    }

    @Override
    public synchronized boolean onHandshake(PeerLink link, byte[] content) {
        PeerId id = link.id();
        if (closed || link.isClosed()) {
            return false;
        }
        if (!greeted.containsKey(link)) {
            Object address = physicalAddressOf(link);
            // Only one process can listen at an address, so its predecessor there has exited.
            greetedLinksOf(id.node()).stream()
                    .filter(other -> address != null && address.equals(greeted.get(other)))
                    .forEach(this::closeLink);
            greeted.put(link, address);
            if (!hasSelected || activeLinks.get(id.node()) == null) {
                activeLinks.set(id.node(), link);
            }
            LOG.debug("node {} connected from {}", id.node(), address);
        }
        listener.onHandshake(id.node(), id.incarnation(), content);
        return true;
    }

    private Object physicalAddressOf(PeerLink link) {
        return channel.down(new Event(Event.GET_PHYSICAL_ADDRESS, link.address()));
    }

    @Override
    public void onMessage(PeerLink link, byte[] message) {
        listener.onMessage(link.id().node(), link.id().incarnation(), message);
    }

    @Override
    public void onLargeMessage(PeerLink link, OffHeapBytes message) {
        listener.onLargeMessage(link.id().node(), link.id().incarnation(), message);
    }

    @Override
    public boolean isConnected(PeerLink link) {
        return !link.isClosed() && transport.isConnectedTo(link.address());
    }

    @Override
    public void send(PeerLink link, byte[] array, int length) {
        if (link.isClosed()) {
            return;
        }
        try {
            channel.send(
                    PerPeerMessageBundler.direct(
                            new BytesMessage(link.address(), array, 0, length)));
        } catch (Exception e) {
            LOG.debug("failed to send a message to node {}: {}", link.id().node(), e.toString());
        }
    }
}
