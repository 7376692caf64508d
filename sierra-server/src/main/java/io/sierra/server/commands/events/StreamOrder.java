package io.sierra.server.commands.events;

import static io.sierra.storage.read.internal.EventViews.tombstoneOf;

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
import io.sierra.storage.read.internal.StreamTrimOperation;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A request to append a tombstone that erases or trims events of a stream.
 *
 * @param id the tombstone's event id, or null to let the store generate one
 * @param eventName the tombstone's event name, which distinguishes a retry from an id conflict
 */
public record StreamOrder(
        StreamId streamId, PartitionKey key, @Nullable EventId id, String eventName) {
    static final String NO_RIGHT = "NOPERM No permissions to access a key";

    /** Builds the tombstone, or returns null if no events are affected. May block. */
    public interface Maker {
        @Nullable EraseOrder make(EventReader reader, int partitionId, long watermark, String user)
                throws IOException;
    }

    /** A step that follows the commit of a tombstone, also in a retry. May block. */
    interface FollowUp {
        /** Returns a further tombstone of the same partition, or null if none is needed. */
        @Nullable Stored store(Stored first, String user) throws IOException;
    }

    /** A committed tombstone. Its range is empty if it only ends the stream generation. */
    public record Stored(
            long firstVersion,
            long lastVersion,
            EventId id,
            int partitionId,
            long partitionSequence) {
        public long events() {
            return lastVersion - firstVersion + 1;
        }
    }

    /** Parses the trailing options {@code [PARTITION_KEY <uuid>] [EVENT_ID <uuid>]}. */
    static StreamOrder take(Words words, StreamId streamId, String eventName) {
        PartitionKey explicitKey = null;
        EventId id = null;
        while (!words.atEnd()) {
            if (words.takeKeyword("PARTITION_KEY")) {
                Words.requireFirst(explicitKey == null, "partition key");
                explicitKey = words.takeOptionalKey();
            } else if (words.takeKeyword("EVENT_ID")) {
                Words.requireFirst(id == null, "event id");
                id = EventId.of(words.takeUuidAfter("EVENT_ID"));
            } else {
                throw words.unexpected("PARTITION_KEY, EVENT_ID or end of input");
            }
        }
        return new StreamOrder(streamId, words.keyOf(streamId, explicitKey), id, eventName);
    }

    /** Returns the append request. {@code reply} receives null if no events were affected. */
    public Request request(
            Client client, Maker factory, BiConsumer<@Nullable Stored, RespWriter> reply) {
        return request(client, factory, (_, _) -> null, reply);
    }

    Request request(
            Client client,
            Maker factory,
            FollowUp followUp,
            BiConsumer<@Nullable Stored, RespWriter> reply) {
        // A Follow request waits for earlier appends; store() catches up with the leader.
        return new Request.Follow(
                List.of(streamId), IntStream::empty, () -> begin(client, factory, followUp, reply));
    }

    /** Rejects a user who may not append to the stream. A null user is unrestricted. */
    static void requireRight(@Nullable User limits, StreamId stream) {
        if (limits != null && !limits.mayAppendTo(stream)) {
            throw new RefusedException(NO_RIGHT);
        }
    }

    private void begin(
            Client client,
            Maker factory,
            FollowUp followUp,
            BiConsumer<@Nullable Stored, RespWriter> reply) {
        requireRight(client.access().limits(), streamId);
        if (StreamTrimOperation.isReserved(streamId, key)) {
            throw systemStreamError();
        }
        String user = client.access().userName();
        client.async()
                .beginBlocking(() -> {
                    try {
                        Stored stored = store(client.node(), user, factory);
                        if (stored != null) {
                            Stored last =
                                    Objects.requireNonNullElse(
                                            followUp.store(stored, user), stored);
                            client.node()
                                    .awaitVisibleOnAllNodes(
                                            last.partitionId, last.partitionSequence + 1);
                        }
                        if (stored != null && eventName.equals(Expiry.Trim.EVENT_NAME)) {
                            client.commands().streamGroups().dropTrimmed(streamId, key);
                        }
                        return () -> reply.accept(stored, client.reply());
                    } catch (IOException e) {
                        return () -> {
                            throw e.getCause() instanceof RefusedException refused
                                    ? refused
                                    : new RefusedException(ReadFailures.of(e));
                        };
                    } catch (RefusedException e) {
                        return () -> {
                            throw e;
                        };
                    }
                });
    }

    private RuntimeException systemStreamError() {
        return Words.invalidArgument(
                "stream " + streamId + " is a system stream and cannot be erased or trimmed");
    }

    /** Appends the tombstone without checking permissions; null if none is needed. Blocks. */
    public @Nullable Stored store(Node node, String user, Maker factory) throws IOException {
        int partitionId = node.partitioning().partitionOf(key);
        EventReader reader = node.reader();
        StreamTrimOperation.Outcome outcome =
                StreamTrimOperation.append(
                        () -> {
                            // Catch up first, or the tombstone could miss events that other nodes
                            // acknowledged.
                            Failure unknownEnd = node.awaitLatestEnd(partitionId);
                            Failure failure =
                                    unknownEnd == null ? node.failureOf(partitionId) : unknownEnd;
                            if (failure != null) {
                                throw new RefusedException(failure);
                            }
                            long watermark = reader.watermark(partitionId);
                            if (trim().holdsDeadlines(reader, watermark)) {
                                throw systemStreamError();
                            }
                            boolean isRetry = id != null && find(id, reader) != null;
                            return isRetry
                                    ? null
                                    : factory.make(reader, partitionId, watermark, user);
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
                // The client's first attempt was still in flight during the retry check above, and
                // its tombstone covers different events.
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

    StreamTrimOperation trim() {
        return new StreamTrimOperation(streamId, key, id);
    }

    /** Returns the tombstone that an earlier attempt stored with this event id, or null. */
    private @Nullable Stored find(EventId eventId, EventReader reader) throws IOException {
        @Nullable Stored[] found = new Stored[1];
        boolean exists =
                reader.get(
                        eventId,
                        event -> {
                            found[0] = read(eventId, event);
                            return false;
                        });
        if (exists && found[0] == null) {
            throw new RefusedException(
                    "IDCONFLICT event " + eventId + " already exists with other content");
        }
        return found[0];
    }

    /** Parses the event as a tombstone of this kind for this stream, or returns null. */
    private @Nullable Stored read(EventId eventId, EventView event) {
        if (event.partitionKeyMostSignificantBits() != Erasure.keyOf(0).mostSignificantBits()
                || !eventName.equals(new String(event.storedName(), StandardCharsets.UTF_8))) {
            return null;
        }
        Erasure erasure = tombstoneOf(event);
        return erasure == null || !erasure.streamId().equals(streamId)
                ? null
                : new Stored(
                        erasure.firstVersion(),
                        erasure.lastVersion(),
                        eventId,
                        event.partitionId(),
                        event.partitionSequence());
    }

    void write(@Nullable Stored stored, RespWriter out) {
        write(stored, /* erasesDeadline= */ false, out);
    }

    void write(@Nullable Stored stored, boolean erasesDeadline, RespWriter out) {
        long events = stored == null ? 0 : stored.events();
        out.mapHeader((events == 0 ? 2 : 7) + (erasesDeadline ? 1 : 0));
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
        if (erasesDeadline) {
            out.bulk("deadlines");
            out.integer(1);
        }
    }
}
