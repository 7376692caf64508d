package io.sierra.server.commands.events;

import io.sierra.cluster.Node;
import io.sierra.protocol.command.Command.PartitionSelector;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.connection.ClientReadRequest;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.BatchReadPrefetcher;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ReadCancellation;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.ScanSkipBudget;
import io.sierra.storage.read.ScanSkipPolicy;
import io.sierra.storage.read.WouldBlockException;
import io.sierra.storage.selection.IndexQuery;
import java.io.IOException;

/**
 * {@code EPSCAN <partition_id|partition_key> <start|-> <end|+> [COUNT <n>]}: reads one page of a
 * partition's events, forwards or, like {@link ScanCommand}, backwards.
 */
final class PartitionScanCommand implements ServerCommand {
    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        PartitionSelector partition = words.takePartition();
        ScanArguments scan = new ScanArguments(words, "sequence", /* ofStream= */ false);
        return new ScanPartition(partition, scan.scan());
    }

    record ScanPartition(PartitionSelector partition, ScanRequest scan)
            implements ClientReadRequest {
        @Override
        public int partitionId(Node node) {
            return partition.idIn(node.partitioning());
        }

        @Override
        public void registerPrefetch(int partitionId, BatchReadPrefetcher ahead) {
            ahead.addPartitionScan(partitionId, scan.start());
        }

        @Override
        public void writeReply(ReadContext context, RespWriter out) throws IOException {
            scan.answer(context, EventView::partitionSequence, out, page -> fill(page, context));
        }

        /** A reply without {@code next} needs an event, after which the client continues. */
        private long fill(ReplyPageWriter page, ReadContext context) throws IOException {
            long next = readSlice(scan.range(), page, context);
            while (next != ScanRange.NO_MORE
                    && page.eventCount() == 0
                    && scan.count() > 0
                    && !scan.includesNext()) {
                if (!ReadCancellation.isOnDedicatedThread()) {
                    throw new WouldBlockException();
                }
                ReadCancellation.yieldToOtherReads();
                next = readSlice(scan.range().from(next), page, context);
            }
            return next;
        }

        private long readSlice(ScanRange range, ReplyPageWriter page, ReadContext context)
                throws IOException {
            EventVisitor visitor = page;
            IndexQuery query = IndexQuery.ALL;
            long count = scan.count();
            if (!scan.prefixes().isEmpty()) {
                StreamPrefixScanFilter filter =
                        new StreamPrefixScanFilter(scan.prefixes(), count, page);
                visitor = filter;
                query = filter.query();
                count = ScanRange.MAX_LOOKED_AT;
            }
            ScanSkipPolicy skips = ScanSkipPolicy.of(query).withBudget(new ScanSkipBudget());
            return context.reader()
                    .scanPartition(
                            context.partitionId(),
                            range,
                            count,
                            context.watermark(),
                            skips,
                            visitor);
        }
    }
}
