package io.sierra.server.commands.events;

import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.access.Account;
import io.sierra.server.access.User;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.events.EventDeletionRequest.Maker;
import io.sierra.server.connection.Request;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.NewTombstone;
import io.sierra.storage.read.StreamTrimOperation;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * {@code ETRIM <stream_id> KEEP <n> | BEFORE <version> | ALL [PARTITION_KEY <uuid>] [EVENT_ID
 * <uuid>] [FORCE]}: permanently removes the oldest events of a stream.
 */
public final class TrimCommand implements ServerCommand.NonTransactional {
    /** What a trim removes, once its partition key is known. */
    private interface Extent {
        Maker tombstoneFactoryFor(EventDeletionRequest trim);
    }

    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        StreamId streamId = words.takeStreamId("stream id");
        Extent extent = takeExtent(words, client.permissions().account());
        DeletionOptions options = DeletionOptions.take(words, /* allowsForce= */ true);
        EventDeletionRequest requested =
                requestOf(streamId, words.resolvePartitionKey(streamId, options.key()), options);
        TrimKeyResolver keys = new TrimKeyResolver(client.node(), streamId);
        User limits = client.permissions().userIfRestricted();
        EventDeletionRequest.Deletion deletion =
                user -> {
                    EventDeletionRequest trim =
                            options.key() == null
                                    ? requestOf(streamId, keys.resolve(), options)
                                    : requested;
                    Maker maker = extent.tombstoneFactoryFor(trim);
                    if (!options.isForced() && TrimGroupGuard.protects(streamId)) {
                        maker = new TrimGroupGuard(client, limits, trim).guard(maker);
                    }
                    if (options.key() == null) {
                        maker = keys.guard(trim.key(), maker);
                    }
                    return trim.appendTombstone(client.node(), user, maker);
                };
        return requested.toRequest(client, deletion, requested::write);
    }

    private static EventDeletionRequest requestOf(
            StreamId streamId, PartitionKey key, DeletionOptions options) {
        return new EventDeletionRequest(streamId, key, options.id(), Expiry.Trim.EVENT_NAME);
    }

    private static Extent takeExtent(ArgumentCursor words, @Nullable Account account) {
        if (words.takeKeyword("KEEP")) {
            Keep keep = new Keep(words.takeNumber("number after KEEP"));
            return trim -> new TrimTombstoneFactory(trim, keep);
        }
        if (words.takeKeyword("BEFORE")) {
            long version = words.takeNumber("version after BEFORE");
            return trim -> new TrimTombstoneFactory(trim, before(version));
        }
        if (words.takeKeyword("ALL")) {
            return trim -> new TrimAll(trim, account);
        }
        throw words.unexpectedArgumentError("KEEP, BEFORE or ALL");
    }

    /** Returns the bound for BEFORE, which rejects a version beyond the stream's end. */
    private static TrimTombstoneFactory.End before(long version) {
        return (reader, order, watermark) -> {
            try {
                order.trim().requireVersionInRange(version, reader, watermark);
            } catch (IllegalArgumentException e) {
                throw ArgumentCursor.invalidArgument(String.valueOf(e.getMessage()));
            }
            return version;
        };
    }

    /**
     * The bound for KEEP. It stays where it was first found, or a group could never catch up with
     * the trim of a busy stream.
     */
    private static final class Keep implements TrimTombstoneFactory.End {
        private final long events;
        private @Nullable Long firstKept;

        Keep(long events) {
            this.events = events;
        }

        @Override
        public long findFirstVersionToKeep(
                EventReader reader, EventDeletionRequest order, long watermark) throws IOException {
            if (firstKept == null) {
                firstKept =
                        reader.streamVersion(order.streamId(), order.key(), watermark) + 1 - events;
            }
            return firstKept;
        }
    }

    private record TrimAll(EventDeletionRequest order, @Nullable Account account) implements Maker {
        @Override
        public @Nullable NewTombstone createTombstone(
                EventReader reader, int partitionId, long watermark, String user)
                throws IOException {
            NewTombstone tombstone;
            try {
                tombstone = order.trim().createTrimAll(reader, partitionId, watermark, user);
            } catch (IllegalArgumentException e) {
                throw ArgumentCursor.invalidArgument(String.valueOf(e.getMessage()));
            }
            StreamId stream = order.streamId();
            if (tombstone == null
                    && Deadline.isAllowedOn(stream)
                    && new StreamTrimOperation(
                                    Deadline.recordStreamOf(stream), order.key(), /* id= */ null)
                            .hasDeadlineRecords(reader, watermark)) {
                // The stream has no generation to end, so an erasure removes its deadline.
                EventDeletionRequest erasure =
                        new EventDeletionRequest(
                                stream, order.key(), /* id= */ null, Tombstone.EVENT_NAME);
                return new EraseTombstoneFactory(erasure, 0, Long.MAX_VALUE)
                        .forDeadlinesOnly(reader, partitionId, watermark, user);
            }
            if (tombstone != null && account != null) {
                Tombstone parsed =
                        Tombstone.parse(partitionId, 0, 0, 0, tombstone.event().payload());
                for (Tombstone ofStream : Objects.requireNonNull(parsed).splitByStream()) {
                    EventDeletionRequest.requireRight(
                            account.userIfRestricted(), ofStream.streamId());
                }
            }
            return tombstone;
        }
    }
}
