package io.sierra.server.commands.workers;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.keys.EntryId;
import io.sierra.server.streams.GroupRequest;
import io.sierra.server.streams.Limit;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What an {@code XREADGROUP} asks for.
 *
 * @param blockMillis longest wait; 0: without end; {@link GroupRequest#NONE}: no wait
 * @param minIdleMillis after {@code CLAIM}, or {@link GroupRequest#NONE}
 */
record ReadWish(
        String group,
        String consumer,
        long count,
        long blockMillis,
        long minIdleMillis,
        boolean needsNoAck,
        List<Source> sources) {
    /**
     * A stream to read.
     *
     * @param after id behind which the consumer's history is wanted; null for new entries
     */
    record Source(StreamId stream, @Nullable EntryId after) {}

    /** The request for new entries of one stream. */
    GroupRequest.Take take(long pageBytes) {
        return new GroupRequest.Take(
                group, consumer, Limit.of(count, pageBytes), minIdleMillis, needsNoAck);
    }
}
