package io.sierra.tools.cluster;

import io.sierra.client.resp.RespValue;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ClusterStatus.Member;
import io.sierra.cluster.status.ReplicaLogGapReport;
import io.sierra.server.info.ClusterInfoSection;
import io.sierra.server.info.NodeContactAddress;
import io.sierra.server.info.QuorumReport;
import io.sierra.server.info.ReplicaCopyStatus;
import io.sierra.server.info.ReplicaInventoryFields;
import io.sierra.server.info.ReplicaProblems;
import io.sierra.server.info.RestartReadiness;
import io.sierra.server.info.RestoreStatus;
import io.sierra.tools.remote.RemoteServer;
import io.sierra.tools.remote.RespClient;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Queries the nodes of a cluster for their status, starting from one seed node. */
final class ClusterStatusClient {
    /** Exceeds the default time for which a node waits for the user accounts. */
    private static final Duration SEED_TIMEOUT = Duration.ofSeconds(15);

    /**
     * Timeout for nodes other than the seed, which only contribute their lag and may be unreachable
     * from this machine. The first TLS login can take over a second on a busy node.
     */
    private static final Duration PEER_TIMEOUT = Duration.ofSeconds(3);

    private static final Pattern CLOCK_JUMP =
            Pattern.compile("^retention_clock_jump_ms:(-?[1-9]\\d{0,17})$", Pattern.MULTILINE);

    private static final Pattern WARNING =
            Pattern.compile("^cluster_warning:(.+)$", Pattern.MULTILINE);

    private final RemoteServer seed;
    private PeerAccess peers;
    private final Map<Integer, ZoneReport> zones = new TreeMap<>();
    private final Map<Integer, CellReport> cells = new TreeMap<>();
    private final Map<Integer, String> warnings = new TreeMap<>();
    private final Map<Integer, QuorumReport> quorums = new TreeMap<>();
    private final Map<Integer, ReplicaProblems> problems = new TreeMap<>();
    private final Map<Integer, ReplicaLogGapReport> inventories = new TreeMap<>();

    /** Nodes that have reported a second process with the index of a node. */
    private final Set<Integer> seeDuplicates = new HashSet<>();

    private final Set<Integer> unwritable = new HashSet<>();
    private final Map<Integer, ColdStorageUsage> archives = new TreeMap<>();
    private final Map<Integer, ReplicaCopyStatus> copies = new TreeMap<>();
    private final Map<Integer, Long> clockJumps = new TreeMap<>();

    private final Map<Integer, List<RestoreStatus>> restoreStates = new HashMap<>();
    private final Map<Integer, String> rejections = new TreeMap<>();

    /** Nodes that require a login, but got no credentials because they could not be verified. */
    private final Set<Integer> unverified = new TreeSet<>();

    /** Nodes that responded to their last request, with a status or with an error. */
    private final Map<Integer, RemoteServer> responding = new TreeMap<>();

    ClusterStatusClient(RemoteServer seed) {
        this.seed = seed;
        this.peers = new PeerAccess(seed, /* clusterId= */ "");
    }

    /** Returns the seed's status, or empty if the seed is a standalone server. */
    Optional<ClusterStatus> query() throws IOException {
        return query(seed, SEED_TIMEOUT);
    }

    NodeContactAddress contactOf(Member member) {
        return peers.contactOf(member);
    }

    /** Returns the status from the first node that responds, since the seed may be restarting. */
    Optional<ClusterStatus> queryAnyNode(ClusterStatus last) {
        List<RemoteServer> servers = new ArrayList<>(List.of(seed));
        last.nodes().forEach(member -> peers.serverOf(member).ifPresent(servers::add));
        for (RemoteServer each : servers) {
            try {
                Optional<ClusterStatus> status = query(each, PEER_TIMEOUT);
                if (status.isPresent()) {
                    return status;
                }
            } catch (IOException _) {
                // Try the next node.
            }
        }
        return Optional.empty();
    }

    /** Returns {@code status} followed by the status of every other reachable node. */
    List<ClusterStatus> queryAllNodes(ClusterStatus status) {
        List<ClusterStatus> statuses = new ArrayList<>(List.of(status));
        rejections.clear();
        unverified.clear();
        problems.keySet().retainAll(Set.of(status.nodeIndex()));
        copies.keySet().retainAll(Set.of(status.nodeIndex()));
        responding.keySet().retainAll(Set.of(status.nodeIndex()));
        for (Member member : status.nodes()) {
            if (member.canParticipate() && member.index() != status.nodeIndex()) {
                peers.serverOf(member)
                        .flatMap(peer -> queryPeer(member, peer))
                        .ifPresent(statuses::add);
            }
        }
        return statuses;
    }

    private Optional<ClusterStatus> queryPeer(Member member, RemoteServer peer) {
        try {
            return query(peer, PEER_TIMEOUT);
        } catch (RespValue.RefusedException e) {
            if (peers.withholdsCredentials()) {
                unverified.add(member.index());
            } else {
                rejections.put(member.index(), String.valueOf(e.getMessage()));
            }
            responding.put(member.index(), peer);
        } catch (IOException _) {
            // The node's lag stays unknown, which the report shows.
        }
        return Optional.empty();
    }

    /** Checks the online replicas for a restart, from two successive rounds of queries. */
    RestartReadiness checkOnlineReplicas(List<ClusterStatus> before, List<ClusterStatus> now) {
        return RestartReadiness.of(
                        before,
                        now,
                        unwritable,
                        this::contactOf,
                        rejections,
                        unverified,
                        problems())
                .withQuorumAndDuplicateCheck(quorumsOf(now.getFirst()), hasDuplicates());
    }

    /** Returns the quorums as of the last response of the node that reported {@code status}. */
    QuorumReport quorumsOf(ClusterStatus status) {
        return Objects.requireNonNull(quorums.get(status.nodeIndex()));
    }

    ReplicaProblems problems() {
        return ReplicaProblems.merge(problems);
    }

    /** Returns which node has which events, given the last round of queries. */
    ClusterReplicaInventory replicasOf(List<ClusterStatus> statuses) {
        List<ClusterReplicaInventory.NodeReport> reports = new ArrayList<>();
        for (ClusterStatus status : statuses) {
            reports.add(
                    new ClusterReplicaInventory.NodeReport(
                            quorumsOf(status),
                            Objects.requireNonNull(inventories.get(status.nodeIndex()))));
        }
        return new ClusterReplicaInventory(reports, problems());
    }

    boolean hasDuplicates() {
        return !Collections.disjoint(seeDuplicates, responding.keySet());
    }

    /** Returns a warning if only some of the responding nodes require a password. */
    Optional<String> passwordWarning() {
        return PasswordMismatchCheck.warning(responding, PEER_TIMEOUT);
    }

    /** Returns a note if some nodes could not be queried without the credentials. */
    Optional<String> unverifiedNote() {
        if (unverified.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                "note: did not log in to node %s, because %s reports no cluster id with which to verify other nodes. To see a node's own report, pass its address to --address"
                        .formatted(StatusReport.indexes(unverified), seed));
    }

    /** Returns the zones as of the last response of the node that reported {@code status}. */
    ZoneReport zonesOf(ClusterStatus status) {
        return Objects.requireNonNull(zones.get(status.nodeIndex()));
    }

    /** Returns the cells as of the last response of the node that reported {@code status}. */
    CellReport cellsOf(ClusterStatus status) {
        return Objects.requireNonNull(cells.get(status.nodeIndex()));
    }

    /** Returns the cold storage usage by node, as of each node's last response. */
    Map<Integer, ColdStorageUsage> archives() {
        return archives;
    }

    /** Returns the progress of the responding nodes that are copying partitions. */
    Map<Integer, ReplicaCopyStatus> copies() {
        return copies;
    }

    /** Returns the warning that each node gave about itself in its last response. */
    Map<Integer, String> warnings() {
        return warnings;
    }

    /**
     * Returns the clock jump in milliseconds of each node that is waiting for {@code ERETAIN
     * CLOCK}, as of its last response. A standalone server counts as node 0.
     */
    Map<Integer, Long> clockJumps() {
        return clockJumps;
    }

    /** Returns the states that a node reported last; a single server counts as node 0. */
    List<RestoreStatus> restoreStatesOf(int node) {
        return restoreStates.getOrDefault(node, List.of());
    }

    private String infoOf(RemoteServer node, Duration timeout) throws IOException {
        try (RespClient client = new RespClient(node, timeout)) {
            if (node.equals(seed)) {
                peers = new PeerAccess(seed, client.clusterId());
            }
            return client.ask("INFO", "cluster", "persistence");
        }
    }

    private Optional<ClusterStatus> query(RemoteServer node, Duration timeout) throws IOException {
        String info = infoOf(node, timeout);
        try {
            Optional<ClusterStatus> status = ClusterInfoSection.parse(info);
            status.ifPresent(found -> recordReply(found, node, info));
            restoreStates.put(
                    status.map(ClusterStatus::nodeIndex).orElse(0), RestoreStatus.parse(info));
            Matcher jump = CLOCK_JUMP.matcher(info);
            clockJumps.compute(
                    status.map(ClusterStatus::nodeIndex).orElse(0),
                    (_, _) -> jump.find() ? Long.valueOf(jump.group(1)) : null);
            return status;
        } catch (IllegalArgumentException e) {
            throw new IOException("cannot parse the reply to INFO cluster: " + e.getMessage(), e);
        }
    }

    /** Replaces what is known about a node with the details of its reply to INFO. */
    private void recordReply(ClusterStatus status, RemoteServer server, String info) {
        int node = status.nodeIndex();
        responding.put(node, server);
        setMembership(unwritable, node, info.contains("aof_last_write_status:err"));
        archives.compute(node, (_, _) -> ColdStorageUsage.in(info).orElse(null));
        copies.compute(node, (_, _) -> ReplicaCopyStatus.parse(info).orElse(null));
        problems.put(node, ReplicaProblems.parse(info));
        inventories.put(node, ReplicaInventoryFields.parse(info));
        zones.put(node, ZoneReport.parse(info));
        cells.put(node, CellReport.parse(info));
        quorums.put(node, QuorumReport.parse(status, info));
        setMembership(seeDuplicates, node, info.contains("\ncluster_duplicate_nodes:"));
        Matcher warning = WARNING.matcher(info);
        warnings.compute(node, (_, _) -> warning.find() ? warning.group(1) : null);
    }

    private static void setMembership(Set<Integer> nodes, int node, boolean isMember) {
        if (isMember) {
            nodes.add(node);
        } else {
            nodes.remove(node);
        }
    }
}
