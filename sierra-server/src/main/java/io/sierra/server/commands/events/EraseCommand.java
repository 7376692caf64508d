package io.sierra.server.commands.events;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.Node;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.AppendedEvent;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.access.User;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.connection.Request;
import io.sierra.server.groups.PositionStreams;
import io.sierra.server.resp.ReadFailures;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.read.EraseOrder;
import io.sierra.storage.read.EventReader;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * {@code EERASE <stream_id> <start> <end> [PARTITION_KEY <uuid>] [EVENT_ID <uuid>]}: erases events
 * of a stream for good. It looks up which ones there are and appends the order to erase them.
 */
public final class EraseCommand implements ServerCommand {
    private static final List<StreamId> OWN_STREAMS =
            List.of(Erasure.STREAM, StreamId.of("$users"));

    /** Events to erase. */
    private record Wanted(
            StreamId streamId, PartitionKey key, long first, long last, @Nullable EventId id) {}

    /** An order that is stored. */
    private record Stored(
            long first, long last, EventId id, int partitionId, long partitionSequence) {}

    @Override
    public String insteadInTransaction() {
        return "";
    }

    @Override
    public Request parse(Words words, Client client) {
        StreamId streamId = words.takeStreamId("stream id");
        long first = words.takeKeyword("-") ? 0 : words.takeNumber("first version (- or number)");
        long last =
                words.takeKeyword("+")
                        ? Long.MAX_VALUE
                        : words.takeNumber("last version (+ or number)");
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
        Wanted wanted = new Wanted(streamId, words.keyOf(streamId, named), first, last, id);
        int partitionId = client.node().partitioning().partitionOf(wanted.key);
        // It begins behind the earlier appends of the connection, and finds the end by itself.
        return new Request.Follow(
                List.of(streamId), IntStream::empty, () -> begin(wanted, partitionId, client));
    }

    private static void begin(Wanted wanted, int partitionId, Client client) {
        User limits = client.access().limits();
        if (limits != null && !limits.mayAppendTo(wanted.streamId)) {
            throw new RefusedException("NOPERM No permissions to access a key");
        }
        if (OWN_STREAMS.contains(wanted.streamId)) {
            throw Words.because("stream " + wanted.streamId + " is the server's own");
        }
        String user = client.access().userName();
        client.async()
                .beginBlocking(() -> {
                    try {
                        Stored stored = erase(wanted, partitionId, user, client);
                        if (stored != null) {
                            client.node()
                                    .showEverywhere(
                                            stored.partitionId, stored.partitionSequence + 1);
                        }
                        return () -> write(wanted, stored, client.reply());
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

    /** Stores the order; null if there is nothing to erase. */
    private static @Nullable Stored erase(
            Wanted wanted, int partitionId, String user, Client client) throws IOException {
        awaitLatestEnd(client.node(), partitionId);
        EventReader reader = client.node().reader();
        Stored earlier = wanted.id == null ? null : find(wanted, wanted.id, reader);
        if (earlier != null) {
            return earlier;
        }
        long watermark = reader.watermark(partitionId);
        long positions =
                PositionStreams.newestPositions(reader, wanted.streamId, wanted.key, watermark);
        if (wanted.first == positions && wanted.last >= positions) {
            throw Words.because(
                    "event %d of stream %s%s; those before it can be erased"
                            .formatted(positions, wanted.streamId, PositionStreams.STAYS));
        }
        EraseOrder order =
                EraseOrder.of(
                        reader,
                        partitionId,
                        wanted.streamId,
                        wanted.key,
                        watermark,
                        wanted.first,
                        Math.min(wanted.last, positions - 1),
                        wanted.id,
                        user);
        if (order == null) {
            return null;
        }
        AppendResult result =
                BlockingAppend.to(
                        client.node(), new Command.Append(order.partitionKey(), order.event()));
        return switch (result) {
            case AppendResult.Appended appended -> {
                AppendedEvent event = appended.events().getFirst();
                yield new Stored(
                        order.firstVersion(),
                        order.lastVersion(),
                        event.id(),
                        partitionId,
                        appended.firstPartitionSequence());
            }
            case AppendResult.Refused(Failure failure) -> {
                // The first attempt was under way at the look above, and has found other events.
                Stored first =
                        failure instanceof Failure.EventIdConflict conflict
                                ? find(wanted, conflict.id(), reader)
                                : null;
                if (first == null) {
                    throw new RefusedException(failure);
                }
                yield first;
            }
        };
    }

    /** Waits until readers here see all acknowledged events: the order would leave out others. */
    private static void awaitLatestEnd(Node node, int partitionId) {
        if (node.seesLatest()) {
            return;
        }
        CompletableFuture<@Nullable Failure> found = new CompletableFuture<>();
        node.findLatestEnd(partitionId, (_, failure) -> found.complete(failure));
        Failure failure = found.join();
        if (failure != null) {
            throw new RefusedException(failure);
        }
    }

    /** Finds the order that was stored with this id, for a client that repeats it. */
    private static @Nullable Stored find(Wanted wanted, EventId id, EventReader reader)
            throws IOException {
        @Nullable Stored[] found = new Stored[1];
        boolean isThere =
                reader.get(
                        id,
                        event -> {
                            byte[] payload = new byte[event.payloadLengthBytes()];
                            event.copyPayload(payload, 0);
                            boolean isOrder =
                                    event.partitionKeyMostSignificantBits()
                                            == Erasure.keyOf(0).mostSignificantBits();
                            Erasure erasure =
                                    isOrder
                                            ? Erasure.parse(
                                                    event.partitionId(),
                                                    event.streamVersion(),
                                                    /* segmentNumber= */ 0,
                                                    event.timestampNanos(),
                                                    payload)
                                            : null;
                            if (erasure != null && erasure.streamId().equals(wanted.streamId)) {
                                found[0] =
                                        new Stored(
                                                erasure.firstVersion(),
                                                erasure.lastVersion(),
                                                id,
                                                event.partitionId(),
                                                event.partitionSequence());
                            }
                            return false;
                        });
        if (isThere && found[0] == null) {
            throw new RefusedException(
                    "IDCONFLICT event " + id + " already exists and is another one");
        }
        return found[0];
    }

    private static void write(Wanted wanted, @Nullable Stored stored, RespWriter out) {
        out.mapHeader(stored == null ? 2 : 7);
        out.bulk("stream_id");
        out.bulk(wanted.streamId.utf8());
        out.bulk("events");
        out.integer(stored == null ? 0 : stored.last - stored.first + 1);
        if (stored != null) {
            out.bulk("first_version");
            out.integer(stored.first);
            out.bulk("last_version");
            out.integer(stored.last);
            out.bulk("event_id");
            out.bulk(stored.id.toString());
            out.bulk("partition_id");
            out.integer(stored.partitionId);
            out.bulk("partition_sequence");
            out.integer(stored.partitionSequence);
        }
    }
}
