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
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ReadAhead;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;

/**
 * {@code EPSCAN <partition_id|partition_key> <start|-> <end|+> [COUNT <n>]}, or backwards as {@link
 * ScanCommand}.
 */
public final class PartitionScanCommand implements ServerCommand {
    @Override
    public Request parse(Words words, Client client) {
        PartitionSelector partition = words.takePartition();
        ScanArguments scan = new ScanArguments(words, "sequence", /* ofStream= */ false);
        return new ScanPartition(partition, scan.scan());
    }

    record ScanPartition(PartitionSelector partition, ScanRequest scan) implements Read {
        @Override
        public int partitionIn(Node node) {
            return partition.idIn(node.partitioning());
        }

        @Override
        public void announce(int partitionId, ReadAhead ahead) {
            ahead.scanPartition(partitionId, scan.start());
        }

        @Override
        public void answer(ReadContext context, RespWriter out) throws IOException {
            boolean hasPrefixes = !scan.prefixes().isEmpty();
            scan.answer(
                    context,
                    EventView::partitionSequence,
                    out,
                    page ->
                            context.reader()
                                    .scanPartition(
                                            context.partitionId(),
                                            scan.range(),
                                            hasPrefixes ? ScanRange.MAX_LOOKED_AT : scan.count(),
                                            context.watermark(),
                                            hasPrefixes
                                                    ? new PrefixScan(
                                                            scan.prefixes(), scan.count(), page)
                                                    : page));
        }
    }
}
