package io.sierra.server.commands.events;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.BatchReadPrefetcher;
import java.io.IOException;

/** {@code ESVER <stream_id> [PARTITION_KEY <uuid>]}: returns the last version of a stream. */
final class VersionCommand implements ServerCommand {
    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        StreamId streamId = words.takeStreamId("stream id");
        PartitionKey key = words.takePartitionKeyOrDefault(streamId);
        words.requireEnd();
        return new StreamVersion(streamId, key);
    }

    record StreamVersion(StreamId streamId, PartitionKey partitionKey)
            implements StreamVersionRead {

        @Override
        public void registerPrefetch(int partitionId, BatchReadPrefetcher ahead) {
            ahead.addVersionLookup(streamId, partitionKey);
        }

        @Override
        public void writeReply(ReadContext context, RespWriter out) throws IOException {
            out.writeIntegerOrNull(
                    context.reader()
                            .streamVersion(
                                    streamId, partitionKey, context.watermark(), context.hint()));
        }
    }
}
