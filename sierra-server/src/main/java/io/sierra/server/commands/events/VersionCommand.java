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
import io.sierra.storage.read.ReadAhead;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** {@code ESVER <stream_id> [PARTITION_KEY <uuid>]}: returns the last version of a stream. */
public final class VersionCommand implements ServerCommand {
    @Override
    public Request parse(Words words, Client client) {
        StreamId streamId = words.takeStreamId("stream id");
        PartitionKey explicitKey =
                words.takeKeyword("PARTITION_KEY") ? words.takePartitionKey() : null;
        PartitionKey key = words.keyOf(streamId, explicitKey);
        words.requireEnd();
        return new StreamVersion(streamId, key);
    }

    record StreamVersion(StreamId streamId, PartitionKey partitionKey) implements Read {
        @Override
        public int partitionIn(Node node) {
            return node.partitioning().partitionOf(partitionKey);
        }

        @Override
        public Read seenBy(User user, HiddenStreams hidden) {
            return new StreamVersion(hidden.seenBy(user, streamId), partitionKey);
        }

        @Override
        public boolean isAboutLatest() {
            return true;
        }

        @Override
        public boolean isPage() {
            return false;
        }

        @Override
        public boolean isCacheable() {
            return true;
        }

        @Override
        public @Nullable EventReader cachedIn(Node node, long watermark) {
            return node.reader().cached(streamId, partitionKey, watermark);
        }

        @Override
        public void announce(int partitionId, ReadAhead ahead) {
            ahead.streamVersion(streamId, partitionKey);
        }

        @Override
        public void answer(ReadContext context, RespWriter out) throws IOException {
            writeLast(
                    context.reader()
                            .streamVersion(
                                    streamId, partitionKey, context.watermark(), context.hint()),
                    out);
        }
    }

    /** Writes a version or sequence, or null if it is negative (absent). */
    static void writeLast(long last, RespWriter out) {
        if (last < 0) {
            out.nullValue();
        } else {
            out.integer(last);
        }
    }
}
