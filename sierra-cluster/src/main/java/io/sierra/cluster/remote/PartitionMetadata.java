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
 * @param committedIndex the commit index
 * @param end exclusive end of the committed sequences
 * @param voters node indexes of the voters, the preferred leader first
 */
record PartitionMetadata(
        int partitionId,
        int leader,
        long term,
        long configurationIndex,
        long committedIndex,
        long end,
        List<Integer> voters) {
    /**
     * Maps the partition id to a negative id, and back. A negative id marks a sender that hears no
     * leader.
     */
    PartitionMetadata withInvertedId() {
        return new PartitionMetadata(
                ~partitionId, leader, term, configurationIndex, committedIndex, end, voters);
    }

    PartitionMetadata withLeader(int node, long leaderTerm) {
        return new PartitionMetadata(
                partitionId, node, leaderTerm, configurationIndex, committedIndex, end, voters);
    }

    void write(MessageWriter out) {
        out.writeVarLong(Integer.toUnsignedLong(partitionId))
                .writeVarLong(leader)
                .writeVarLong(term)
                .writeVarLong(configurationIndex)
                .writeVarLong(committedIndex)
                .writeVarLong(end)
                .writeList(voters, voter -> out.writeVarLong(voter));
    }

    static PartitionMetadata read(MessageReader in) {
        return new PartitionMetadata(
                in.readVarInt(),
                in.readVarInt(),
                in.readVarLong(),
                in.readVarLong(),
                in.readVarLong(),
                in.readVarLong(),
                List.copyOf(in.readList(in::readVarInt)));
    }
}
