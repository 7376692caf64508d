package io.sierra.tools.cluster;

import io.sierra.cluster.membership.QuorumState;
import io.sierra.cluster.membership.SoftwareRelease;
import io.sierra.cluster.partition.FencingReason;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ClusterStatus.Member;
import io.sierra.cluster.status.ClusterStatus.Partition;
import io.sierra.server.info.ClusterHealth;
import io.sierra.server.info.ClusterNodes;
import io.sierra.server.info.NodeContactAddress;
import io.sierra.server.info.QuorumReport;
import io.sierra.server.info.ReplicaCopyStatus;
import io.sierra.server.info.ReplicaProblems;
import io.sierra.server.info.ReplicationLag;
import io.sierra.server.info.RestoreStatus;
import java.io.PrintWriter;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The text output of {@code cluster status}, which fits one screen for any partition count. */
final class StatusReport {
    private static final int MAX_LISTED_PARTITIONS = 20;

    private static final String ROW = "%4s %-5s %-20s %-21s %-21s %-10s %9s %5s %9s%n";

    private final ClusterStatus status;
    private final QuorumReport quorums;
    private final ClusterHealth health;
    private final Map<Integer, Long> lag;
    private final PartitionMoveProgress moveProgress;
    private final Collection<ClusterStatus> statuses;
    private final UnusedNodeReport unusedNodes;
    private final ZoneReport zones;
    private final Function<Member, NodeContactAddress> contacts;
    private final long nowMillis;

    /** Creates a report of one node's view, with the lag from all {@code statuses}. */
    StatusReport(
            QuorumReport quorums,
            Collection<ClusterStatus> statuses,
            Map<Integer, ReplicaCopyStatus> copies,
            UnusedNodeReport unusedNodes,
            ZoneReport zones,
            Function<Member, NodeContactAddress> contacts,
            long nowMillis) {
        this.quorums = quorums;
        this.status = quorums.status();
        this.health = new ClusterHealth(status);
        this.lag = ReplicationLag.lagByNode(statuses);
        this.moveProgress =
                PartitionMoveProgress.of(health.partitionsToReassign(), statuses, copies);
        this.statuses = statuses;
        this.unusedNodes = unusedNodes;
        this.zones = zones;
        this.contacts = contacts;
        this.nowMillis = nowMillis;
    }

    /**
     * Prints the report.
     *
     * @param hasPlan true if a {@link NodeReplacementReport} gives all advice
     */
    void print(
            ReplicaProblems problems,
            boolean hasPlan,
            List<RestoreStatus> restore,
            PrintWriter out) {
        out.println(summary());
        printMoves(out);
        printVersions(out);
        out.println();
        out.printf(
                ROW, "node", "state", "since", "address", "clients", "version", "free GB", "leads",
                "lag");
        status.nodes().forEach(member -> print(member, out));
        if (!ClusterNodes.isFenced(status)) {
            printQuorums(
                    problems,
                    hasPlan,
                    restore.stream().anyMatch(RestoreStatus::isCopyingRestore),
                    out);
        }
        list(
                "fewer than %d replicas".formatted(status.replicationFactor()),
                health.underReplicatedPartitions(),
                StatusReport::idOf,
                out);
        long single =
                health.underReplicatedPartitions().stream()
                        .filter(it -> it.voters().size() == 1)
                        .count();
        if (single > 0) {
            out.printf(
                    "  %d of these %s until other nodes have caught up%n",
                    single,
                    restore.contains(RestoreStatus.AWAITS_REPLICAS)
                            ? "reject appends"
                            : "acknowledge appends with a single copy");
        }
        list(
                "leader keeps changing",
                quorums.partitionsWithoutStableLeader(health.partitionsWithLeaderChurn(nowMillis)),
                partition -> "%d (%d times)".formatted(partition.id(), partition.leaderChanges()),
                out);
        ConflictingEventPrinter.print(statuses, /* withAdvice= */ !hasPlan, out);
        status.nodes().stream()
                .filter(member -> !member.rejection().isEmpty())
                .forEach(member ->
                        out.printf("%nnode %d is %s%n", member.index(), rejectionReason(member)));
        health.clockSkewMillisByNode()
                .forEach((node, millis) ->
                        out.printf(
                                "%nthe clock of node %d is %.1f seconds %s the other nodes%n",
                                node, Math.abs(millis) / 1e3, millis > 0 ? "ahead of" : "behind"));
    }

    private String rejectionReason(Member member) {
        String rejection = member.rejection();
        if (rejection.startsWith(FencingReason.OF_OTHER_NODE)) {
            return "fenced: " + rejection.substring(FencingReason.OF_OTHER_NODE.length());
        }
        return member.index() == status.nodeIndex()
                ? "fenced: " + rejection
                : "incompatible with node %d: %s".formatted(status.nodeIndex(), rejection);
    }

    private String summary() {
        int partitions = status.partitions().size();
        if (ClusterNodes.isFenced(status)) {
            return "this node is fenced and serves no partitions: its view of the cluster may be"
                    + " outdated";
        }
        if (!status.waitsFor().isEmpty()) {
            return "the cluster has not formed yet: waiting for node "
                    + status.waitsFor().stream()
                            .map(String::valueOf)
                            .collect(Collectors.joining(" and node "));
        }
        Set<Partition> stalled = new HashSet<>(health.leaderlessPartitions());
        if (stalled.addAll(quorums.partitionsWithoutQuorum())
                && (quorums.hasReportedQuorums() || health.isServing())) {
            return "%d of %d partitions have %sno quorum and reject appends"
                    .formatted(
                            stalled.size(), partitions, health.isServing() ? "" : "no leader or ");
        }
        return health.isServing()
                ? "all %d partitions have a leader".formatted(partitions)
                : "%d of %d partitions have no leader and reject appends"
                        .formatted(health.leaderlessPartitions().size(), partitions);
    }

    /** Lists each partition that cannot commit once, under its cause. */
    private void printQuorums(
            ReplicaProblems problems, boolean hasPlan, boolean isCopyingRestore, PrintWriter out) {
        Set<Partition> leaderless = new HashSet<>(health.leaderlessPartitions());
        Map<QuorumState, List<Partition>> byCause = new EnumMap<>(QuorumState.class);
        for (Partition partition : status.partitions()) {
            if (leaderless.contains(partition)
                    || quorums.quorumStateOf(partition) != QuorumState.PRESENT) {
                byCause.computeIfAbsent(quorums.quorumStateOf(partition), _ -> new ArrayList<>())
                        .add(partition);
            }
        }
        byCause.forEach((quorum, partitions) -> {
            boolean hasQuorum = quorum == QuorumState.PRESENT;
            list(hasQuorum ? "no leader" : "no quorum", partitions, StatusReport::idOf, out);
            if (quorums.hasReportedQuorums()) {
                out.println("  " + adviceFor(quorum, problems, hasPlan, isCopyingRestore));
            }
        });
    }

    private static String adviceFor(
            QuorumState quorum,
            ReplicaProblems problems,
            boolean hasPlan,
            boolean isCopyingRestore) {
        if (quorum == QuorumState.PRESENT) {
            return "enough replicas are up, and are electing a leader";
        }
        if (hasPlan) {
            return "too many replicas are down, offline or replaced. Follow the steps below";
        }
        return quorum != QuorumState.LOST && problems.hasCorruptReplica()
                ? "too many replicas are down or offline. Start the nodes that are down, and follow"
                        + " the steps for corrupt data below"
                : quorum.advice(isCopyingRestore);
    }

    private void printMoves(PrintWriter out) {
        int moving = health.partitionsToReassign().size();
        if (moving > 0) {
            out.printf(
                    "%d partitions are moving to other nodes: %d of %d log entries copied%s%n",
                    moving,
                    moveProgress.copied(),
                    moveProgress.entries(),
                    moveProgress.unknown().isEmpty()
                            ? ""
                            : ", progress of node %s unknown"
                                    .formatted(indexes(moveProgress.unknown())));
        }
        health.targetNodesLowOnDiskSpace()
                .forEach(member ->
                        out.printf(
                                "the disk of node %d is nearly full: no more partitions are"
                                        + " assigned to this node%n",
                                member.index()));
        List<Integer> awaited = health.nodesAwaitedForResize();
        if (awaited.isEmpty()) {
            ResizeAdvice.obstacles(status, zones).forEach(out::println);
        } else {
            out.printf("partition moves are waiting for node %s to join%n", indexes(awaited));
            int target =
                    status.nodes().stream()
                            .filter(Member::canParticipate)
                            .mapToInt(Member::wantedNodes)
                            .max()
                            .orElseThrow();
            out.println("  " + ResizeAdvice.of(status, awaited, target));
        }
        unusedNodes.print(out);
    }

    private void printVersions(PrintWriter out) {
        Member newest =
                status.nodes().stream()
                        .filter(Member::isUp)
                        .max(Comparator.comparingInt(Member::protocol))
                        .orElse(null);
        if (newest == null) {
            return;
        }
        Map<SoftwareRelease, List<Integer>> outdated = new LinkedHashMap<>();
        health.nodesOnOlderProtocol()
                .forEach(member ->
                        outdated.computeIfAbsent(member.release(), _ -> new ArrayList<>())
                                .add(member.index()));
        outdated.forEach((release, nodes) ->
                out.printf(
                        "node %s has version %s and node %d has %s: %s%n",
                        indexes(nodes),
                        release,
                        newest.index(),
                        newest.release(),
                        release.describeMixedVersionLimits(newest.release())));
    }

    static String indexes(Collection<Integer> nodes) {
        return nodes.stream().map(String::valueOf).collect(Collectors.joining(", "));
    }

    private void print(Member member, PrintWriter out) {
        Instant since =
                Instant.ofEpochMilli(member.upSinceMillis()).truncatedTo(ChronoUnit.SECONDS);
        NodeContactAddress contact = contacts.apply(member);
        Long missing = lag.get(member.index());
        out.printf(
                ROW,
                member.index(),
                member.isUp() ? "up" : "down",
                member.isUp() ? since : "-",
                orDash(member.address()),
                orDash(
                        contact.address().isEmpty() && member.isUp()
                                ? contact.obstacle()
                                : contact.address()),
                orDash(member.version()),
                member.isUp() ? "%.1f".formatted(member.usableBytes() / 1e9) : "-",
                health.partitionsLedBy(member.index()).size(),
                missing == null ? "-" : missing);
    }

    private static String orDash(String text) {
        return text.isEmpty() ? "-" : text;
    }

    private static String idOf(Partition partition) {
        return Integer.toString(partition.id());
    }

    private static void list(
            String problem,
            List<Partition> partitions,
            Function<Partition, String> name,
            PrintWriter out) {
        if (!partitions.isEmpty()) {
            out.printf(
                    "%n%s: partition %s%n",
                    problem, abbreviate(partitions.stream().map(name).toList()));
        }
    }

    /** Lists the first partitions, and counts the rest. */
    static String abbreviate(List<?> partitions) {
        int more = partitions.size() - MAX_LISTED_PARTITIONS;
        return partitions.stream()
                        .limit(MAX_LISTED_PARTITIONS)
                        .map(String::valueOf)
                        .collect(Collectors.joining(", "))
                + (more > 0 ? " and " + more + " more" : "");
    }
}
