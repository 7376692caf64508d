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
        List<StreamSource> sources) {
    /** A stream to read: pending entries after the id {@code after}, or new entries if null. */
    record StreamSource(StreamId stream, @Nullable EntryId after) {}

    GroupRequest.Take take(long pageBytes) {
        return new GroupRequest.Take(
                group, consumer, Limit.of(count, pageBytes), minIdleMillis, needsNoAck);
    }
}
