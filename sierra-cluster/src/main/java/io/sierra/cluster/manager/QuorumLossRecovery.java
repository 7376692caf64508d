package io.sierra.cluster.manager;

import io.sierra.cluster.manager.QuorumRecoveryPlan.Copy;
import io.sierra.cluster.manager.RecoveryMessage.Request;
import io.sierra.cluster.manager.RecoveryMessage.Response;
import io.sierra.cluster.membership.LostDisks;
import io.sierra.cluster.membership.RemovedReplicas.Removal;
import io.sierra.cluster.partition.ForcedVoters;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.ReplicaLogSummary;
import io.sierra.cluster.remote.RemoteReadManager;
import io.sierra.cluster.replica.ReplicaManager;
import io.sierra.cluster.replica.ReplicaStateView;
import io.sierra.cluster.routing.PeerCalls;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.QuorumRecoveryOutcome;
import io.sierra.cluster.status.QuorumRecoveryRequest;
import io.sierra.cluster.transport.PeerMessageSender;
import io.sierra.storage.check.PendingRewind;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.segment.SequenceJump;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers, at an operator's request, the partitions that have permanently lost their quorum, while
 * the other partitions keep serving (rule M6). The coordinating node inspects all surviving nodes,
 * makes them reject the disks that were declared lost, and only then imposes a new set of voting
 * replicas. An interrupted recovery can be repeated at any node. Thread-safe.
 */
public final class QuorumLossRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(QuorumLossRecovery.class);
    private static final int TIMEOUT_SECONDS = 30;

    private final int ownNode;
    private final int partitionCount;
    private final StoreEngine store;
    private final ClusterManager manager;
    private final ReplicaManager replicas;
    private final RemoteReadManager remote;
    private final PeerMessageSender sender;
    private final PeerCalls<Response> calls;
    private final CompletableFuture<QuorumRecoveryRequest.RewindReceiver> rewindReceiver =
            new CompletableFuture<>();

    public QuorumLossRecovery(
            int ownNode,
            StoreEngine store,
            ClusterManager manager,
            ReplicaManager replicas,
            RemoteReadManager remote,
            PeerMessageSender sender) {
        this.ownNode = ownNode;
        this.partitionCount = store.partitioning().partitionCount();
        this.store = store;
        this.manager = manager;
        this.replicas = replicas;
        this.remote = remote;
        this.sender = sender;
        this.calls = new PeerCalls<>(sender);
    }

    public void setRewindReceiver(QuorumRecoveryRequest.RewindReceiver receiver) {
        rewindReceiver.complete(receiver);
    }

    public List<QuorumRecoveryOutcome> run(QuorumRecoveryRequest request, ClusterStatus status)
            throws IOException {
        if (manager.membershipView().fence() != null
                || manager.membershipView().clusterId() == null) {
            throw new IllegalArgumentException(
                    "this node is not a member of a cluster: connect to a surviving node");
        }
        Set<Integer> lostNodes = request.lostNodes();
        List<Integer> survivors = survivors(status, lostNodes);
        List<Response> reports = askAll(survivors, new RecoveryMessage.Inspect(lostNodes));
        List<List<Copy>> copies =
                IntStream.range(0, partitionCount)
                        .mapToObj(id ->
                                reports.stream().map(report -> report.copies().get(id)).toList())
                        .toList();
        Optional<String> secondRestore =
                SecondRestoreAdvice.of(store.restoreState().state(), copies);
        if (secondRestore.isPresent()) {
            throw new IllegalArgumentException(secondRestore.get());
        }
        List<QuorumRecoveryPlan> plans =
                IntStream.range(0, partitionCount)
                        .mapToObj(id -> QuorumRecoveryPlan.of(id, copies.get(id), lostNodes))
                        .toList();
        List<ForcedVoters> forced =
                plans.stream().map(QuorumRecoveryPlan::forced).filter(Objects::nonNull).toList();
        if (!request.isDryRun() && !forced.isEmpty()) {
            askAll(survivors, new RecoveryMessage.Reject(lostDisks(reports, survivors, lostNodes)));
            Map<Integer, Long> ends = new TreeMap<>();
            for (ForcedVoters each : forced) {
                Response source = reports.get(survivors.indexOf(each.voters().getFirst().node()));
                ends.put(
                        each.partitionId(),
                        Objects.requireNonNull(source.copies().get(each.partitionId()).log())
                                .endSequence());
            }
            PendingRewind rewind = request.listener().beforeDataLoss(ends);
            askAll(
                    survivors.stream().filter(node -> node != ownNode).toList(),
                    new RecoveryMessage.Force(List.of(), rewind));
            askAll(survivors, new RecoveryMessage.Force(forced, /* rewind= */ null));
        }
        return plans.stream().map(QuorumRecoveryPlan::outcome).toList();
    }

    /** Returns the nodes to inspect; throws unless every other node with replicas is lost. */
    static List<Integer> survivors(ClusterStatus status, Set<Integer> lostNodes) {
        Set<Integer> missing = new TreeSet<>();
        for (ClusterStatus.Partition partition : status.partitions()) {
            missing.addAll(partition.wanted());
            missing.addAll(partition.voters());
        }
        List<Integer> survivors = new ArrayList<>();
        for (ClusterStatus.Member node : status.nodes()) {
            if (node.canParticipate()) {
                survivors.add(node.index());
            }
        }
        for (int node : missing) {
            if (!survivors.contains(node) && !lostNodes.contains(node)) {
                throw new IllegalArgumentException(QuorumRecoveryPlan.undeclared(node));
            }
        }
        return survivors;
    }

    /** Returns the voters in any log whose node is declared lost or now has another disk. */
    private static LostDisks lostDisks(
            List<Response> reports, List<Integer> survivors, Set<Integer> lostNodes) {
        List<ReplicaLogSummary> logs =
                reports.stream()
                        .flatMap(report -> report.copies().stream())
                        .map(Copy::log)
                        .filter(Objects::nonNull)
                        .toList();
        // A partition is recovered only if every survivor reports its log, and so its disk.
        Set<Member> lost = new HashSet<>();
        logs.forEach(log -> lost.addAll(log.voters()));
        logs.forEach(log -> lost.remove(log.member()));
        lost.removeIf(disk -> !survivors.contains(disk.node()) && !lostNodes.contains(disk.node()));
        return new LostDisks(lost);
    }

    private List<Response> askAll(List<Integer> nodes, Request request) throws IOException {
        List<Response> responses = new ArrayList<>();
        for (int node : nodes) {
            Response response = node == ownNode ? respondTo(request) : ask(node, request);
            if (!response.error().isEmpty()) {
                throw new IOException("node %d: %s".formatted(node, response.error()));
            }
            responses.add(response);
        }
        return responses;
    }

    private Response ask(int node, Request request) throws IOException {
        try (var call = calls.open(node, id -> new RecoveryMessage(id, request).encode())) {
            var _ = call.send();
            Response response = call.await(TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS));
            if (response == null) {
                throw new IOException("node " + node + " does not respond: repeat the recovery");
            }
            return response;
        }
    }

    public void onMessage(int node, byte[] bytes) {
        try {
            RecoveryMessage message = RecoveryMessage.decode(bytes);
            switch (message.body()) {
                case RecoveryMessage.Announce(LostDisks disks) -> manager.onLostDisks(disks);
                case Response response -> calls.onReply(node, message.id(), response);
                case Request request ->
                        Thread.startVirtualThread(() -> {
                            var _ =
                                    sender.send(
                                            node,
                                            new RecoveryMessage(message.id(), respondTo(request))
                                                    .encode());
                        });
            }
        } catch (IOException e) {
            LOG.warn("cannot decode a recovery message from node {}: {}", node, e.toString());
        }
    }

    private Response respondTo(Request request) {
        List<Copy> copies = List.of();
        try {
            switch (request) {
                case RecoveryMessage.Inspect(Set<Integer> lostNodes) -> copies = inspect(lostNodes);
                case RecoveryMessage.Reject(LostDisks disks) -> manager.reject(disks);
                case RecoveryMessage.Force force -> force(force);
            }
            return new Response("", copies);
        } catch (IOException e) {
            return new Response(String.valueOf(e.getMessage()), copies);
        }
    }

    private List<Copy> inspect(Set<Integer> lostNodes) throws IOException {
        for (ClusterStatus.Member node : manager.membershipView().members()) {
            if (node.canParticipate() && lostNodes.contains(node.index())) {
                throw new IOException(
                        "node %d is running and cannot be declared lost: omit it from --lost, because a replaced disk is detected automatically"
                                .formatted(node.index()));
            }
        }
        var logs = IntStream.range(0, partitionCount).mapToObj(replicas::summarizeLog).toList();
        List<Copy> copies = new ArrayList<>();
        for (int id = 0; id < partitionCount; id++) {
            ReplicaLogSummary log = awaitDisk(logs.get(id)).orElse(null);
            Removal removal = remote.metadataCache().removedReplicas().removalOf(id);
            ReplicaStateView seen = remote.metadataCache().replicaStateOf(id);
            copies.add(
                    new Copy(
                            ownNode,
                            log,
                            lastJumpEnd(id),
                            remote.metadataCache().isLocalVoter(id),
                            Math.max(seen.term(), removal == null ? 0 : removal.term()),
                            remote.reader().watermark(id),
                            Math.min(seen.configurationIndex(), seen.committedIndex())));
        }
        return copies;
    }

    private long lastJumpEnd(int partitionId) {
        try {
            List<SequenceJump> jumps = store.reader().sequenceJumps(partitionId).all();
            return jumps.isEmpty() ? 0 : jumps.getLast().endSequence();
        } catch (IOException _) {
            return 0; // the operator then exports more events than necessary
        }
    }

    private void force(RecoveryMessage.Force request) throws IOException {
        if (request.rewind() != null) {
            rewindReceiver.getNow(_ -> {}).accept(request.rewind());
        }
        for (ForcedVoters forced : request.configurations()) {
            if (forced.voters().getFirst().node() == ownNode) {
                if (!awaitDisk(replicas.forceVoters(forced))) {
                    throw new IOException(
                            "partition %d has changed, or the disk is full: repeat the recovery"
                                    .formatted(forced.partitionId()));
                }
                LOG.warn(
                        "partition {} was recovered without a quorum, and continues after log entry"
                                + " {} of this node",
                        forced.partitionId(),
                        forced.end().index());
            }
        }
    }

    private static <T> T awaitDisk(Future<T> result) throws IOException {
        try {
            return result.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException("the disk does not respond: repeat the recovery", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }
}
