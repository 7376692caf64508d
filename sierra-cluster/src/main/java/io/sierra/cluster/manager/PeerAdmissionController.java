package io.sierra.cluster.manager;

import io.sierra.cluster.membership.Handshake;
import io.sierra.cluster.membership.Membership;
import io.sierra.cluster.membership.NodeHealthReport;
import io.sierra.cluster.membership.ReplicaFaultReport;
import io.sierra.cluster.partition.ElectionTerms;
import io.sierra.cluster.partition.FencingReason;
import io.sierra.cluster.replica.ReplicaManager;
import io.sierra.cluster.status.DuplicateNodeProcess;
import io.sierra.storage.concurrent.Published;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which other nodes this node accepts messages from, and whether this node must stop
 * serving under the {@link FencingRules}. It describes the result to the other nodes in a {@link
 * NodeHealthReport}. Confined to the {@link ClusterThread}.
 */
final class PeerAdmissionController {
    private static final Logger LOG = LoggerFactory.getLogger(PeerAdmissionController.class);

    private final Membership membership;
    private final PeerProcessRegistry processes;
    private final QuorumTracker quorums;
    private final FencingRules rules;
    private final ReplicaManager replicas;
    private final BiConsumer<Integer, Boolean> onChange;

    /** By node index, the incarnation whose messages are accepted; 0 if none. */
    @Published
    private final AtomicLongArray admitted = new AtomicLongArray(ElectionTerms.MAX_NODES);

    private @Nullable FencingReason fence;
    private QuorumTracker.Members members = QuorumTracker.Members.NONE;
    private List<DuplicateNodeProcess> duplicates = List.of();

    /**
     * Creates an instance that has admitted no node yet.
     *
     * @param isRecovered see {@link FencingRules}
     * @param onChange called when a node is admitted (true) or excluded
     */
    PeerAdmissionController(
            Membership membership,
            PeerProcessRegistry processes,
            QuorumTracker quorums,
            ReplicaManager replicas,
            boolean isRecovered,
            BiConsumer<Integer, Boolean> onChange) {
        this.membership = membership;
        this.processes = processes;
        this.quorums = quorums;
        this.rules = new FencingRules(membership, processes, isRecovered);
        this.replicas = replicas;
        this.onChange = onChange;
    }

    /** Returns true if messages from this incarnation of a node are accepted. Thread-safe. */
    boolean isAdmitted(int node, long incarnation) {
        return admitted.get(node) == incarnation;
    }

    /** Accepts messages of a node only if it belongs to the same cluster. */
    void admit(int node) {
        long incarnation =
                fence == null && membership.isUp(node) && membership.isMember(node)
                        ? membership.incarnationOf(node)
                        : 0;
        if (admitted.getAndSet(node, incarnation) != incarnation) {
            onChange.accept(node, incarnation != 0);
        }
    }

    /** Repeats {@link #admit} for all known nodes. */
    void admitAll() {
        membership.knownNodes().forEach(this::admit);
    }

    /** Returns null unless this node must not serve. */
    @Nullable FencingReason fence() {
        return fence;
    }

    /** Returns the running members as of the last {@link #update}. */
    QuorumTracker.Members members() {
        return members;
    }

    /** Returns the excluded processes as of the last {@link #update}. */
    List<DuplicateNodeProcess> duplicates() {
        return duplicates;
    }

    /** Returns why a member is fenced, or null. */
    @Nullable String fenceOf(int node) {
        String reason = members.reportOf(node).fence();
        return reason.isEmpty() ? null : reason;
    }

    /**
     * Updates the fence, and returns the report that this node must announce.
     *
     * @param own this node's handshake
     * @param offline see {@link NodeHealthReport#offline}
     */
    NodeHealthReport update(
            Handshake own, Set<Integer> offline, List<ReplicaFaultReport> corruption) {
        QuorumTracker.Members running = membersWith(ownProcess(own, NodeHealthReport.NONE));
        boolean hasQuorum = quorums.hasAnyQuorum(running::isRunning);
        boolean canCommit =
                quorums.hasAnyQuorum(it -> running.isRunning(it) && running.takesPart(it.node()));
        setFence(rules.of(ownProcess(own, reportWith(hasQuorum, offline, corruption)), canCommit));
        NodeHealthReport report = reportWith(hasQuorum, offline, corruption);
        members = membersWith(ownProcess(own, report));
        // The logs of a fenced node may be outdated, so it judges no other process or partition.
        boolean isMember = fence == null && membership.identity().clusterId() != null;
        List<DuplicateNodeProcess> found = isMember ? processes.duplicates() : List.of();
        found.stream().filter(it -> !duplicates.contains(it)).forEach(it -> LOG.warn(it.advice()));
        duplicates = found;
        return !isMember
                ? report
                : new NodeHealthReport(
                        "",
                        hasQuorum,
                        offline,
                        quorums.withoutQuorum(members),
                        processes.claims(),
                        corruption);
    }

    private NodeHealthReport reportWith(
            boolean hasQuorum, Set<Integer> offline, List<ReplicaFaultReport> corruption) {
        return new NodeHealthReport(
                fence == null ? "" : fence.reason(),
                hasQuorum,
                offline,
                Map.of(),
                List.of(),
                corruption);
    }

    private PeerProcess ownProcess(Handshake own, NodeHealthReport report) {
        return new PeerProcess(membership.identity().nodeIndex(), 0, new byte[0], own, report, 0);
    }

    private QuorumTracker.Members membersWith(PeerProcess own) {
        return quorums.members(
                Stream.concat(Stream.of(own), processes.members()).toList(),
                membership.clusterIdentity());
    }

    private void setFence(@Nullable FencingReason next) {
        if (Objects.equals(next, fence)) {
            return;
        }
        fence = next;
        replicas.setFenced(next != null);
        admitAll();
        if (next == null) {
            LOG.info("this node is no longer fenced");
        } else {
            LOG.error("this node is fenced and does not serve clients: {}", next.reason());
        }
    }
}
