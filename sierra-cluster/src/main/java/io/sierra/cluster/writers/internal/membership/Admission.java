package io.sierra.cluster.writers.internal.membership;

import io.sierra.cluster.internal.DuplicateProcess;
import io.sierra.cluster.internal.ReplicaProblem;
import io.sierra.cluster.membership.Hello;
import io.sierra.cluster.membership.Membership;
import io.sierra.cluster.membership.internal.NodeReport;
import io.sierra.cluster.partition.Terms;
import io.sierra.cluster.partition.internal.Fence;
import io.sierra.cluster.replica.Replicas;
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
 * Decides whose messages this node accepts, applies the {@link FencingRules}, and describes the
 * result in this node's {@link NodeReport}. Confined to the {@link ClusterThread}.
 */
final class Admission {
    /** Uses ClusterManager's logger, so that existing log configuration applies. */
    private static final Logger LOG = LoggerFactory.getLogger(ClusterManager.LOGGER);

    private final Membership membership;
    private final PeerProcesses processes;
    private final QuorumTracker quorums;
    private final FencingRules rules;
    private final Replicas replicas;
    private final BiConsumer<Integer, Boolean> onChange;

    /** By node index, the incarnation whose messages are accepted; 0 if none. */
    @Published private final AtomicLongArray admitted = new AtomicLongArray(Terms.MAX_NODES);

    private @Nullable Fence fence;
    private QuorumTracker.Members members = QuorumTracker.Members.NONE;
    private List<DuplicateProcess> duplicates = List.of();

    /**
     * Creates an instance that has admitted no node yet.
     *
     * @param isRecovered see {@link FencingRules}
     * @param onChange called when a node is admitted (true) or excluded
     */
    Admission(
            Membership membership,
            PeerProcesses processes,
            QuorumTracker quorums,
            Replicas replicas,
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
        membership.known().forEach(this::admit);
    }

    /** Returns null unless this node must not serve. */
    @Nullable Fence fence() {
        return fence;
    }

    /** Returns the running members as of the last {@link #update}. */
    QuorumTracker.Members members() {
        return members;
    }

    /** Returns the excluded processes as of the last {@link #update}. */
    List<DuplicateProcess> duplicates() {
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
     * @param offline see {@link NodeReport#offline}
     */
    NodeReport update(Hello own, Set<Integer> offline, List<ReplicaProblem> corruption) {
        QuorumTracker.Members running = membersWith(ownProcess(own, NodeReport.NONE));
        boolean hasQuorum = quorums.hasAnyQuorum(running::isRunning);
        boolean canCommit =
                quorums.hasAnyQuorum(it -> running.isRunning(it) && running.takesPart(it.node()));
        setFence(rules.of(ownProcess(own, reportWith(hasQuorum, offline, corruption)), canCommit));
        NodeReport report = reportWith(hasQuorum, offline, corruption);
        members = membersWith(ownProcess(own, report));
        // The logs of a fenced node may be outdated, so it judges no other process or partition.
        boolean isMember = fence == null && membership.identity().clusterId() != null;
        List<DuplicateProcess> found = isMember ? processes.duplicates() : List.of();
        found.stream().filter(it -> !duplicates.contains(it)).forEach(it -> LOG.warn(it.advice()));
        duplicates = found;
        return !isMember
                ? report
                : new NodeReport(
                        "",
                        hasQuorum,
                        offline,
                        quorums.withoutQuorum(members),
                        processes.claims(),
                        corruption);
    }

    private NodeReport reportWith(
            boolean hasQuorum, Set<Integer> offline, List<ReplicaProblem> corruption) {
        return new NodeReport(
                fence == null ? "" : fence.reason(),
                hasQuorum,
                offline,
                Map.of(),
                List.of(),
                corruption);
    }

    private PeerProcess ownProcess(Hello own, NodeReport report) {
        return new PeerProcess(membership.identity().nodeIndex(), 0, new byte[0], own, report, 0);
    }

    private QuorumTracker.Members membersWith(PeerProcess own) {
        return quorums.members(
                Stream.concat(Stream.of(own), processes.members()).toList(), membership.cluster());
    }

    private void setFence(@Nullable Fence next) {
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
