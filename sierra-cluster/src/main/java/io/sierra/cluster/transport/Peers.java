package io.sierra.cluster.transport;

import static io.sierra.cluster.partition.Terms.MAX_NODES;

import io.sierra.cluster.transport.PeerLink.Hello;
import io.sierra.storage.concurrent.Published;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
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
 * Nodes that are up. JGroups reports processes; one counts as its node once its hello has come.
 * After a quick restart a node has two for a moment: the later one counts.
 */
final class Peers implements Receiver, PeerLink.Owner {
    private static final Logger LOG = LoggerFactory.getLogger(Peers.class);

    /** Time for the last messages to one node. */
    private static final Duration FAREWELL = Duration.ofMillis(200);

    private final PeerId self;
    private final JChannel channel;
    private final LinkTcp transport;
    private final PeerTransport.Listener listener;

    /** All processes that JGroups sees. */
    private final Map<Address, PeerLink> links = new ConcurrentHashMap<>();

    /** Processes that count, by node; null if it is not up. */
    private final AtomicReferenceArray<PeerLink> present;

    @Published private volatile Hello hello;
    private boolean closed;

    Peers(PeerId self, Hello hello, JChannel channel, PeerTransport.Listener listener) {
        this.self = self;
        this.present = new AtomicReferenceArray<>(MAX_NODES);
        this.hello = hello;
        this.channel = channel;
        this.transport = (LinkTcp) channel.getProtocolStack().getTransport();
        this.listener = listener;
        transport.onBroken(this::onBroken);
    }

    /** Reports that a process may have ended. JGroups takes a while to make sure. */
    private void onBroken(Address address) {
        PeerLink link = links.get(address);
        if (link != null && present.get(link.id().node()) == link) {
            listener.onSuspected(link.id().node());
        }
    }

    void announce(Hello newHello) {
        hello = newHello;
        links.values().forEach(PeerLink::tellHello);
    }

    /** Sends a message to a node; false if it was dropped. Any thread. */
    boolean send(int node, byte[] message) {
        PeerLink link = present.get(node);
        return link != null && link.offer(message);
    }

    /** Sends waiting messages, and hears nothing any more. */
    void close() {
        synchronized (this) {
            closed = true;
            for (int node = 0; node < present.length(); node++) {
                present.set(node, null);
            }
        }
        links.values().forEach(link -> link.finish(FAREWELL));
        links.clear();
    }

    @Override
    public synchronized void viewAccepted(View view) {
        if (closed) {
            return;
        }
        LOG.debug("view {}", view);
        for (PeerLink link : links.values()) {
            if (!view.containsMember(link.address())) {
                forget(link);
            }
        }
        for (Address address : view.getMembers()) {
            PeerLink link = links.get(address);
            if (link != null && isNeededAgain(link)) {
                link.close();
                meet(address);
            } else if (link == null && !address.equals(self.toAddress())) {
                meet(address);
            }
        }
    }

    /** Whether a later process had taken its place, and has gone. */
    private boolean isNeededAgain(PeerLink link) {
        return link.hasSaidHello() && present.get(link.id().node()) == null;
    }

    private void meet(Address address) {
        PeerId id = PeerId.of(address);
        if (id.node() >= present.length()) {
            LOG.warn(
                    "ignoring node {}: the highest allowed node index is {}",
                    id.node(),
                    MAX_NODES - 1);
            return;
        }
        PeerLink link = new PeerLink(address, id, this);
        links.put(address, link);
        link.start();
    }

    private void forget(PeerLink link) {
        links.remove(link.address());
        link.close();
        PeerId id = link.id();
        if (present.compareAndSet(id.node(), link, null)) {
            LOG.debug("node {} has gone", id.node());
            listener.onGone(id.node(), id.incarnation());
        }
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
    public Hello hello() {
        return hello;
    }

    @Override
    public synchronized boolean onHello(PeerLink link, byte[] content) {
        PeerId id = link.id();
        if (closed || link.isClosed() || !mayCount(link)) {
            return false;
        }
        PeerLink before = present.getAndSet(id.node(), link);
        if (before != link) {
            if (before != null) {
                listener.onGone(id.node(), before.id().incarnation());
            }
            LOG.debug("node {} is there, at {}", id.node(), placeOf(link));
        }
        listener.onHello(id.node(), id.incarnation(), content);
        return true;
    }

    private boolean mayCount(PeerLink link) {
        PeerId id = link.id();
        PeerLink other = present.get(id.node());
        boolean earlier = other != null && other.id().incarnation() > id.incarnation();
        if (!earlier && id.node() != self.node()) {
            return true;
        }
        if (link.isFirstComplaint()) {
            LOG.warn(
                    "more than one node has the index {}; ignoring the node at {}",
                    id.node(),
                    placeOf(link));
        }
        return false;
    }

    private Object placeOf(PeerLink link) {
        return channel.down(new Event(Event.GET_PHYSICAL_ADDRESS, link.address()));
    }

    @Override
    public void onMessage(PeerLink link, byte[] message) {
        PeerId id = link.id();
        if (present.get(id.node()) == link) {
            listener.onMessage(id.node(), id.incarnation(), message);
        }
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
            channel.send(DirectBundler.direct(new BytesMessage(link.address(), array, 0, length)));
        } catch (Exception e) {
            LOG.debug("a message to node {} got lost: {}", link.id().node(), e.toString());
        }
    }
}
