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
import io.sierra.storage.read.ElsewhereException;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.LongRead;
import io.sierra.storage.read.ReadAhead;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.internal.PausingVisitor;
import io.sierra.storage.read.internal.SkipBudget;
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
            scan.answer(context, EventView::partitionSequence, out, page -> fill(page, context));
        }

        /** A reply without {@code next} needs an event, after which the client continues. */
        private long fill(PageWriter page, ReadContext context) throws IOException {
            long next = readSlice(scan.range(), page, context);
            while (next != ScanRange.NO_MORE
                    && page.count() == 0
                    && scan.count() > 0
                    && !scan.includesNext()) {
                if (!LongRead.hasOwnThread()) {
                    throw new ElsewhereException();
                }
                LongRead.beginNextSlice();
                next = readSlice(scan.range().from(next), page, context);
            }
            return next;
        }

        private long readSlice(ScanRange range, PageWriter page, ReadContext context)
                throws IOException {
            boolean hasPrefixes = !scan.prefixes().isEmpty();
            EventVisitor visitor =
                    hasPrefixes ? new PrefixScan(scan.prefixes(), scan.count(), page) : page;
            return context.reader()
                    .scanPartition(
                            context.partitionId(),
                            range,
                            hasPrefixes ? ScanRange.MAX_LOOKED_AT : scan.count(),
                            context.watermark(),
                            new PausingVisitor(visitor, new SkipBudget()));
        }
    }
}
