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
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.resp.ReadExceptionMapper;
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
import java.util.Map;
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
        @Nullable NewTombstone createTombstone(
                EventReader reader, int partitionId, long watermark, String user)
                throws IOException;
    }

    /** Stores the request's tombstone, with any steps before and after it. May block. */
    interface Deletion {
        /** Returns the tombstone that the reply describes, or null if no events are affected. */
        @Nullable Stored appendTombstone(String user) throws IOException;
    }

    /** A committed tombstone. Its range is empty if it only ends the stream generation. */
    public record Stored(
            long firstVersion,
            long lastVersion,
            EventId id,
            int partitionId,
            long partitionSequence) {
        public long eventCount() {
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
    public Request toRequest(
            CommandDispatcher client,
            Maker factory,
            BiConsumer<@Nullable Stored, RespWriter> reply) {
        return toRequest(client, user -> appendTombstone(client.node(), user, factory), reply);
    }

    Request toRequest(
            CommandDispatcher client,
            Deletion deletion,
            BiConsumer<@Nullable Stored, RespWriter> reply) {
        // A Follow request waits for earlier appends; store() catches up with the leader.
        return new Request.Follow(List.of(streamId), () -> begin(client, deletion, reply));
    }

    /** Rejects a user who may not append to the stream. A null user is unrestricted. */
    static void requireRight(@Nullable User limits, StreamId stream) {
        if (limits != null && !limits.mayAppendTo(stream)) {
            throw new CommandRejectedException(NO_RIGHT);
        }
    }

    private void begin(
            CommandDispatcher client,
            Deletion deletion,
            BiConsumer<@Nullable Stored, RespWriter> reply) {
        requireRight(client.permissions().userIfRestricted(), streamId);
        if (StreamTrimOperation.isReserved(streamId, key)) {
            throw systemStreamError();
        }
        String user = client.permissions().userName();
        client.asyncCommand()
                .beginBlocking(() -> {
                    try {
                        Stored stored = deletion.appendTombstone(user);
                        if (stored != null) {
                            stored.awaitVisibleOnAllNodes(client.node());
                        }
                        if (stored != null && eventName.equals(Expiry.Trim.EVENT_NAME)) {
                            client.commands()
                                    .streamGroups()
                                    .dropTrimmedPendingEntries(streamId, key);
                        }
                        return () -> reply.accept(stored, client.replyWriter());
                    } catch (IOException e) {
                        return () -> {
                            throw e.getCause() instanceof CommandRejectedException rejected
                                    ? rejected
                                    : new CommandRejectedException(
                                            ReadExceptionMapper.toFailure(e));
                        };
                    } catch (CommandRejectedException e) {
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
    public @Nullable Stored appendTombstone(Node node, String user, Maker factory)
            throws IOException {
        int partitionId = node.partitioning().partitionOf(key);
        EventReader reader = node.reader();
        StreamTrimOperation.Outcome outcome =
                StreamTrimOperation.appendTombstone(
                        () -> {
                            // Catch up first, or the tombstone could miss events that other nodes
                            // acknowledged.
                            long watermark = LatestEnd.awaitWatermark(node, key);
                            if (trim().hasDeadlineRecords(reader, watermark)) {
                                throw systemStreamError();
                            }
                            boolean isRetry = id != null && find(id, reader) != null;
                            return isRetry
                                    ? null
                                    : factory.createTombstone(reader, partitionId, watermark, user);
                        },
                        (tombstone, checks) ->
                                BlockingAppend.append(
                                        node,
                                        new Command.AppendMany(
                                                tombstone.partitionKey(),
                                                List.of(node.markIfDeliverable(tombstone.event())),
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
                    throw new CommandRejectedException(failure);
                }
                yield first;
            }
        };
    }

    /** Returns true if an earlier attempt has stored the tombstone under this key. Blocks. */
    boolean isRetry(Node node, PartitionKey under) throws IOException {
        var _ = LatestEnd.awaitWatermark(node, under);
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
            throw new CommandRejectedException(
                    "IDCONFLICT event " + eventId + " already exists with other content");
        }
        return found[0];
    }

    /** Parses the event as a tombstone of this kind for this stream, or returns null. */
    private @Nullable Stored read(EventId eventId, EventView event) {
        if (event.partitionKeyMostSignificantBits()
                        != Tombstone.partitionKeyOf(0).mostSignificantBits()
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
        write(stored, Map.of(), out);
    }

    void write(@Nullable Stored stored, Map<String, Long> moreFields, RespWriter out) {
        long events = stored == null ? 0 : stored.eventCount();
        out.writeMapHeader((events == 0 ? 2 : 7) + moreFields.size());
        out.writeField("stream_id", streamId.utf8());
        out.writeField("events", events);
        if (stored != null && events > 0) {
            out.writeField("first_version", stored.firstVersion);
            out.writeField("last_version", stored.lastVersion);
            out.writeField("event_id", stored.id.toString());
            out.writeField("partition_id", stored.partitionId);
            out.writeField("partition_sequence", stored.partitionSequence);
        }
        moreFields.forEach(out::writeField);
    }
}
