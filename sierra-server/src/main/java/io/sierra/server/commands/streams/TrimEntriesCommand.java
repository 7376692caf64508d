package io.sierra.server.commands.streams;

import io.sierra.consumers.streamgroups.StreamGroupManager;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.events.EventDeletionRequest;
import io.sierra.server.commands.events.TrimTombstoneFactory;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.read.EventReader;
import java.io.IOException;

/**
 * {@code XTRIM <stream_id> MAXLEN|MINID [=|~] <threshold> [LIMIT <n>]}: permanently removes the
 * oldest entries of a stream, except entries that a consumer group has not acknowledged.
 */
final class TrimEntriesCommand implements ServerCommand.NonTransactional {
    /** An approximate trim removes at least this many entries, as in Redis, or all, or none. */
    private static final long APPROXIMATE_ENTRIES = 100;

    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        words.requireArity();
        StreamId streamId = words.takeStreamId("stream id");
        TrimArguments.Parser options = new TrimArguments.Parser();
        while (!words.atEnd()) {
            if (!options.take(words)) {
                throw new CommandRejectedException("ERR syntax error");
            }
        }
        TrimArguments args = options.build();
        if (args == null) {
            throw new CommandRejectedException(
                    "ERR syntax error, XTRIM must be called with a trimming strategy");
        }
        EventDeletionRequest order =
                new EventDeletionRequest(
                        streamId,
                        words.resolvePartitionKey(streamId, /* explicitKey= */ null),
                        /* id= */ null,
                        Expiry.Trim.EVENT_NAME);
        StreamGroupManager groups = client.commands().streamGroups();
        TrimTombstoneFactory.End end =
                (reader, _, watermark) -> {
                    long needed = groups.trimLimits(streamId, order.key()).first();
                    return endOf(args, needed, order, reader, watermark);
                };
        return order.toRequest(
                client,
                new TrimTombstoneFactory(order, end),
                (stored, out) -> out.writeInteger(stored == null ? 0 : stored.eventCount()));
    }

    /** Returns the first version to keep, never above {@code needed}, which a group still needs. */
    private static long endOf(
            TrimArguments args,
            long needed,
            EventDeletionRequest order,
            EventReader reader,
            long watermark)
            throws IOException {
        long first = reader.firstVersion(order.streamId(), order.key(), watermark);
        if (first < 0) {
            return 0;
        }
        long next = reader.streamVersion(order.streamId(), order.key(), watermark) + 1;
        EntryId minId = args.minId();
        long requested =
                minId == null
                        ? Math.max(first, next - args.maxLength())
                        : new EntryIdResolver(reader, order.streamId(), order.key(), watermark)
                                .firstVersionAtOrAfter(minId);
        long end = Math.min(requested, needed);
        boolean isTooFew = args.isApproximate() && end < next && end - first < APPROXIMATE_ENTRIES;
        return isTooFew ? 0 : first + Math.min(end - first, args.limit());
    }
}
