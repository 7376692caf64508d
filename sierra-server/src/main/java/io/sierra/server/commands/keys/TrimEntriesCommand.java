package io.sierra.server.commands.keys;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.Words;
import io.sierra.server.commands.events.StreamOrder;
import io.sierra.server.commands.events.Trim;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.connection.Request;
import io.sierra.server.streams.StreamGroups;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.read.EventReader;
import java.io.IOException;

/**
 * {@code XTRIM <stream_id> MAXLEN|MINID [=|~] <threshold> [LIMIT <n>]}: takes the oldest entries
 * out of a stream for good, but none that a group of workers has not acknowledged.
 */
public final class TrimEntriesCommand extends KeyCommand {
    /** Fewest entries that {@code ~} takes, unless none is to stay: those of a node in Redis. */
    private static final long APPROXIMATE_ENTRIES = 100;

    @Override
    public Request parse(Words words, Client client) {
        words.requireCount();
        StreamId streamId = words.takeStreamId("stream id");
        TrimWish.Options options = new TrimWish.Options();
        while (!words.atEnd()) {
            if (!options.take(words)) {
                throw new RefusedException("ERR syntax error");
            }
        }
        TrimWish wish = options.wish();
        if (wish == null) {
            throw new RefusedException(
                    "ERR syntax error, XTRIM must be called with a trimming strategy");
        }
        StreamOrder order =
                new StreamOrder(
                        streamId,
                        words.keyOf(streamId, /* named= */ null),
                        /* id= */ null,
                        Expiry.Trim.EVENT_NAME);
        StreamGroups groups = client.commands().streamGroups();
        Trim.End end =
                (reader, _, watermark) -> {
                    long needed = groups.unacknowledged(streamId, order.key()).first();
                    return endOf(wish, needed, order, reader, watermark);
                };
        return order.request(
                client,
                new Trim(order, end),
                (stored, out) -> out.integer(stored == null ? 0 : stored.events()));
    }

    /**
     * First version that stays.
     *
     * @param needed first one that a group of workers has not acknowledged
     */
    private static long endOf(
            TrimWish wish, long needed, StreamOrder order, EventReader reader, long watermark)
            throws IOException {
        long first = reader.firstVersion(order.streamId(), order.key(), watermark);
        if (first < 0) {
            return 0;
        }
        long next = reader.streamVersion(order.streamId(), order.key(), watermark) + 1;
        EntryId minId = wish.minId();
        long wished =
                minId == null
                        ? Math.max(first, next - wish.maxLength())
                        : new EntryPosition(reader, order.streamId(), order.key(), watermark)
                                .from(minId);
        long end = Math.min(wished, needed);
        boolean isTooFew = wish.isApproximate() && end < next && end - first < APPROXIMATE_ENTRIES;
        return isTooFew ? 0 : first + Math.min(end - first, wish.limit());
    }
}
