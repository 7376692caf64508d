package io.sierra.server.commands.events;

import io.sierra.cluster.Node;
import io.sierra.protocol.command.Command.PartitionSelector;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.Read;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.RespWriter;

/** {@code EPSEQ <partition_id|partition_key>}: returns the last sequence of a partition. */
public final class SequenceCommand implements ServerCommand {
    @Override
    public Request parse(Words words, Client client) {
        PartitionSelector partition = words.takePartition();
        words.requireEnd();
        return new PartitionSequence(partition);
    }

    record PartitionSequence(PartitionSelector partition) implements Read {
        @Override
        public int partitionIn(Node node) {
            return partition.idIn(node.partitioning());
        }

        @Override
        public boolean isAboutLatest() {
            return true;
        }

        @Override
        public boolean needsNoReader() {
            return true;
        }

        @Override
        public boolean isPage() {
            return false;
        }

        @Override
        public void answer(ReadContext context, RespWriter out) {
            VersionCommand.writeLast(context.watermark() - 1, out);
        }
    }
}
