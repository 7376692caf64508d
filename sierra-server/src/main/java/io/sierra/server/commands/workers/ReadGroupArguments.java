package io.sierra.server.commands.workers;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.keys.EntryId;
import io.sierra.server.streams.GroupRequest;
import io.sierra.server.streams.Limit;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The parsed arguments of an {@code XREADGROUP}.
 *
 * @param blockMillis the timeout; 0 to block forever; {@link GroupRequest#NONE} not to block
 * @param minIdleMillis the {@code CLAIM} argument, or {@link GroupRequest#NONE}
 */
record ReadGroupArguments(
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
     * @param after the id after which to reread the consumer's pending entries; null for new
     *     entries
     */
    record Source(StreamId stream, @Nullable EntryId after) {}

    /** Returns the request for new entries of one stream. */
    GroupRequest.Take take(long pageBytes) {
        return new GroupRequest.Take(
                group, consumer, Limit.of(count, pageBytes), minIdleMillis, needsNoAck);
    }
}
