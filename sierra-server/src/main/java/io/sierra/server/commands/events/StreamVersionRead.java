package io.sierra.server.commands.events;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.connection.ClientReadRequest;
import io.sierra.server.connection.ReadConsistency;
import io.sierra.storage.read.EventReader;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A read that reports the current versions of one stream. The read cache can answer it. */
interface StreamVersionRead extends ClientReadRequest {
    StreamId streamId();

    PartitionKey partitionKey();

    @Override
    default List<StreamId> streams() {
        return List.of(streamId());
    }

    @Override
    default int partitionId(Node node) {
        return node.partitioning().partitionOf(partitionKey());
    }

    @Override
    default ReadConsistency consistency() {
        return ReadConsistency.CURRENT;
    }

    @Override
    default boolean mayHaveLargeReply() {
        return false;
    }

    @Override
    default boolean isCacheable() {
        return true;
    }

    @Override
    default @Nullable EventReader cacheReader(Node node, long watermark) {
        return node.reader().cachedReader(streamId(), partitionKey(), watermark);
    }
}
