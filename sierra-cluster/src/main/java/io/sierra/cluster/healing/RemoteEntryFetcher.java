package io.sierra.cluster.healing;

import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.PeerCalls;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.transport.PeerMessageSender;
import io.sierra.storage.healing.HealingDonors;
import io.sierra.storage.segment.EncodedEntry;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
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
    private static final Duration RESEND_INTERVAL = Duration.ofMillis(500);

    private final HealingService.Peers peers;
    private final PeerCalls<Outcome> calls;
    private final long bytesPerSecond;
    private final BooleanSupplier isCancelled;

    /** A decoded reply, which throws if it reports a failure. */
    private interface Outcome {
        Reply get() throws IOException;
    }

    RemoteEntryFetcher(
            HealingService.Peers peers,
            PeerMessageSender sender,
            long bytesPerSecond,
            BooleanSupplier isCancelled) {
        this.peers = peers;
        this.calls = new PeerCalls<>(sender);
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
        return peers.otherMembers().stream()
                .map(ClusterStatus.Member::index)
                .sorted(Comparator.comparing(node -> !voters.contains(node)))
                .toList();
    }

    @Override
    public boolean isQuorumUnavailable(int partitionId) {
        return !peers.hasQuorum(partitionId);
    }

    @Override
    public Reply fetch(int node, Request request) throws IOException {
        long start = System.nanoTime();
        Reply reply = exchange(node, request).get();
        long bytes = reply.entries().stream().mapToLong(EncodedEntry::lengthBytes).sum();
        LockSupport.parkNanos(
                start + TimeUnit.SECONDS.toNanos(bytes) / bytesPerSecond - System.nanoTime());
        return reply;
    }

    private Outcome exchange(int node, Request request) throws IOException {
        long start = System.nanoTime();
        try (var call =
                calls.open(node, number -> HealingMessages.encodeRequest(number, request))) {
            while (System.nanoTime() - start < TIMEOUT.toNanos()) {
                requireDonor(node);
                var _ = call.send();
                Outcome reply = call.await(RESEND_INTERVAL.toNanos());
                if (reply != null) {
                    return reply;
                }
            }
        }
        throw new IOException("no reply within %d seconds".formatted(TIMEOUT.toSeconds()));
    }

    private void requireDonor(int node) throws IOException {
        if (isCancelled.getAsBoolean()) {
            throw new IOException("this node is shutting down");
        }
        if (peers.otherMembers().stream()
                .noneMatch(other -> other.index() == node && other.canParticipate())) {
            throw new IOException("not reachable");
        }
    }

    /** Decodes an awaited reply, and retains nothing of the message. Any thread. */
    void onReply(int node, long number, MessageReader in) {
        if (calls.isInFlight(number)) {
            calls.onReply(node, number, decode(in));
        }
    }

    private static Outcome decode(MessageReader in) {
        try {
            Reply reply = HealingMessages.decodeReply(in);
            return () -> reply;
        } catch (IOException | RuntimeException e) {
            return () -> {
                throw e;
            };
        }
    }
}
