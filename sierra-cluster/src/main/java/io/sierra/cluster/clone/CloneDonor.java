package io.sierra.cluster.clone;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.TreeMap;

/**
 * The sending side of cloning: serves this node's data files to empty nodes that copy them. It
 * serves these nodes in turn, within one rate limit. Confined to one thread.
 */
final class CloneDonor implements AutoCloseable {
    /** After this silence, a receiver's pinned files are released. */
    private static final long SESSION_TIMEOUT_MILLIS = 60_000;

    /** After a pause, the donor may send this much time's worth of bytes at once. */
    private static final long BURST_MILLIS = 100;

    /** Bounds a receiver's queue. A receiver repeats the requests that are dropped. */
    private static final int MAX_QUEUED_READS = 2 * FileDownload.WINDOW_CHUNKS;

    private static final long SECOND_MILLIS = 1_000;

    private final CloneContext context;
    private final Map<Integer, Receiver> receivers = new TreeMap<>();

    /** The time at which the bytes sent so far would have been sent at the allowed rate. */
    private double dueMillis = Double.NEGATIVE_INFINITY;

    private static final class Receiver {
        final CloneDonorSession session;

        /** By request number, so that a repeated request is queued only once. */
        final SequencedMap<Long, CloneRequest> reads = new LinkedHashMap<>();

        long heardMillis;

        Receiver(CloneDonorSession session) {
            this.session = session;
        }
    }

    CloneDonor(CloneContext context) {
        this.context = context;
    }

    /** Queues a read, and answers any other request at once. */
    void onRequest(int node, long number, CloneRequest request) {
        Receiver receiver =
                receivers.computeIfAbsent(
                        node, _ -> new Receiver(new CloneDonorSession(context, node)));
        if (!(request instanceof CloneRequest.Read)) {
            var _ =
                    context.sender()
                            .send(
                                    node,
                                    CloneMessages.encode(
                                            number, receiver.session.answer(number, request)));
        } else if (receiver.reads.size() < MAX_QUEUED_READS) {
            receiver.reads.putIfAbsent(number, request);
        }
        receiver.heardMillis = context.now();
    }

    /**
     * Answers one read of each receiver if the rate allows. Returns the milliseconds until the next
     * step.
     */
    long step() {
        closeSilentSessions();
        if (dueMillis <= context.now()) {
            receivers.forEach(this::answerNextRead);
        }
        boolean isIdle = receivers.values().stream().allMatch(receiver -> receiver.reads.isEmpty());
        return isIdle ? SECOND_MILLIS : (long) Math.max(0, Math.ceil(dueMillis - context.now()));
    }

    private void answerNextRead(int node, Receiver receiver) {
        Map.Entry<Long, CloneRequest> read = receiver.reads.pollFirstEntry();
        if (read != null) {
            byte[] reply =
                    CloneMessages.encode(
                            read.getKey(), receiver.session.answer(read.getKey(), read.getValue()));
            dueMillis =
                    Math.max(dueMillis, (double) (context.now() - BURST_MILLIS))
                            + (double) reply.length * SECOND_MILLIS / context.bytesPerSecond();
            var _ = context.sender().send(node, reply);
        }
    }

    private void closeSilentSessions() {
        for (Iterator<Receiver> all = receivers.values().iterator(); all.hasNext(); ) {
            Receiver receiver = all.next();
            if (context.now() - receiver.heardMillis > SESSION_TIMEOUT_MILLIS) {
                receiver.session.close();
                all.remove();
            }
        }
    }

    @Override
    public void close() {
        receivers.values().forEach(receiver -> receiver.session.close());
        receivers.clear();
    }
}
