package io.sierra.server.testing;

import io.sierra.cluster.ClusterStatus;
import io.sierra.cluster.ClusterStatus.Conflict;
import io.sierra.cluster.ClusterStatus.Member;
import io.sierra.cluster.ClusterStatus.Partition;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/** Status of a cluster as one of its three nodes tells it; each leads two of six partitions. */
public final class SomeCluster {
    /** 2026-01-02T03:04:05.678Z, when all nodes started. */
    public static final long START_MILLIS = 1_767_323_045_678L;

    private static final int NODES = 3;
    private static final int PARTITIONS = 6;

    /** Index of the asked node. */
    public int nodeIndex;

    /** Nodes that are not up. Their partitions have not noticed it yet. */
    public Set<Integer> down = Set.of();

    /** Nodes that were never seen. */
    public List<Integer> waitsFor = List.of();

    /** Addresses for clients, by node. */
    public List<String> clientAddresses = List.of("", "", "");

    /** Addresses for clients by TLS, by node. */
    public List<String> tlsAddresses = List.of("", "", "");

    /** Last entry in the log of each partition of the node that is asked. */
    public long lastIndex = 100;

    /** Nodes that vote in each partition. */
    public List<Integer> voters = List.of(0, 1, 2);

    /** Nodes that are to have each partition. */
    public List<Integer> wanted = List.of(0, 1, 2);

    /** Nodes that lead the partitions in turn. */
    public List<Integer> leaders = List.of(0, 1, 2);

    /** Node count for the placement. */
    public int nodeCount = NODES;

    /** Intended number of nodes, as each of them knows it. */
    public List<Integer> wantedNodes = List.of(NODES, NODES, NODES);

    /** Protocol version by node. */
    public List<Integer> protocols = List.of(2, 2, 2);

    /** Lead of each node's clock over the asked node's, in milliseconds. */
    public List<Long> clocksAhead = List.of(0L, 2L, -1L);

    /** Lag of each node in confirmed entries. */
    public List<Long> lags = List.of(0L, 0L, 0L);

    /** Reason by node for not taking part. */
    public List<String> refusals = List.of("", "", "");

    /** Intended copies of each partition. */
    public int copies = NODES;

    /** Changes per partition. */
    public long leaderChanges = 1;

    /** Events that only the node that is asked has. */
    public List<Conflict> conflicts = List.of();

    /** The status that these values make. */
    public ClusterStatus status() {
        return new ClusterStatus(
                nodeIndex,
                nodeCount,
                copies,
                waitsFor,
                IntStream.range(0, NODES).mapToObj(this::node).toList(),
                IntStream.range(0, PARTITIONS).mapToObj(this::partition).toList(),
                conflicts);
    }

    private Member node(int index) {
        return waitsFor.contains(index)
                ? Member.unseen(index)
                : new Member(
                        index,
                        !down.contains(index),
                        START_MILLIS,
                        "127.0.0.1:1709" + index,
                        clientAddresses.get(index),
                        tlsAddresses.get(index),
                        "1.2.3",
                        120_500_000_000L,
                        500_000_000_000L,
                        wantedNodes.get(index),
                        NODES,
                        protocols.get(index),
                        clocksAhead.get(index),
                        refusals.get(index),
                        lags.get(index));
    }

    private Partition partition(int id) {
        int leader = leaders.get(id % leaders.size());
        return new Partition(
                id,
                waitsFor.isEmpty() ? leader : -1,
                7,
                lastIndex - 1,
                lastIndex,
                voters,
                wanted,
                leaderChanges);
    }
}
