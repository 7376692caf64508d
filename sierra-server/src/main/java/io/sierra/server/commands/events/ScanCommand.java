package io.sierra.server.commands.events;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.access.HiddenStreams;
import io.sierra.server.access.User;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.Read;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ReadAhead;
import io.sierra.storage.read.internal.ReadCache;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * {@code ESCAN <stream_id> <start|-> <end|+> [PARTITION_KEY <uuid>] [COUNT <n>]}, or backwards
 * {@code ESCAN <stream_id> <start|+> <end|-> [REV] …}. {@link ScanArguments} parses the other
 * options.
 */
public final class ScanCommand implements ServerCommand {
    @Override
    public Request parse(Words words, Client client) {
        StreamId streamId = words.takeStreamId("stream id");
        ScanArguments scan = new ScanArguments(words, "version", /* ofStream= */ true);
        return new ScanStream(
                streamId,
                words.keyOf(streamId, scan.partitionKey()),
                scan.scan(),
                scan.isConsistent());
    }

    record ScanStream(
            StreamId streamId, PartitionKey partitionKey, ScanRequest scan, boolean isConsistent)
            implements Read {
        @Override
        public int partitionIn(Node node) {
            return node.partitioning().partitionOf(partitionKey);
        }

        @Override
        public Read seenBy(User user, HiddenStreams hidden) {
            return new ScanStream(hidden.seenBy(user, streamId), partitionKey, scan, isConsistent);
        }

        @Override
        public boolean isAboutLatest() {
            return isConsistent;
        }

        @Override
        public boolean isCacheable() {
            return ReadCache.isCacheable(scan.range());
        }

        @Override
        public @Nullable EventReader cachedIn(Node node, long watermark) {
            return node.reader().cached(streamId, partitionKey, watermark);
        }

        @Override
        public void announce(int partitionId, ReadAhead ahead) {
            ahead.scanStream(streamId, partitionKey, scan.start());
        }

        @Override
        public void answer(ReadContext context, RespWriter out) throws IOException {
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
        public long read(PageWriter page) throws IOException {
            return request.visit(
                    context,
                    event -> {
                        hasSeenVersionZero |= event.streamVersion() == 0;
                        return page.onEvent(event);
                    });
        }

        @Override
        public ScanTrailer trailer() throws IOException {
            PartitionKey key = request.partitionKey();
            return new ScanTrailer(
                    StreamVersions.read(context, request.streamId(), key, hasSeenVersionZero), key);
        }
    }
}
