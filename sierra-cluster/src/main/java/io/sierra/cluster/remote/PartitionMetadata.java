package io.sierra.cluster.remote;

import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import java.util.List;

/**
 * The state of a partition that its leader sends to nodes that are not voters. While there is no
 * leader, each voter sends the state.
 *
 * @param leader node index of the sender
 * @param configurationIndex index of the committed CONFIG entry that lists the voters
 * @param confirmedIndex the commit index
 * @param end exclusive end of the committed sequences
 * @param voters node indexes of the voters, the preferred leader first
 */
record PartitionMetadata(
        int partitionId,
        int leader,
        long term,
        long configurationIndex,
        long confirmedIndex,
        long end,
        List<Integer> voters) {
    /**
     * Maps the partition id to a negative id, and back. A negative id marks a sender that hears no
     * leader.
     */
    PartitionMetadata withInvertedId() {
        return new PartitionMetadata(
                ~partitionId, leader, term, configurationIndex, confirmedIndex, end, voters);
    }

    PartitionMetadata withLeader(int node, long leaderTerm) {
        return new PartitionMetadata(
                partitionId, node, leaderTerm, configurationIndex, confirmedIndex, end, voters);
    }

    void write(MessageWriter out) {
        out.number(Integer.toUnsignedLong(partitionId))
                .number(leader)
                .number(term)
                .number(configurationIndex)
                .number(confirmedIndex)
                .number(end)
                .list(voters, voter -> out.number(voter));
    }

    static PartitionMetadata read(MessageReader in) {
        return new PartitionMetadata(
                in.smallNumber(),
                in.smallNumber(),
                in.number(),
                in.number(),
                in.number(),
                in.number(),
                List.copyOf(in.list(in::smallNumber)));
    }
}
