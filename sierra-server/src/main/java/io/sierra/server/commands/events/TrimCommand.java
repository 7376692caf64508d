package io.sierra.server.commands.events;

import io.sierra.protocol.id.StreamId;
import io.sierra.server.access.Account;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.Request;
import io.sierra.server.groups.PositionStreams;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.read.EraseOrder;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ExpiryOrders;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * {@code ETRIM <stream_id> KEEP <n> | BEFORE <version> | ALL [PARTITION_KEY <uuid>] [EVENT_ID
 * <uuid>]}: takes the oldest events out of a stream for good.
 */
public final class TrimCommand implements ServerCommand {
    @Override
    public String insteadInTransaction() {
        return "";
    }

    @Override
    public Request parse(Words words, Client client) {
        StreamId streamId = words.takeStreamId("stream id");
        Trim.End end;
        if (words.takeKeyword("KEEP")) {
            end = Trim.End.keeping(words.takeNumber("number after KEEP"));
        } else if (words.takeKeyword("BEFORE")) {
            long version = words.takeNumber("version after BEFORE");
            end = (_, _, _) -> version;
        } else if (words.takeKeyword("ALL")) {
            end = null;
        } else {
            throw words.unexpected("KEEP, BEFORE or ALL");
        }
        StreamOrder order = StreamOrder.take(words, streamId, Expiry.Trim.EVENT_NAME);
        StreamOrder.Maker maker =
                end == null ? new TrimAll(order, client.access().account()) : new Trim(order, end);
        return order.request(client, maker, order::write);
    }

    private record TrimAll(StreamOrder order, @Nullable Account account)
            implements StreamOrder.Maker {
        @Override
        public @Nullable EraseOrder make(
                EventReader reader, int partitionId, long watermark, String user)
                throws IOException {
            StreamId streamId = order.streamId();
            long positions =
                    PositionStreams.lastPositions(reader, streamId, order.key(), watermark);
            if (positions != Long.MAX_VALUE) {
                throw Words.because(
                        "event %d of stream %s%s; KEEP 1 trims those before it"
                                .formatted(positions, streamId, PositionStreams.STAYS));
            }
            EraseOrder made =
                    ExpiryOrders.trimAll(
                            reader,
                            partitionId,
                            streamId,
                            order.key(),
                            watermark,
                            order.id(),
                            user);
            if (made != null && account != null) {
                Erasure parsed = Erasure.parse(partitionId, 0, 0, 0, made.event().payload());
                for (Erasure ofStream : Objects.requireNonNull(parsed).byStream()) {
                    StreamOrder.requireRight(account.limits(), ofStream.streamId());
                }
            }
            return made;
        }
    }
}
