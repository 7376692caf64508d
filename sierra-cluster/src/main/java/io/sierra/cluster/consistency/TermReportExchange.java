package io.sierra.cluster.consistency;

import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.cluster.replica.TermReport;
import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.cluster.transport.PeerMessageSender;
import java.util.BitSet;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Asks other nodes for the term reports of their replicas, and answers their requests. Each node
 * has at most one request in flight, and the partitions that are wanted meanwhile form the next.
 * Answers come from published state, so they wake no replica. Thread-safe.
 *
 * <p>A request consists of its number and a bit set of partition ids. The response repeats the
 * number, followed by pairs of a partition id and a report. It omits the replicas that cannot
 * report.
 */
final class TermReportExchange {
    private static final int EXPECTED_BYTES = 128;

    private final ReplicaStateTable table;
    private final PeerMessageSender sender;
    private final RequestNumbers numbers;
    private final LongSupplier nanoClock;
    private final Receiver receiver;
    private final Map<Integer, Peer> peers = new ConcurrentHashMap<>();

    @FunctionalInterface
    interface Receiver {
        void onReport(int partitionId, long requestNumber, TermReport report);
    }

    TermReportExchange(
            ReplicaStateTable table,
            PeerMessageSender sender,
            RequestNumbers numbers,
            LongSupplier nanoClock,
            Receiver receiver) {
        this.table = table;
        this.sender = sender;
        this.numbers = numbers;
        this.nanoClock = nanoClock;
        this.receiver = receiver;
    }

    /** Includes a partition in the next request to a node. Call {@link #flush} afterwards. */
    void want(int node, int partitionId) {
        peers.computeIfAbsent(node, _ -> new Peer()).want(partitionId);
    }

    /** Sends a request to each node that has wanted partitions and no request in flight. */
    void flush() {
        peers.forEach(this::send);
    }

    private void send(int node, Peer peer) {
        byte[] request = peer.takeRequest();
        if (request != null && !sender.send(node, request)) {
            peer.onDropped(); // so that a node is asked as soon as it connects
        }
    }

    void onRequest(int node, MessageReader in) {
        MessageWriter out =
                new MessageWriter(EXPECTED_BYTES)
                        .writeTypeCode(MessageKinds.TERMS)
                        .writeLong(in.readLong());
        BitSet wanted = BitSet.valueOf(in.readBytes());
        TermReportCodec codec = new TermReportCodec();
        for (int id = wanted.nextSetBit(0); id >= 0; id = wanted.nextSetBit(id + 1)) {
            TermReport report = table.termReportOf(id);
            if (report != null) {
                codec.write(report, out.writeVarLong(id));
            }
        }
        var _ = sender.send(node, out.toBytes());
    }

    /** Passes on the reports of a response. The next {@link #flush} may then ask the node again. */
    void onResponse(int node, MessageReader in) {
        long number = numbers.fromWire(in.readLong());
        Peer peer = peers.get(node);
        if (peer == null || !numbers.isIssued(number)) {
            return;
        }
        peer.onAnswered(number);
        TermReportCodec codec = new TermReportCodec();
        while (in.hasMore()) {
            receiver.onReport(in.readVarInt(), number, codec.read(in));
        }
    }

    private final class Peer {
        private final RequestSlot slot = new RequestSlot();
        private final BitSet wanted = new BitSet();

        synchronized void want(int partitionId) {
            wanted.set(partitionId);
        }

        synchronized void onAnswered(long number) {
            slot.onAnswered(number);
        }

        synchronized void onDropped() {
            slot.free();
        }

        synchronized byte @Nullable [] takeRequest() {
            if (wanted.isEmpty() || !slot.isFree(nanoClock.getAsLong())) {
                return null;
            }
            long number = numbers.next();
            slot.onSent(number, nanoClock.getAsLong());
            MessageWriter out =
                    new MessageWriter(EXPECTED_BYTES).writeTypeCode(MessageKinds.FIND_TERMS);
            out.writeLong(numbers.toWire(number)).writeBytes(wanted.toByteArray());
            wanted.clear();
            return out.toBytes();
        }
    }
}
