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
import io.sierra.storage.Features;
import io.sierra.storage.internal.TrimTombstoneMetadata;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * {@code ESLIFE <stream_id> [PARTITION_KEY <uuid>] [WITH TRIMMED]}: returns the version at which
 * the current stream generation starts, and the range of versions that have not expired.
 */
public final class LifeCommand implements ServerCommand {
    @Override
    public Request parse(Words words, Client client) {
        StreamId streamId = words.takeStreamId("stream id");
        PartitionKey explicitKey =
                words.takeKeyword("PARTITION_KEY") ? words.takePartitionKey() : null;
        PartitionKey key = words.keyOf(streamId, explicitKey);
        boolean withTrimmed = words.takeKeyword("WITH");
        if (withTrimmed && !words.takeKeyword("TRIMMED")) {
            throw words.unexpected("TRIMMED");
        }
        words.requireEnd();
        return new GenerationRead(streamId, key, withTrimmed);
    }

    private record GenerationRead(StreamId streamId, PartitionKey key, boolean withTrimmed)
            implements Read {
        @Override
        public int partitionIn(Node node) {
            return node.partitioning().partitionOf(key);
        }

        @Override
        public Read seenBy(User user, HiddenStreams hidden) {
            return new GenerationRead(hidden.seenBy(user, streamId), key, withTrimmed);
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
            return node.reader().cached(streamId, key, watermark);
        }

        @Override
        public void answer(ReadContext context, RespWriter out) throws IOException {
            EventReader reader = context.reader();
            StreamVersions versions =
                    StreamVersions.read(context, streamId, key, /* hasSeenVersionZero= */ false);
            long trimmedMillis =
                    withTrimmed && versions.hasExpiredEvents()
                            ? reader.trimHistory(streamId, key, context.watermark()).latestMillis()
                            : TrimTombstoneMetadata.UNKNOWN;
            out.mapHeader(withTrimmed ? 5 : 4);
            out.bulk("begins");
            out.integer(versions.generationStart());
            out.bulk("first_version");
            VersionCommand.writeLast(versions.first(), out);
            out.bulk("last_version");
            VersionCommand.writeLast(versions.last(), out);
            out.bulk("can_expire");
            out.bool(context.node().features().contains(Features.EXPIRED));
            if (withTrimmed) {
                out.bulk("latest_trimmed_time");
                VersionCommand.writeLast(trimmedMillis, out);
            }
        }
    }
}
