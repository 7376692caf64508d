package io.sierra.cluster.node;

import static io.sierra.cluster.node.SimulatedSite.MILLI;
import static io.sierra.cluster.node.SimulatedSite.SECOND;

import io.sierra.cluster.transport.PeerTransport;
import io.sierra.cluster.transport.StreamedMessage;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Connects a process to all processes in its network, whatever their indexes and clusters.
 * Connections open after a random delay, and a lost peer is reported only after a timeout.
 */
final class SimulatedTransport implements PeerTransport {
    Interceptor interceptor = (_, _, delivery) -> delivery.run();

    private final SimulatedSite site;
    private final SimulatedMachine machine;
    private final long incarnation;
    private final Runnable onInput;

    /** By peer whose handshake has arrived, the last handshake and the last contact. */
    private final Map<SimulatedTransport, Link> links = new LinkedHashMap<>();

    private final Map<Integer, Long> selected = new LinkedHashMap<>();
    private final long failureTimeout;
    private final long latency;
    private @Nullable Listener listener;
    private byte[] hello = {};
    private boolean isClosed;

    /** Sees each message that is sent, and may delay or drop it. */
    interface Interceptor {
        void onSend(int node, byte[] message, Runnable delivery);
    }

    private static final class Link {
        byte[] hello = {};
        long heardAt;
    }

    SimulatedTransport(SimulatedSite site, SimulatedMachine machine, Runnable onInput) {
        this.site = site;
        this.machine = machine;
        this.incarnation = site.time().now() + site.machines().indexOf(machine) + 1;
        this.onInput = onInput;
        this.failureTimeout = site.random().nextLong(SECOND / 2, 9 * SECOND / 2);
        this.latency = site.random().nextLong(MILLI / 10, 2 * MILLI);
    }

    @Override
    public void start(Listener receiver) {
        listener = receiver;
    }

    private Listener listener() {
        return Objects.requireNonNull(listener);
    }

    private boolean reaches(SimulatedTransport peer) {
        return !isClosed
                && !peer.isClosed
                && machine.network == peer.machine.network
                && !machine.equals(peer.machine.unreachable)
                && !peer.machine.equals(machine.unreachable);
    }

    /** Opens and closes links. Must be called every 100 ms. */
    void review() {
        for (SimulatedClusterNode node : site.running()) {
            SimulatedTransport peer = node.transport;
            if (!peer.equals(this)
                    && reaches(peer)
                    && (links.containsKey(peer) || site.random().nextInt(3) > 0)) {
                receiveHello(peer);
            }
        }
        links.entrySet().stream()
                .filter(link -> site.time().now() - link.getValue().heardAt > failureTimeout)
                .map(Map.Entry::getKey)
                .toList()
                .forEach(this::drop);
    }

    private void drop(SimulatedTransport peer) {
        links.remove(peer);
        listener().onNodeDown(peer.machine.index, peer.incarnation);
    }

    @SuppressWarnings("ReferenceEquality") // each announcement is a new array
    private void receiveHello(SimulatedTransport peer) {
        List.copyOf(links.keySet()).stream()
                .filter(other -> other.machine.equals(peer.machine) && !other.equals(peer))
                .forEach(this::drop);
        Link link = links.computeIfAbsent(peer, _ -> new Link());
        link.heardAt = site.time().now();
        if (link.hello != peer.hello) {
            link.hello = peer.hello;
            listener().onHandshake(peer.machine.index, peer.incarnation, peer.hello);
        }
    }

    @Override
    public void setHandshake(byte[] content) {
        hello = content;
        links.keySet().forEach(peer -> deliver(peer, () -> peer.receiveHello(this)));
    }

    @Override
    public void selectIncarnation(int node, long process) {
        selected.put(node, process);
    }

    @Override
    public boolean send(int node, byte[] message) {
        for (SimulatedTransport peer : links.keySet()) {
            if (peer.machine.index == node && peer.incarnation == selected.getOrDefault(node, 0L)) {
                Runnable arrival =
                        () -> peer.listener().onMessage(machine.index, incarnation, message);
                interceptor.onSend(node, message, () -> deliver(peer, arrival));
                return true;
            }
        }
        return false;
    }

    private void deliver(SimulatedTransport peer, Runnable arrival) {
        site.time()
                .after(
                        latency,
                        () -> {
                            if (reaches(peer) && peer.links.containsKey(this)) {
                                arrival.run();
                                peer.onInput.run();
                            }
                        });
    }

    @Override
    public boolean stream(int node, StreamedMessage message) {
        byte[] copy = message.drain();
        return copy != null && send(node, copy);
    }

    @Override
    public void close() {
        isClosed = true;
    }
}
