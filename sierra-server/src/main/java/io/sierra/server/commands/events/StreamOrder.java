package io.sierra.server.commands.events;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.Node;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.access.User;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.ReadFailures;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.read.EraseOrder;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.internal.StreamTrim;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Request for an order to erase or to trim a stream. It looks up which events there are, and
 * appends the order for them.
 *
 * @param id of the order; null if the store is to choose one
 * @param eventName of the order, by which a repetition is told from another use of its id
 */
public record StreamOrder(
        StreamId streamId, PartitionKey key, @Nullable EventId id, String eventName) {
    static final String NO_RIGHT = "NOPERM No permissions to access a key";

    /** Makes the order; null if there is nothing to do. May wait. */
    public interface Maker {
        @Nullable EraseOrder make(EventReader reader, int partitionId, long watermark, String user)
                throws IOException;
    }

    /** An order that is stored. Its range is empty if it only ends the life of a stream. */
    public record Stored(
            long firstVersion,
            long lastVersion,
            EventId id,
            int partitionId,
            long partitionSequence) {
        /** Number of events that it concerns. */
        public long events() {
            return lastVersion - firstVersion + 1;
        }
    }

    /** Takes the rest of a command: {@code [PARTITION_KEY <uuid>] [EVENT_ID <uuid>]}. */
    static StreamOrder take(Words words, StreamId streamId, String eventName) {
        PartitionKey named = null;
        EventId id = null;
        while (!words.atEnd()) {
            if (words.takeKeyword("PARTITION_KEY")) {
                Words.requireFirst(named == null, "partition key");
                named = words.takeOptionalKey();
            } else if (words.takeKeyword("EVENT_ID")) {
                Words.requireFirst(id == null, "event id");
                id = EventId.of(words.takeUuidAfter("EVENT_ID"));
            } else {
                throw words.unexpected("PARTITION_KEY, EVENT_ID or end of input");
            }
        }
        return new StreamOrder(streamId, words.keyOf(streamId, named), id, eventName);
    }

    /**
     * The request of a client.
     *
     * @param reply gets null if there was nothing to do
     */
    public Request request(
            Client client, Maker maker, BiConsumer<@Nullable Stored, RespWriter> reply) {
        // It begins behind the earlier appends of the connection, and finds the end by itself.
        return new Request.Follow(
                List.of(streamId), IntStream::empty, () -> begin(client, maker, reply));
    }

    /** Refuses a user who may not append to a stream; null stands for one without limits. */
    static void requireRight(@Nullable User limits, StreamId stream) {
        if (limits != null && !limits.mayAppendTo(stream)) {
            throw new RefusedException(NO_RIGHT);
        }
    }

    private void begin(Client client, Maker maker, BiConsumer<@Nullable Stored, RespWriter> reply) {
        requireRight(client.access().limits(), streamId);
        if (StreamTrim.isReserved(streamId, key)) {
            throw Words.invalidArgument(
                    "stream " + streamId + " is a system stream and cannot be erased or trimmed");
        }
        String user = client.access().userName();
        client.async()
                .beginBlocking(() -> {
                    try {
                        Stored stored = store(client.node(), user, maker);
                        if (stored != null) {
                            client.node()
                                    .awaitVisibleOnAllNodes(
                                            stored.partitionId, stored.partitionSequence + 1);
                        }
                        if (stored != null && eventName.equals(Expiry.Trim.EVENT_NAME)) {
                            client.commands().streamGroups().dropTrimmed(streamId, key);
                        }
                        return () -> reply.accept(stored, client.reply());
                    } catch (IOException e) {
                        return () -> {
                            throw new RefusedException(ReadFailures.of(e));
                        };
                    } catch (RefusedException e) {
                        return () -> {
                            throw e;
                        };
                    }
                });
    }

    /** Stores the order, whatever the user's rights; null if there is nothing to do. Blocks. */
    public @Nullable Stored store(Node node, String user, Maker maker) throws IOException {
        int partitionId = node.partitioning().partitionOf(key);
        EventReader reader = node.reader();
        StreamTrim.Outcome outcome =
                StreamTrim.append(
                        () -> {
                            // The tombstone would miss acknowledged events that readers here do not
                            // see yet.
                            Failure unknownEnd = node.awaitLatestEnd(partitionId);
                            if (unknownEnd != null) {
                                throw new RefusedException(unknownEnd);
                            }
                            boolean isRetry = id != null && find(id, reader) != null;
                            return isRetry
                                    ? null
                                    : maker.make(
                                            reader,
                                            partitionId,
                                            reader.watermark(partitionId),
                                            user);
                        },
                        (tombstone, checks) ->
                                BlockingAppend.to(
                                        node,
                                        new Command.AppendMany(
                                                tombstone.partitionKey(),
                                                List.of(tombstone.event()),
                                                checks)));
        if (outcome == null) {
            return id == null ? null : find(id, reader);
        }
        return switch (outcome.result()) {
            case AppendResult.Appended appended ->
                    new Stored(
                            outcome.tombstone().firstVersion(),
                            outcome.tombstone().lastVersion(),
                            appended.events().getFirst().id(),
                            partitionId,
                            appended.firstPartitionSequence());
            case AppendResult.Refused(Failure failure) -> {
                // The client's first attempt was still in flight above, and has found other events.
                Stored first =
                        failure instanceof Failure.EventIdConflict conflict
                                ? find(conflict.id(), reader)
                                : null;
                if (first == null) {
                    throw new RefusedException(failure);
                }
                yield first;
            }
        };
    }

    StreamTrim trim() {
        return new StreamTrim(streamId, key, id);
    }

    /** Finds the order that was stored with this id, for a client that repeats it. */
    private @Nullable Stored find(EventId given, EventReader reader) throws IOException {
        @Nullable Stored[] found = new Stored[1];
        boolean isThere =
                reader.get(
                        given,
                        event -> {
                            found[0] = read(given, event);
                            return false;
                        });
        if (isThere && found[0] == null) {
            throw new RefusedException(
                    "IDCONFLICT event " + given + " already exists with other content");
        }
        return found[0];
    }

    /** The event as an order of this kind about this stream; null if it is none. */
    private @Nullable Stored read(EventId given, EventView event) {
        if (event.partitionKeyMostSignificantBits() != Erasure.keyOf(0).mostSignificantBits()
                || !eventName.equals(new String(event.storedName(), StandardCharsets.UTF_8))) {
            return null;
        }
        byte[] payload = new byte[event.payloadLengthBytes()];
        event.copyPayload(payload, 0);
        Erasure erasure =
                Erasure.parse(
                        event.partitionId(),
                        event.streamVersion(),
                        /* segmentNumber= */ 0,
                        event.timestampNanos(),
                        payload);
        return erasure == null || !erasure.streamId().equals(streamId)
                ? null
                : new Stored(
                        erasure.firstVersion(),
                        erasure.lastVersion(),
                        given,
                        event.partitionId(),
                        event.partitionSequence());
    }

    /** Writes the reply of EERASE and ETRIM. */
    void write(@Nullable Stored stored, RespWriter out) {
        long events = stored == null ? 0 : stored.events();
        out.mapHeader(events == 0 ? 2 : 7);
        out.bulk("stream_id");
        out.bulk(streamId.utf8());
        out.bulk("events");
        out.integer(events);
        if (stored != null && events > 0) {
            out.bulk("first_version");
            out.integer(stored.firstVersion);
            out.bulk("last_version");
            out.integer(stored.lastVersion);
            out.bulk("event_id");
            out.bulk(stored.id.toString());
            out.bulk("partition_id");
            out.integer(stored.partitionId);
            out.bulk("partition_sequence");
            out.integer(stored.partitionSequence);
        }
    }
}
