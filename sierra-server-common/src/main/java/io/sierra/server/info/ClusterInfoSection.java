package io.sierra.server.info;

import io.sierra.cluster.Node;
import io.sierra.cluster.membership.CellLayout;
import io.sierra.cluster.node.Cluster;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ClusterStatus.Conflict;
import io.sierra.cluster.status.ClusterStatus.Member;
import io.sierra.cluster.status.ClusterStatus.Partition;
import io.sierra.cluster.status.DuplicateNodeProcess;
import io.sierra.cluster.status.NodeAvailability;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Writes and parses the {@code Cluster} section of {@code INFO}. */
public final class ClusterInfoSection {
    private static final String ENABLED = "cluster_enabled";
    private static final String THIS_NODE = "cluster_this_node";
    private static final String REPLICATION_FACTOR = "cluster_replication_factor";
    private static final String SIZE = "cluster_size";
    private static final String WAITS_FOR = "cluster_waits_for";
    private static final String NODE = "cluster_node_";

    /** Prefix of the INFO field that says why a node was rejected from the cluster. */
    private static final String REJECTION = "cluster_refusal_";

    /** Prefix of the INFO field that says how many milliseconds a node's clock is ahead. */
    private static final String WRONG_CLOCK = "cluster_wrong_clock_";

    private static final String PARTITION = "cluster_partition_";
    private static final String CONFLICT = "cluster_conflict_";

    /** The INFO field with the nodes of each cell, such as {@code 0+1+2,3+4+5}. */
    public static final String CELLS = "cluster_cells";

    /** The INFO field that says why a cluster has no cells. */
    public static final String SCATTERED_REASON = "cluster_scattered_reason";

    /** Separates node indexes, because a comma already separates fields. */
    private static final String INDEX_SEPARATOR = "+";

    /** The number of recent leader changes below which a leader counts as settled. */
    private static final int MIN_RECENT_CHANGES = 10;

    private final Node node;
    private final LeaderChangeTracker leaderChanges = new LeaderChangeTracker();

    ClusterInfoSection(Node node) {
        this.node = node;
    }

    void onTick(long nowNanos) {
        Cluster cluster = node.cluster();
        if (cluster != null) {
            leaderChanges.sample(cluster.status(), nowNanos);
        }
    }

    private QuorumReport quorumsOf(ClusterStatus status) {
        List<Partition> restless =
                new ClusterHealth(status).partitionsWithLeaderChurn(System.currentTimeMillis());
        Set<Integer> settled =
                restless.stream()
                        .filter(it -> leaderChanges.recentChanges(it) < MIN_RECENT_CHANGES)
                        .map(Partition::id)
                        .collect(Collectors.toSet());
        return new QuorumReport(status, node.availability().quorumStates(), settled);
    }

    /**
     * Writes everything except the partitions. Like {@code redis_mode} and {@code HELLO}, it
     * reports that this is not a Redis Cluster, because every node accepts every command.
     */
    void summary(InfoWriter out) {
        out.field(ENABLED, 0); // with 1, clients would request Redis Cluster slots
        Cluster cluster = node.cluster();
        if (cluster == null) {
            return;
        }
        ClusterStatus status = cluster.status();
        ClusterHealth health = new ClusterHealth(status);
        QuorumReport quorums = quorumsOf(status);
        List<DuplicateNodeProcess> duplicates = node.availability().duplicateProcesses();
        ReplicaProblems problems = new ReplicaProblems(node.availability().replicaProblems());
        out.field(THIS_NODE, status.nodeIndex());
        out.field("cluster_nodes", status.nodes().size());
        out.field(SIZE, status.nodeCount());
        out.field(REPLICATION_FACTOR, status.replicationFactor());
        out.field("cluster_state", health.state(quorums, problems));
        out.field(WAITS_FOR, indexes(status.waitsFor()));
        out.field("cluster_leaders_here", health.partitionsLedBy(status.nodeIndex()).size());
        out.field("cluster_partitions_without_leader", health.leaderlessPartitions().size());
        out.field("cluster_partitions_without_majority", quorums.partitionsWithoutQuorum().size());
        out.field("cluster_partitions_to_move", health.partitionsToReassign().size());
        out.field("cluster_partitions_with_few_copies", health.underReplicatedPartitions().size());
        out.field(
                "cluster_partitions_restless",
                quorums.partitionsWithoutStableLeader(
                                health.partitionsWithLeaderChurn(System.currentTimeMillis()))
                        .size());
        out.field(
                "cluster_restart",
                RestartReadiness.seenBy(status, problems)
                        .withQuorumAndDuplicateCheck(quorums, !duplicates.isEmpty())
                        .withOfflineReplicaCheck(status, problems)
                        .inWords());
        if (!duplicates.isEmpty()) {
            out.field(
                    "cluster_duplicate_nodes",
                    indexes(
                            duplicates.stream()
                                    .map(DuplicateNodeProcess::node)
                                    .distinct()
                                    .toList()));
        }
        Map<Integer, String> zones = cluster.topology().zones();
        out.field(
                ZoneFailureTolerance.FIELD,
                ZoneFailureTolerance.describe(status, zones, health.liveNodes()));
        cells(out, cluster.topology().cells());
        warnings(out, duplicates);
        problems.writeFields(out::field);
        ReplicaCopyStatus.of(node, status).ifPresent(copy -> copy.writeFields(out::field));
        health.clockSkewMillisByNode()
                .forEach((node, millis) -> out.field(WRONG_CLOCK + node, millis));
        status.conflicts()
                .forEach(
                        conflict -> out.field(CONFLICT + conflict.partition(), describe(conflict)));
        for (Member member : status.nodes()) {
            String zone = zones.getOrDefault(member.index(), "");
            out.field(
                    NODE + member.index(),
                    describe(member) + (zone.isEmpty() ? "" : ",zone=" + zone));
        }
        status.nodes().stream()
                .filter(member -> !member.rejection().isEmpty())
                .forEach(member -> out.field(REJECTION + member.index(), member.rejection()));
        ReplicaInventoryFields.write(node.availability().logGapReport(), out::field);
    }

    private static void cells(InfoWriter out, CellLayout layout) {
        out.field(CELLS, formatCells(layout.cells()));
        if (!layout.whyScattered().isEmpty()) {
            out.field(SCATTERED_REASON, layout.whyScattered());
        }
    }

    /** Returns cells in the format of the field {@value #CELLS}. */
    public static String formatCells(List<List<Integer>> cells) {
        return cells.stream().map(ClusterInfoSection::indexes).collect(Collectors.joining(","));
    }

    /** Parses the output of {@link #formatCells}. */
    public static List<List<Integer>> parseCells(String text) {
        return text.isEmpty()
                ? List.of()
                : Stream.of(text.split(",", -1)).map(ClusterInfoSection::parseIndexes).toList();
    }

    private static List<Integer> parseIndexes(String text) {
        return text.isEmpty()
                ? List.of()
                : Stream.of(text.split("\\+", -1)).map(Integer::valueOf).toList();
    }

    private void warnings(InfoWriter out, List<DuplicateNodeProcess> duplicates) {
        NodeAvailability availability = node.availability();
        List<String> warnings = new ArrayList<>(List.of(availability.describeBrokenLink()));
        List<Integer> unconfirmed = availability.possiblyStaleReplicas();
        if (!unconfirmed.isEmpty()) {
            out.field("cluster_unconfirmed_replicas", indexes(unconfirmed));
            warnings.add(
                    "the replicas of partitions "
                            + unconfirmed
                            + " are unconfirmed: they may have moved to other nodes, so this node"
                            + " does not serve them until it hears from a current replica");
        }
        duplicates.forEach(duplicate -> warnings.add(duplicate.advice()));
        warnings.removeIf(String::isEmpty);
        if (!warnings.isEmpty()) {
            out.field("cluster_warning", String.join("; ", warnings));
        }
    }

    /** Writes one line per partition, of which there may be thousands. */
    void partitions(InfoWriter out) {
        Cluster cluster = node.cluster();
        if (cluster != null) {
            ClusterStatus status = cluster.status();
            QuorumReport quorums = quorumsOf(status);
            Map<Integer, String> problems =
                    new ClusterHealth(status).problems(quorums, System.currentTimeMillis());
            for (Partition partition : status.partitions()) {
                String problem = problems.get(partition.id());
                out.field(
                        PARTITION + partition.id(),
                        describe(partition)
                                + quorums.infoSuffixOf(partition)
                                + (problem == null ? "" : ",problem=" + problem));
            }
        }
    }

    private static String describe(Member member) {
        return "state="
                + (member.isUp() ? "up" : "down")
                + ",up_since_millis="
                + member.upSinceMillis()
                + ",address="
                + member.address()
                + ",client_address="
                + member.clientAddress()
                + ",version="
                + member.version()
                + ",usable_bytes="
                + member.usableBytes()
                + ",total_bytes="
                + member.totalBytes()
                + ",node_count="
                + member.wantedNodes()
                + ",replication_factor="
                + member.wantedCopies()
                + ",protocol="
                + member.protocol()
                + ",clock_ahead_ms="
                + (member.clockAheadMillis() == null ? "" : member.clockAheadMillis())
                + ",lag="
                + (member.lag() == null ? "" : member.lag())
                + ",tls_address="
                + member.tlsAddress();
    }

    private static String describe(Conflict conflict) {
        return "first_sequence="
                + conflict.firstSequence()
                + ",end_sequence="
                + conflict.endSequence();
    }

    private static String describe(Partition partition) {
        return "leader="
                + partition.leader()
                + ",term="
                + partition.term()
                + ",confirmed_index="
                + partition.committedIndex()
                + ",last_index="
                + partition.lastIndex()
                + ",voters="
                + indexes(partition.voters())
                + ",wanted="
                + indexes(partition.wanted())
                + ",leader_changes="
                + partition.leaderChanges();
    }

    static String indexes(Collection<Integer> nodes) {
        return nodes.stream().map(String::valueOf).collect(Collectors.joining(INDEX_SEPARATOR));
    }

    /**
     * Parses the cluster status that a node reported.
     *
     * @param text the {@code Cluster} section, including the partitions
     * @return the status, or empty for a standalone node
     * @throws IllegalArgumentException if the text is not a valid section
     */
    public static Optional<ClusterStatus> parse(String text) {
        Fields section = Fields.of(text.lines(), ':');
        if (section.number(ENABLED) == 0 && !section.values.containsKey(THIS_NODE)) {
            return Optional.empty();
        }
        List<Member> nodes = new ArrayList<>();
        List<Partition> partitions = new ArrayList<>();
        List<Conflict> conflicts = new ArrayList<>();
        section.values.forEach((name, value) -> {
            Fields fields = Fields.of(Stream.of(value.split(",", -1)), '=');
            if (name.startsWith(NODE)) {
                String index = name.substring(NODE.length());
                nodes.add(
                        memberOf(
                                Integer.parseInt(index),
                                fields,
                                section.values.getOrDefault(REJECTION + index, "")));
            } else if (name.startsWith(PARTITION)) {
                partitions.add(
                        partitionOf(Integer.parseInt(name.substring(PARTITION.length())), fields));
            } else if (name.startsWith(CONFLICT)) {
                conflicts.add(
                        new Conflict(
                                Integer.parseInt(name.substring(CONFLICT.length())),
                                fields.number("first_sequence"),
                                fields.number("end_sequence")));
            }
        });
        return Optional.of(
                new ClusterStatus(
                        (int) section.number(THIS_NODE),
                        (int) section.number(SIZE),
                        (int) section.number(REPLICATION_FACTOR),
                        section.indexes(WAITS_FOR),
                        nodes,
                        partitions,
                        conflicts));
    }

    private static Member memberOf(int index, Fields fields, String rejection) {
        return new Member(
                index,
                fields.text("state").equals("up"),
                fields.number("up_since_millis"),
                fields.text("address"),
                fields.text("client_address"),
                fields.text("tls_address"),
                fields.text("version"),
                fields.number("usable_bytes"),
                fields.number("total_bytes"),
                (int) fields.number("node_count"),
                (int) fields.number("replication_factor"),
                (int) fields.number("protocol"),
                fields.numberOrNull("clock_ahead_ms"),
                rejection,
                fields.numberOrNull("lag"));
    }

    private static Partition partitionOf(int id, Fields fields) {
        return new Partition(
                id,
                (int) fields.number("leader"),
                fields.number("term"),
                fields.number("confirmed_index"),
                fields.number("last_index"),
                fields.indexes("voters"),
                fields.indexes("wanted"),
                fields.number("leader_changes"));
    }

    private record Fields(Map<String, String> values) {

        /** Parses pairs, skipping any text without the separator, such as headings. */
        static Fields of(Stream<String> texts, char separator) {
            Map<String, String> values = new LinkedHashMap<>();
            texts.forEach(text -> {
                int end = text.indexOf(separator);
                if (end >= 0) {
                    values.put(text.substring(0, end), text.substring(end + 1));
                }
            });
            return new Fields(values);
        }

        String text(String name) {
            String value = values.get(name);
            if (value == null) {
                throw new IllegalArgumentException("missing field " + name);
            }
            return value;
        }

        long number(String name) {
            return Long.parseLong(text(name));
        }

        /** Returns the number, or null if the field is empty. */
        @Nullable Long numberOrNull(String name) {
            return text(name).isEmpty() ? null : (Long) number(name);
        }

        List<Integer> indexes(String name) {
            return parseIndexes(text(name));
        }
    }
}
