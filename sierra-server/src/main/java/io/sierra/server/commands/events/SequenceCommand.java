package io.sierra.server.commands.events;

import io.sierra.cluster.Node;
import io.sierra.protocol.command.Command.PartitionSelector;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.connection.ClientReadRequest;
import io.sierra.server.connection.ReadConsistency;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.SequenceJumps;
import java.io.IOException;

/**
 * {@code EPSEQ <partition_id|partition_key>}: returns the last sequence of a partition that is not
 * in a jump.
 */
final class SequenceCommand implements ServerCommand {
    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        PartitionSelector partition = words.takePartition();
        words.requireEnd();
        return new PartitionSequence(partition);
    }

    record PartitionSequence(PartitionSelector partition) implements ClientReadRequest {
        @Override
        public int partitionId(Node node) {
            return partition.idIn(node.partitioning());
        }

        @Override
        public ReadConsistency consistency() {
            return ReadConsistency.CURRENT;
        }

        @Override
        public boolean needsOnlyWatermark(Node node) {
            return node.reader().cachedJumps(partitionId(node)) != null;
        }

        @Override
        public boolean mayHaveLargeReply() {
            return false;
        }

        @Override
        public void writeReply(ReadContext context, RespWriter out) throws IOException {
            SequenceJumps jumps = context.reader().sequenceJumps(context.partitionId());
            out.writeIntegerOrNull(jumps.skipBackward(context.watermark()) - 1);
        }
    }
}
