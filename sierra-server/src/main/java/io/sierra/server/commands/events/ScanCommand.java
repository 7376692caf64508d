package io.sierra.server.commands.events;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.connection.ClientReadRequest;
import io.sierra.server.connection.ReadConsistency;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.BatchReadPrefetcher;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ReadCache;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads one page of a stream's events: {@code ESCAN <stream_id> <start|-> <end|+> [PARTITION_KEY
 * <uuid>] [COUNT <n>]}, or backwards {@code ESCAN <stream_id> <start|+> <end|-> [REV] …}. {@link
 * ScanArguments} parses the other options.
 */
final class ScanCommand implements ServerCommand {
    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        StreamId streamId = words.takeStreamId("stream id");
        ScanArguments scan = new ScanArguments(words, "version", /* ofStream= */ true);
        return new ScanStream(
                streamId,
                words.resolvePartitionKey(streamId, scan.partitionKey()),
                scan.scan(),
                scan.isConsistent());
    }

    record ScanStream(
            StreamId streamId, PartitionKey partitionKey, ScanRequest scan, boolean isConsistent)
            implements ClientReadRequest {
        @Override
        public int partitionId(Node node) {
            return node.partitioning().partitionOf(partitionKey);
        }

        @Override
        public List<StreamId> streams() {
            return List.of(streamId);
        }

        @Override
        public ReadConsistency consistency() {
            return isConsistent ? ReadConsistency.CURRENT : ReadConsistency.OF_CONNECTION;
        }

        @Override
        public boolean isCacheable() {
            return ReadCache.isCacheable(scan.range());
        }

        @Override
        public @Nullable EventReader cacheReader(Node node, long watermark) {
            return node.reader().cachedReader(streamId, partitionKey, watermark);
        }

        @Override
        public void registerPrefetch(int partitionId, BatchReadPrefetcher ahead) {
            ahead.addStreamScan(streamId, partitionKey, scan.start());
        }

        @Override
        public void writeReply(ReadContext context, RespWriter out) throws IOException {
            ScanRequest.PageReader pageReader =
                    isConsistent
                            ? new ConsistentPageReader(this, context)
                            : page -> visit(context, page);
            scan.answer(context, EventView::streamVersion, out, pageReader);
        }

        private long visit(ReadContext context, EventVisitor visitor) throws IOException {
            return context.reader()
                    .scanStream(
                            streamId,
                            partitionKey,
                            scan.range(),
                            scan.count(),
                            context.watermark(),
                            visitor);
        }
    }

    /** Reads a page, and then the stream's versions at the same watermark. */
    private static final class ConsistentPageReader implements ScanRequest.PageReader {
        private final ScanStream request;
        private final ReadContext context;
        private boolean hasSeenVersionZero;

        ConsistentPageReader(ScanStream request, ReadContext context) {
            this.request = request;
            this.context = context;
        }

        @Override
        public long read(ReplyPageWriter page) throws IOException {
            return request.visit(
                    context,
                    event -> {
                        hasSeenVersionZero |= event.streamVersion() == 0;
                        return page.onEvent(event);
                    });
        }

        @Override
        public ScanReplyTrailer trailer() throws IOException {
            PartitionKey key = request.partitionKey();
            return new ScanReplyTrailer(
                    StreamVersionBounds.read(context, request.streamId(), key, hasSeenVersionZero),
                    key);
        }
    }
}
