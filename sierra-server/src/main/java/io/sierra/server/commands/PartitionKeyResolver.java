package io.sierra.server.commands;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import org.jspecify.annotations.Nullable;

/**
 * Determines the partition key of a stream in a request: validates the key that the client gave, or
 * derives the default key from the stream id.
 */
public final class PartitionKeyResolver {
    private PartitionKeyResolver() {}

    /** Returns why the stream cannot be accessed with the client's key (if any), or null. */
    public static @Nullable Failure validate(
            PartitionKeyRule rule, StreamId streamId, @Nullable PartitionKey explicitKey) {
        if (!rule.isKnownFor(streamId)) {
            return new Failure.NoLeader(0); // the cluster has not formed yet
        }
        String problem = explicitKey == null ? null : rule.problemWith(streamId, explicitKey);
        return problem == null ? null : new Failure.InvalidArgument(problem);
    }

    /** Returns the client's key if present, or else the key derived from the stream id. */
    public static PartitionKey resolve(
            PartitionKeyRule rule, StreamId streamId, @Nullable PartitionKey explicitKey) {
        return explicitKey == null ? rule.keyOf(streamId) : explicitKey;
    }
}
