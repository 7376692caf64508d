package io.sierra.server.commands.events;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.connection.ReadContext;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.erase.TrimTombstoneMetadata;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.read.EventReader;
import java.io.IOException;

/**
 * {@code ESLIFE <stream_id> [PARTITION_KEY <uuid>] [WITH TRIMMED]}: returns the first version that
 * a stream got since it was last deleted, and the range of versions that have not expired.
 */
final class StreamBoundsCommand implements ServerCommand {
    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        StreamId streamId = words.takeStreamId("stream id");
        PartitionKey key = words.takePartitionKeyOrDefault(streamId);
        boolean withTrimmed = words.takeKeyword("WITH");
        if (withTrimmed && !words.takeKeyword("TRIMMED")) {
            throw words.unexpectedArgumentError("TRIMMED");
        }
        words.requireEnd();
        return new GenerationRead(streamId, key, withTrimmed);
    }

    private record GenerationRead(StreamId streamId, PartitionKey partitionKey, boolean withTrimmed)
            implements StreamVersionRead {

        @Override
        public void writeReply(ReadContext context, RespWriter out) throws IOException {
            EventReader reader = context.reader();
            StreamVersionBounds versions =
                    StreamVersionBounds.read(
                            context, streamId, partitionKey, /* hasSeenVersionZero= */ false);
            long trimmedMillis =
                    withTrimmed && versions.hasExpiredEvents()
                            ? reader.latestTrimMetadata(streamId, partitionKey, context.watermark())
                                    .latestMillis()
                            : TrimTombstoneMetadata.UNKNOWN;
            out.writeMapHeader(withTrimmed ? 5 : 4);
            out.writeField("begins", versions.generationStart());
            out.writeFieldOrNull("first_version", versions.first());
            out.writeFieldOrNull("last_version", versions.last());
            out.writeField(
                    "can_expire", context.node().features().contains(FormatFeatures.EXPIRED));
            if (withTrimmed) {
                out.writeFieldOrNull("latest_trimmed_time", trimmedMillis);
            }
        }
    }
}
