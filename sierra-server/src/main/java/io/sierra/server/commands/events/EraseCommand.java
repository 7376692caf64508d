package io.sierra.server.commands.events;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ErasureErrors;
import io.sierra.server.access.Account;
import io.sierra.server.access.User;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.events.EventDeletionRequest.Stored;
import io.sierra.server.connection.Request;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.read.NewTombstone;
import io.sierra.storage.read.StreamErasure;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * {@code EERASE <stream_id> <start> <end> [PARTITION_KEY <uuid>] [EVENT_ID <uuid>]}: permanently
 * erases the contents of a range of events, of their receipts, and of the stream's snapshots.
 */
final class EraseCommand implements ServerCommand.NonTransactional {

    @Override
    public Request parse(ArgumentCursor words, CommandDispatcher client) {
        StreamId streamId = words.takeStreamId("stream id");
        long first = words.takeKeyword("-") ? 0 : words.takeNumber("first version (- or number)");
        long last =
                words.takeKeyword("+")
                        ? Long.MAX_VALUE
                        : words.takeNumber("last version (+ or number)");
        DeletionOptions options = DeletionOptions.take(words, /* allowsForce= */ false);
        EventDeletionRequest request =
                new EventDeletionRequest(
                        streamId,
                        words.resolvePartitionKey(streamId, options.key()),
                        options.id(),
                        Tombstone.EVENT_NAME);
        boolean hasExplicitKey = options.key() != null;
        Execution execution =
                new Execution(client.node(), client.permissions().account(), request, first, last);
        return request.toRequest(
                client,
                hasExplicitKey ? execution::withExplicitKey : execution::withImpliedKeys,
                (stored, out) -> request.write(stored, execution.optionalFields(), out));
    }

    /** One execution of the command, which blocks. */
    private static final class Execution {
        private final Node node;
        private final @Nullable Account account;
        private final EventDeletionRequest request;
        private final long first;
        private final long last;

        // These results reach the event loop through the completion queue.
        private boolean erasesDeadline;
        private ReceiptEraser.Outcome receipts = ReceiptEraser.Outcome.NOTHING;

        Execution(
                Node node,
                @Nullable Account account,
                EventDeletionRequest request,
                long first,
                long last) {
            this.node = node;
            this.account = account;
            this.request = request;
            this.first = first;
            this.last = last;
        }

        Map<String, Long> optionalFields() {
            Map<String, Long> fields = new LinkedHashMap<>();
            fields.put("deadlines", erasesDeadline ? 1L : 0L);
            fields.put("receipts", (long) receipts.erased());
            fields.put("unchecked_events", receipts.uncheckedEvents());
            fields.values().removeIf(count -> count == 0);
            return fields;
        }

        @Nullable Stored withExplicitKey(String user) throws IOException {
            new ErasureKeyResolver(node, under(request.key())).checkExplicitKey();
            return erase(request, user);
        }

        @Nullable Stored withImpliedKeys(String user) throws IOException {
            List<PartitionKey> keys =
                    new ErasureKeyResolver(node, under(request.key())).impliedKeys();
            PartitionKey replyKey = keys.getLast();
            // A retry must not erase newer events under the key whose tombstone has no given id.
            if (keys.size() > 1 && !request.isRetry(node, replyKey)) {
                Stored stored = erase(requestUnder(keys.getFirst(), /* id= */ null), user);
                if (stored != null) {
                    stored.awaitVisibleOnAllNodes(node);
                }
            }
            return erase(requestUnder(replyKey, request.id()), user);
        }

        private @Nullable Stored erase(EventDeletionRequest keyed, String user) throws IOException {
            EraseTombstoneFactory factory = new EraseTombstoneFactory(keyed, first, last);
            User limits = account == null ? null : account.userIfRestricted();
            SnapshotEraser snapshots = new SnapshotEraser(node, user, limits, under(keyed.key()));
            ReceiptEraser receiptEraser = new ReceiptEraser(node, user, limits, under(keyed.key()));
            boolean[] isRetry = {true};
            Stored stored =
                    keyed.appendTombstone(
                            node,
                            user,
                            (reader, partitionId, watermark, _) -> {
                                isRetry[0] = false;
                                NewTombstone tombstone =
                                        tombstoneOf(factory, partitionId, watermark, user);
                                erasesDeadline =
                                        tombstone != null
                                                && factory.coversDeadline(
                                                        tombstone, reader, watermark);
                                snapshots.eraseBeforeStream(watermark);
                                receipts = receiptEraser.erase(partitionId, watermark);
                                return receipts.remaining().isEmpty()
                                        ? tombstone
                                        : repeatableTombstone(
                                                keyed.key(), partitionId, watermark, user);
                            });
            if (stored != null) {
                snapshots.eraseAfterStream(stored);
                if (isRetry[0]) {
                    receipts = recheckReceipts(keyed.key(), stored, user, limits);
                }
                if (!receipts.remaining().isEmpty()) {
                    stored.awaitVisibleOnAllNodes(node);
                    throw receiptEraser.errorFor(receipts);
                }
            }
            return stored;
        }

        /** Counts the unchecked events of a retry, whose client may have missed the first reply. */
        private ReceiptEraser.Outcome recheckReceipts(
                PartitionKey key, Stored stored, String user, @Nullable User limits)
                throws IOException {
            StreamErasure erased =
                    new StreamErasure(request.streamId(), key, first, stored.lastVersion());
            int partitionId = stored.partitionId();
            return new ReceiptEraser(node, user, limits, erased)
                    .erase(partitionId, node.reader().watermark(partitionId));
        }

        /**
         * Returns the tombstone of the range, or null if it needs none. Rejects a mistyped range.
         */
        private @Nullable NewTombstone tombstoneOf(
                EraseTombstoneFactory factory, int partitionId, long watermark, String user)
                throws IOException {
            if (first > last) {
                throw ArgumentCursor.invalidArgument(ErasureErrors.reversedRange(first, last));
            }
            NewTombstone tombstone =
                    factory.createTombstone(node.reader(), partitionId, watermark, user);
            if (tombstone != null) {
                return tombstone;
            }
            if (last == Long.MAX_VALUE) {
                return factory.forLostEvents(node, partitionId, watermark, user);
            }
            if (request.id() != null) {
                return null; // may repeat an erasure on a restored store that lacks the events
            }
            StreamId stream = request.streamId();
            long version = node.reader().streamVersion(stream, factory.request().key(), watermark);
            throw ArgumentCursor.invalidArgument(
                    ErasureErrors.beyondStream(stream.toString(), version));
        }

        /**
         * Omits the client's event id, which would make a repetition a duplicate without effect.
         */
        private @Nullable NewTombstone repeatableTombstone(
                PartitionKey key, int partitionId, long watermark, String user) throws IOException {
            EraseTombstoneFactory factory =
                    new EraseTombstoneFactory(requestUnder(key, /* id= */ null), first, last);
            return factory.createTombstone(node.reader(), partitionId, watermark, user);
        }

        private StreamErasure under(PartitionKey key) {
            return new StreamErasure(request.streamId(), key, first, last);
        }

        private EventDeletionRequest requestUnder(PartitionKey key, @Nullable EventId id) {
            return new EventDeletionRequest(request.streamId(), key, id, Tombstone.EVENT_NAME);
        }
    }
}
