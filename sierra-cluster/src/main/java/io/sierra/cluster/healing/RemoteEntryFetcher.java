package io.sierra.cluster.healing;

import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.PeerMessageSender;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.storage.healing.HealingDonors;
import io.sierra.storage.segment.EncodedEntry;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Fetches intact log entries from other nodes to repair a corrupt local segment, within the rate
 * limit for copying replicas.
 */
final class RemoteEntryFetcher implements HealingDonors {
    /** A donor may first have to scan a segment in cold storage. */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** The transport may lose a message, for example while a link is being established. */
    private static final long RESEND_MILLIS = 500;

    private final HealingService.Peers peers;
    private final PeerMessageSender sender;
    private final long bytesPerSecond;
    private final BooleanSupplier isCancelled;
    private final Map<Long, BlockingQueue<MessageReader>> awaited = new ConcurrentHashMap<>();

    RemoteEntryFetcher(
            HealingService.Peers peers,
            PeerMessageSender sender,
            long bytesPerSecond,
            BooleanSupplier isCancelled) {
        this.peers = peers;
        this.sender = sender;
        this.bytesPerSecond = bytesPerSecond;
        this.isCancelled = isCancelled;
    }

    /**
     * Returns all other nodes, with the known voters first. An offline replica does not learn that
     * its partition has moved, so any other node may have the entries too.
     */
    @Override
    public List<Integer> nodesFor(int partitionId) {
        List<Integer> voters = peers.votersOf(partitionId);
        return peers.others().stream()
                .map(ClusterStatus.Member::index)
                .sorted(Comparator.comparing(node -> !voters.contains(node)))
                .toList();
    }

    @Override
    public boolean lackQuorum(int partitionId) {
        return !peers.hasQuorum(partitionId);
    }

    @Override
    public Reply fetch(int node, Request request) throws IOException {
        long start = System.nanoTime();
        long number = ThreadLocalRandom.current().nextLong();
        BlockingQueue<MessageReader> replies = new ArrayBlockingQueue<>(1);
        awaited.put(number, replies);
        try {

            Reply reply =
                    HealingMessages.decodeReply(
                            exchange(
                                    node, HealingMessages.encodeRequest(number, request), replies));
            long bytes = reply.entries().stream().mapToLong(EncodedEntry::lengthBytes).sum();
            LockSupport.parkNanos(
                    start + TimeUnit.SECONDS.toNanos(bytes) / bytesPerSecond - System.nanoTime());
            return reply;
        } finally {
            awaited.remove(number);
        }
    }

    private MessageReader exchange(int node, byte[] request, BlockingQueue<MessageReader> replies)
            throws IOException {
        long start = System.nanoTime();
        try {
            while (System.nanoTime() - start < TIMEOUT.toNanos()) {
                requireDonor(node);
                var _ = sender.send(node, request.clone());
                MessageReader reply = replies.poll(RESEND_MILLIS, TimeUnit.MILLISECONDS);
                if (reply != null) {
                    return reply;
                }
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        throw new IOException("no reply within %d seconds".formatted(TIMEOUT.toSeconds()));
    }

    private void requireDonor(int node) throws IOException {
        if (isCancelled.getAsBoolean()) {
            throw new IOException("this node is shutting down");
        }
        if (peers.others().stream()
                .noneMatch(other -> other.index() == node && other.takesPart())) {
            throw new IOException("not reachable");
        }
    }

    /** Any thread. */
    void onReply(long number, MessageReader in) {
        BlockingQueue<MessageReader> replies = awaited.get(number);
        if (replies != null) {
            var _ = replies.offer(in);
        }
    }
}
