package io.sierra.cluster.node;

import io.sierra.cluster.health.Heartbeat;
import io.sierra.cluster.remote.ControlService;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.cluster.transport.PeerTransport;
import io.sierra.storage.read.OffHeapBytes;
import java.nio.ByteBuffer;
import java.util.function.LongSupplier;

/**
 * Passes each message from another node to the component that handles its kind, which is the first
 * byte. Apart from handshakes, messages from nodes that are not admitted to the cluster are
 * dropped. Runs on the threads of the transport.
 */
record PeerMessageDispatcher(ClusterComponents components, LongSupplier nanoClock)
        implements PeerTransport.Listener {
    @Override
    public void onHandshake(int node, long incarnation, byte[] hello) {
        components.manager.onHandshake(node, incarnation, hello);
    }

    @Override
    public void onMessage(int node, long incarnation, byte[] message) {
        if (message.length == 0 || !components.manager.isAdmitted(node, incarnation)) {
            return;
        }
        components.monitors.heartbeats().onMessage(node, nanoClock.getAsLong());
        switch (message[0]) {
            case MessageKinds.HEARTBEAT -> onHeartbeat(node, Heartbeat.decode(message));
            case MessageKinds.PROTOCOL_AGREEMENT -> components.manager.onProtocolAgreement(message);
            case MessageKinds.FIND_TERMS,
                    MessageKinds.TERMS,
                    MessageKinds.FIND_NODE_REPORT,
                    MessageKinds.NODE_REPORT,
                    MessageKinds.FIND_END,
                    MessageKinds.END ->
                    components.readIndex.onMessage(node, message);
            case MessageKinds.PAUSE,
                    MessageKinds.PAUSED,
                    MessageKinds.GO_ON,
                    MessageKinds.SURE,
                    MessageKinds.REJECTED ->
                    components.snapshots.onMessage(node, ByteBuffer.wrap(message));
            case MessageKinds.READ -> {
                if (ControlService.isControlRequest(message)) {
                    components.control.onRequest(node, message);
                } else {
                    components.remote.onMessage(node, message);
                }
            }
            case MessageKinds.METADATA, MessageKinds.READ_ANSWER ->
                    components.remote.onMessage(node, message);
            case MessageKinds.APPEND, MessageKinds.APPEND_ANSWERS ->
                    components.router.onMessage(node, message);
            case MessageKinds.HEALING_REQUEST, MessageKinds.HEALING_REPLY ->
                    components.healing.onMessage(node, message);
            case MessageKinds.RECOVERY -> components.recovery.onMessage(node, message);
            case MessageKinds.CLONE_REQUEST, MessageKinds.CLONE_REPLY ->
                    components.cloning.onMessage(node, message);
            default -> {
                if (!components.cloning.isPending()) { // rule N1
                    components.replicas.onMessages(node, ByteBuffer.wrap(message));
                }
            }
        }
    }

    @Override
    public void onLargeMessage(int node, long incarnation, OffHeapBytes message) {
        if (!components.manager.isAdmitted(node, incarnation)) {
            message.close();
            return;
        }
        components.monitors.heartbeats().onMessage(node, nanoClock.getAsLong());
        byte kind = message.buffer().get();
        boolean hasEntries = kind == MessageKinds.REPLICATE || kind == MessageKinds.FETCHED;
        if (hasEntries && !components.cloning.isPending()) { // rule N1
            components.replicas.onLargeMessage(node, message);
            return;
        }
        try (message) {
            switch (kind) {
                case MessageKinds.REPLICATE, MessageKinds.FETCHED -> {}
                case MessageKinds.APPEND -> components.router.onMessage(node, message.buffer());
                case MessageKinds.READ_ANSWER -> components.remote.onLargeResponse(node, message);
                case MessageKinds.HEALING_REPLY ->
                        components.healing.onLargeReply(node, message.buffer());
                default -> onMessage(node, incarnation, message.toArray());
            }
        }
    }

    private void onHeartbeat(int node, Heartbeat heartbeat) {
        components.monitors.onHeartbeat(node, heartbeat);
        components.remote.broadcaster().onWatched(node, heartbeat.watched());
        components.manager.broadcastIfUrgent();
    }

    @Override
    public void onSuspected(int node) {
        components.monitors.heartbeats().onDisconnected(node);
        // A false suspicion is harmless, because elections start with a pre-vote.
        components.replicas.onNodeDown(node);
    }

    @Override
    public void onNodeDown(int node, long incarnation) {
        components.manager.onNodeDown(node, incarnation);
    }
}
