package io.sierra.server.commands.events;

import io.sierra.protocol.event.internal.Deadline;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.access.Account;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.Request;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.read.EraseOrder;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.internal.StreamTrimOperation;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code ETRIM <stream_id> KEEP <n> | BEFORE <version> | ALL [PARTITION_KEY <uuid>] [EVENT_ID
 * <uuid>]}: permanently removes the oldest events of a stream.
 */
public final class TrimCommand implements ServerCommand {
    private static final Logger LOG = LoggerFactory.getLogger(TrimCommand.class);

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
            end = before(version);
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

    /**
     * Returns the bound for BEFORE. Rejects a timestamp, and warns of other values past the end.
     */
    private static Trim.End before(long version) {
        return (reader, order, watermark) -> {
            try {
                order.trim().rejectTimestamp(version, reader, watermark);
            } catch (IllegalArgumentException e) {
                throw Words.invalidArgument(String.valueOf(e.getMessage()));
            }
            long next = reader.streamVersion(order.streamId(), order.key(), watermark) + 1;
            if (version > next
                    && reader.firstVersion(order.streamId(), order.key(), watermark) >= 0) {
                LOG.warn(
                        "ETRIM {} BEFORE {} removes all events: BEFORE takes a stream version, not"
                                + " a timestamp, and the last version is {}",
                        order.streamId(),
                        version,
                        next - 1);
            }
            return version;
        };
    }

    private record TrimAll(StreamOrder order, @Nullable Account account)
            implements StreamOrder.Maker {
        @Override
        public @Nullable EraseOrder make(
                EventReader reader, int partitionId, long watermark, String user)
                throws IOException {
            EraseOrder tombstone;
            try {
                tombstone = order.trim().all(reader, partitionId, watermark, user);
            } catch (IllegalArgumentException e) {
                throw Words.invalidArgument(String.valueOf(e.getMessage()));
            }
            StreamId stream = order.streamId();
            if (tombstone == null
                    && Deadline.isAllowedOn(stream)
                    && new StreamTrimOperation(
                                    Deadline.recordStreamOf(stream), order.key(), /* id= */ null)
                            .holdsDeadlines(reader, watermark)) {
                // The stream has no generation to end, so an erasure removes its deadline.
                StreamOrder erasure =
                        new StreamOrder(stream, order.key(), /* id= */ null, Erasure.EVENT_NAME);
                return new EraseCommand.EraseTombstoneFactory(erasure, 0, Long.MAX_VALUE)
                        .forDeadlinesOnly(reader, partitionId, watermark, user);
            }
            if (tombstone != null && account != null) {
                Erasure parsed = Erasure.parse(partitionId, 0, 0, 0, tombstone.event().payload());
                for (Erasure ofStream : Objects.requireNonNull(parsed).byStream()) {
                    StreamOrder.requireRight(account.limits(), ofStream.streamId());
                }
            }
            return tombstone;
        }
    }
}
