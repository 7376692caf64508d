package io.sierra.server.commands.events;

import static io.sierra.storage.read.EventFieldCopier.tombstoneOf;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.Node;
import io.sierra.cluster.node.Cluster;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.access.User;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.LatestEnd;
import io.sierra.server.connection.Request;
import io.sierra.server.resp.ReadExceptionMapper;
import io.sierra.server.resp.RefusedException;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.NewTombstone;
import io.sierra.storage.read.StreamTrimOperation;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A request to erase or trim events of a stream. It is executed by appending a tombstone, an event
 * that records which events are removed.
 *
 * @param id the tombstone's event id, or null to let the store generate one
 * @param eventName the tombstone's event name, which distinguishes a retry from an id conflict
 */
public record EventDeletionRequest(
        StreamId streamId, PartitionKey key, @Nullable EventId id, String eventName) {
    static final String NO_RIGHT = "NOPERM No permissions to access a key";

    /** Builds the tombstone, or returns null if no events are affected. May block. */
    public interface Maker {
        @Nullable NewTombstone make(
                EventReader reader, int partitionId, long watermark, String user)
                throws IOException;
    }

    /** Stores the request's tombstone, with any steps before and after it. May block. */
    interface Deletion {
        /** Returns the tombstone that the reply describes, or null if no events are affected. */
        @Nullable Stored store(String user) throws IOException;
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

        /** Blocks until the readers on all reachable nodes see the tombstone. */
        void awaitVisibleOnAllNodes(Node node) {
            Cluster cluster = node.cluster();
            if (cluster != null) {
                cluster.awaitVisibleOnAllNodes(partitionId, partitionSequence + 1);
            }
        }
    }

    /** Returns the append request. {@code reply} receives null if no events were affected. */
    public Request request(
            CommandDispatcher client,
            Maker factory,
            BiConsumer<@Nullable Stored, RespWriter> reply) {
        return request(client, user -> store(client.node(), user, factory), reply);
    }

    Request request(
            CommandDispatcher client,
            Deletion deletion,
            BiConsumer<@Nullable Stored, RespWriter> reply) {
        // A Follow request waits for earlier appends; store() catches up with the leader.
        return new Request.Follow(List.of(streamId), () -> begin(client, deletion, reply));
    }

    /** Rejects a user who may not append to the stream. A null user is unrestricted. */
    static void requireRight(@Nullable User limits, StreamId stream) {
        if (limits != null && !limits.mayAppendTo(stream)) {
            throw new RefusedException(NO_RIGHT);
        }
    }

    private void begin(
            CommandDispatcher client,
            Deletion deletion,
            BiConsumer<@Nullable Stored, RespWriter> reply) {
        requireRight(client.access().limits(), streamId);
        if (StreamTrimOperation.isReserved(streamId, key)) {
            throw systemStreamError();
        }
        String user = client.access().userName();
        client.async()
                .beginBlocking(() -> {
                    try {
                        Stored stored = deletion.store(user);
                        if (stored != null) {
                            stored.awaitVisibleOnAllNodes(client.node());
                        }
                        if (stored != null && eventName.equals(Expiry.Trim.EVENT_NAME)) {
                            client.commands().streamGroups().dropTrimmed(streamId, key);
                        }
                        return () -> reply.accept(stored, client.reply());
                    } catch (IOException e) {
                        return () -> {
                            throw e.getCause() instanceof RefusedException refused
                                    ? refused
                                    : new RefusedException(ReadExceptionMapper.of(e));
                        };
                    } catch (RefusedException e) {
                        return () -> {
                            throw e;
                        };
                    }
                });
    }

    private RuntimeException systemStreamError() {
        return ArgumentCursor.invalidArgument(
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
                            long watermark = LatestEnd.of(node, key);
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

    /** Returns true if an earlier attempt has stored the tombstone under this key. Blocks. */
    boolean isRetry(Node node, PartitionKey under) throws IOException {
        var _ = LatestEnd.of(node, under);
        return id != null && find(id, node.reader()) != null;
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
        if (event.partitionKeyMostSignificantBits() != Tombstone.keyOf(0).mostSignificantBits()
                || !eventName.equals(new String(event.storedName(), StandardCharsets.UTF_8))) {
            return null;
        }
        Tombstone erasure = tombstoneOf(event);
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
