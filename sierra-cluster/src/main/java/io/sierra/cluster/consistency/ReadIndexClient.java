package io.sierra.cluster.consistency;

import io.sierra.cluster.commit.LeaderConnectivity;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.remote.PartitionMetadataCache;
import io.sierra.cluster.replica.ReplicaManager;
import io.sierra.cluster.replica.ReplicaStateTable;
import io.sierra.cluster.replica.TermReport;
import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.ReadIndexCallback;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.cluster.transport.PeerMessageSender;
import io.sierra.protocol.reply.Failure;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Performs the read barriers of this node, as Raft's ReadIndex does. For each partition that a read
 * needs, it asks the leader for its end and enough voters for their terms, all in one round trip.
 * Once a majority is still in the leader's term, it waits until local readers have reached that
 * end. Thread-safe.
 */
public final class ReadIndexClient implements ReadBarriers {
    /** The most voters of which the leader and one other form a majority. */
    private static final int MAX_VOTERS_OF_PAIR = 3;

    /** A barrier on more partitions is cheaper if it covers the whole store. */
    private static final int MAX_INDIVIDUAL_PARTITIONS = 64;

    private final int ownNode;
    private final PartitionMetadataCache known;
    private final ReplicaStateTable table;
    private final LeaderConnectivity peers;
    private final CommitVisibilityWaiter visibility;
    private final long timeoutNanos;
    private final LongSupplier nanoClock;
    private final RequestNumbers numbers;
    private final PendingReadBarriers pending;
    private final TermReportExchange reports;
    private final LeaderRoundExchange rounds;
    private final StoreReadBarriers wholeStore;

    /** By partition id. */
    private final TermReportQuorum[] quorums;

    /** Creates a client; a random {@code nonce} keeps stale responses from matching. */
    public ReadIndexClient(
            int ownNode,
            PartitionMetadataCache known,
            ReplicaStateTable table,
            ReplicaManager replicas,
            PeerMessageSender sender,
            LeaderConnectivity peers,
            CommitVisibilityWaiter visibility,
            Duration timeout,
            LongSupplier nanoClock,
            long nonce) {
        this.ownNode = ownNode;
        this.known = known;
        this.table = table;
        this.peers = peers;
        this.visibility = visibility;
        this.timeoutNanos = timeout.toNanos();
        this.nanoClock = nanoClock;
        this.numbers = new RequestNumbers(nonce);
        this.pending = new PendingReadBarriers(known.partitionCount(), numbers);
        this.reports = new TermReportExchange(table, sender, numbers, nanoClock, this::onReport);
        this.rounds = new LeaderRoundExchange(known.partitionCount(), replicas, sender, numbers);
        this.wholeStore =
                new StoreReadBarriers(
                        ownNode,
                        known.partitionCount(),
                        table,
                        sender,
                        peers,
                        visibility::whenReadable,
                        numbers,
                        nanoClock);
        this.quorums = new TermReportQuorum[known.partitionCount()];
        Arrays.setAll(quorums, _ -> new TermReportQuorum());
    }

    public LeaderRoundExchange leaderRoundExchange() {
        return rounds;
    }

    @Override
    public long ticket() {
        return numbers.last();
    }

    @Override
    public void await(int[] partitionIds, long ticket, Consumer<@Nullable Failure> then) {
        pending.add(partitionIds, ticket, nanoClock.getAsLong(), then);
    }

    @Override
    public void start(int[] partitionIds, Consumer<@Nullable Failure> then) {
        if (partitionIds.length > MAX_INDIVIDUAL_PARTITIONS) {
            wholeStore.start(onDone -> ReadBarriers.super.start(partitionIds, onDone), then);
        } else {
            ReadBarriers.super.start(partitionIds, then);
        }
    }

    @Override
    public boolean isCurrent(int partitionId, long ticket) {
        return pending.reached(partitionId).covers(ticket);
    }

    @Override
    public void flush() {
        request(pending.takeUnrequested(), /* asksAllVoters= */ false);
    }

    /** Requests the latest end, and calls the receiver once local readers can see up to it. */
    public void requestReadIndex(int partitionId, ReadIndexCallback receiver) {
        start(
                new int[] {partitionId},
                failure -> receiver.onResult(pending.reached(partitionId).end(), failure));
    }

    /** Requests the latest end; the future fails on timeout. */
    public CompletableFuture<Long> requestReadIndex(int partitionId) {
        CompletableFuture<Long> found = new CompletableFuture<>();
        requestReadIndex(
                partitionId,
                (end, failure) -> {
                    if (failure == null) {
                        found.complete(end);
                    } else {
                        found.completeExceptionally(
                                new IOException("partition " + partitionId + " has no leader"));
                    }
                });
        return found;
    }

    // ---- Requests

    private void request(BitSet partitionIds, boolean asksAllVoters) {
        for (int id = partitionIds.nextSetBit(0); id >= 0; id = partitionIds.nextSetBit(id + 1)) {
            request(id, asksAllVoters);
        }
        reports.flush();
    }

    private void request(int partitionId, boolean asksAllVoters) {
        int leader = known.leaderOf(partitionId);
        List<Integer> nodes = nodesToAsk(partitionId, leader, asksAllVoters);
        if (nodes.isEmpty()) {
            confirm(partitionId, numbers.next());
        }
        for (int node : nodes) {
            reports.want(node, partitionId);
        }
    }

    /** Returns the other nodes whose reports should form a quorum with the local replica's. */
    private List<Integer> nodesToAsk(int partitionId, int leader, boolean asksAllVoters) {
        List<Integer> nodes = new ArrayList<>();
        List<Member> voters = known.replicaStateOf(partitionId).voters();
        if (leader != ownNode && leader != ReplicaStateTable.NOBODY) {
            nodes.add(leader);
            if (!asksAllVoters && formsQuorumWithLeader(partitionId, voters)) {
                return nodes;
            }
        }
        if (leader == ownNode && !asksAllVoters && voters.size() <= MAX_VOTERS_OF_PAIR) {
            Member partner = quorums[partitionId].latestFollowerOf(ownNode);
            if (partner != null) {
                return List.of(partner.node());
            }
        }
        for (Member voter : voters) {
            if (voter.node() != ownNode && voter.node() != leader) {
                nodes.add(voter.node());
            }
        }
        return nodes;
    }

    private boolean formsQuorumWithLeader(int partitionId, List<Member> voters) {
        TermReport own = table.termReportOf(partitionId);
        return own != null && voters.size() <= MAX_VOTERS_OF_PAIR && voters.contains(own.member());
    }

    // ---- Responses

    public void onMessage(int node, byte[] message) {
        ByteBuffer in = ByteBuffer.wrap(message);
        switch (in.get()) {
            case MessageKinds.FIND_TERMS -> reports.onRequest(node, new MessageReader(in));
            case MessageKinds.TERMS -> onReports(node, new MessageReader(in));
            case MessageKinds.FIND_NODE_REPORT -> wholeStore.onRequest(node, new MessageReader(in));
            case MessageKinds.NODE_REPORT -> wholeStore.onResponse(node, new MessageReader(in));
            case MessageKinds.FIND_END -> rounds.onRequest(node, in);
            default -> rounds.onResponse(node, in);
        }
    }

    private void onReports(int node, MessageReader in) {
        long passedBefore = pending.passedCount();
        reports.onResponse(node, in);
        if (pending.passedCount() == passedBefore) {
            reports.flush(); // otherwise, the caller of a passed barrier will flush
        }
    }

    private void onReport(int partitionId, long requestNumber, TermReport report) {
        quorums[partitionId].add(requestNumber, report);
        confirm(partitionId, numbers.last());
    }

    /** Adds the local replica's report, which is made after the given request, and counts. */
    private void confirm(int partitionId, long requestNumber) {
        TermReport own = table.termReportOf(partitionId);
        if (own != null) {
            quorums[partitionId].add(requestNumber, own);
        }
        ReadIndex index = quorums[partitionId].confirm();
        if (index != null) {
            visibility.whenReadable(
                    partitionId, index.end(), () -> pending.onReached(partitionId, index));
        }
    }

    // ---- Timeouts

    /**
     * Fails the barriers that have timed out, and repeats the requests of the others. A node that
     * is cut off waits for only one response.
     */
    public void onTick(long nowNanos) {
        boolean isMajorityReachable = peers.isMajorityReachable();
        boolean isIsolated = !isMajorityReachable && peers.isIsolated();
        pending.expire(
                nowNanos,
                isIsolated ? Math.min(timeoutNanos, RequestSlot.LOST_NANOS) : timeoutNanos,
                id -> isMajorityReachable ? new Failure.NoLeader(id) : new Failure.NoMajority());
        request(pending.wanted(), /* asksAllVoters= */ true);
        wholeStore.onTick(nowNanos);
    }

    public void close() {
        pending.close(new Failure.ShuttingDown());
        wholeStore.close();
    }
}
