package io.sierra.server.testing;

import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ClusterStatus.Conflict;
import io.sierra.cluster.status.ClusterStatus.Member;
import io.sierra.cluster.status.ClusterStatus.Partition;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/** Builds the cluster status that one of three nodes reports. Each leads two of six partitions. */
public final class ClusterStatusFixture {
    /** 2026-01-02T03:04:05.678Z, when all nodes started. */
    public static final long START_MILLIS = 1_767_323_045_678L;

    private static final int NODES = 3;
    private static final int PARTITIONS = 6;

    /** Index of the reporting node. */
    public int nodeIndex;

    /** Nodes that are down, although the partitions do not reflect it yet. */
    public Set<Integer> down = Set.of();

    /** Nodes that have never been seen. */
    public List<Integer> waitsFor = List.of();

    public List<String> clientAddresses = List.of("", "", "");

    public List<String> tlsAddresses = List.of("", "", "");

    /** Last log index of each partition on the reporting node. */
    public long lastIndex = 100;

    /** Committed entries of each partition that the reporting node has yet to copy. */
    public long entriesToCopy;

    public List<Integer> voters = List.of(0, 1, 2);

    /** Nodes that should hold a replica of each partition. */
    public List<Integer> wanted = List.of(0, 1, 2);

    /** Leaders, assigned to the partitions round-robin. */
    public List<Integer> leaders = List.of(0, 1, 2);

    /** Number of nodes that the current placement is based on. */
    public int nodeCount = NODES;

    /** Target cluster size, as known by each node. */
    public List<Integer> wantedNodes = List.of(NODES, NODES, NODES);

    public List<Integer> protocols = List.of(13, 13, 13);

    /** Offset of each node's clock from the reporting node's clock, in milliseconds. */
    public List<Long> clocksAhead = List.of(0L, 2L, -1L);

    /** Replication lag of each node, in committed entries. */
    public List<Long> lags = List.of(0L, 0L, 0L);

    /** Reason why each node is excluded from the cluster, or an empty string. */
    public List<String> rejections = List.of("", "", "");

    /** Replication factor. */
    public int copies = NODES;

    public long leaderChanges = 1;

    public final long[] startMillis = {START_MILLIS, START_MILLIS, START_MILLIS};

    /** Divergent events that only the reporting node has. */
    public List<Conflict> conflicts = List.of();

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
                ? Member.placeholder(index)
                : new Member(
                        index,
                        !down.contains(index),
                        startMillis[index],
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
                        rejections.get(index),
                        lags.get(index));
    }

    private Partition partition(int id) {
        int leader = leaders.get(id % leaders.size());
        return new Partition(
                id,
                waitsFor.isEmpty() ? leader : -1,
                7,
                entriesToCopy > 0 ? lastIndex + entriesToCopy : lastIndex - 1,
                lastIndex,
                voters,
                wanted,
                leaderChanges);
    }
}
