package io.sierra.server.commands.events;

import io.sierra.cluster.Node;
import io.sierra.protocol.event.internal.Deadline;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.Client;
import io.sierra.server.commands.ServerCommand;
import io.sierra.server.commands.Words;
import io.sierra.server.connection.Request;
import io.sierra.server.groups.PositionStreams;
import io.sierra.storage.backup.internal.IdFile;
import io.sierra.storage.deadline.internal.PendingDeadline;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.OrderFields;
import io.sierra.storage.read.EraseOrder;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.PartitionFailedException;
import io.sierra.storage.read.PartitionLoadingException;
import io.sierra.storage.read.internal.CheckpointStreamNaming;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * {@code EERASE <stream_id> <start> <end> [PARTITION_KEY <uuid>] [EVENT_ID <uuid>]}: permanently
 * erases the contents of a range of events. The range {@code - +} includes the stream's snapshots.
 */
public final class EraseCommand implements ServerCommand {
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
        StreamOrder order = StreamOrder.take(words, streamId, Erasure.EVENT_NAME);
        EraseTombstoneFactory factory = new EraseTombstoneFactory(order, first, last);
        AtomicBoolean erasesDeadline = new AtomicBoolean();
        return order.request(
                client,
                (reader, partitionId, watermark, user) -> {
                    EraseOrder tombstone = factory.make(reader, partitionId, watermark, user);
                    if (tombstone == null && last == Long.MAX_VALUE) {
                        tombstone =
                                factory.forLostEvents(client.node(), partitionId, watermark, user);
                    }
                    erasesDeadline.set(
                            tombstone != null
                                    && factory.coversDeadline(tombstone, reader, watermark));
                    return tombstone;
                },
                new SnapshotEraser(client.node(), client.access().account(), factory),
                (stored, out) -> order.write(stored, erasesDeadline.get(), out));
    }

    record EraseTombstoneFactory(StreamOrder order, long first, long last)
            implements StreamOrder.Maker {
        @Override
        public @Nullable EraseOrder make(
                EventReader reader, int partitionId, long watermark, String user)
                throws IOException {
            StreamId streamId = order.streamId();
            long positions =
                    PositionStreams.newestPositions(reader, streamId, order.key(), watermark);
            if (first >= positions
                    && last >= first
                    && first <= reader.streamVersion(streamId, order.key(), watermark)) {
                throw Words.invalidArgument(
                        "event %d of stream %s%s: it is the latest checkpoint of a consumer group or processor, so only earlier events can be erased"
                                .formatted(first, streamId, PositionStreams.STAYS));
            }
            EraseOrder tombstone =
                    EraseOrder.includingTrimmed(
                            reader,
                            partitionId,
                            streamId,
                            order.key(),
                            watermark,
                            first,
                            positions == Long.MAX_VALUE ? last : Math.min(last, positions - 1),
                            order.id(),
                            user);
            return tombstone != null
                    ? tombstone
                    : forDeadlinesOnly(reader, partitionId, watermark, user);
        }

        /** Returns true if the leader erases a pending deadline along with the tombstone. */
        boolean coversDeadline(EraseOrder tombstone, EventReader reader, long watermark)
                throws IOException {
            StreamId stream = order.streamId();
            PendingDeadline pending =
                    Deadline.isAllowedOn(stream)
                            ? PendingDeadline.find(
                                    reader, Deadline.recordStreamOf(stream), order.key(), watermark)
                            : null;
            return pending != null && pending.streamVersion() <= tombstone.lastVersion();
        }

        /**
         * Returns a tombstone with an empty range if the stream has deadline records but no events.
         * The leader erases the records along with it.
         */
        @Nullable EraseOrder forDeadlinesOnly(
                EventReader reader, int partitionId, long watermark, String user)
                throws IOException {
            StreamId stream = order.streamId();
            PartitionKey key = order.key();
            if (!Deadline.isAllowedOn(stream)
                    || reader.firstVersion(Deadline.recordStreamOf(stream), key, watermark) < 0) {
                return null;
            }
            long end = Math.max(0, reader.streamVersion(stream, key, watermark)) + 1;
            if (first >= end || last < end - 1) {
                return null;
            }
            return empty(end, partitionId, watermark, user);
        }

        /**
         * Returns a tombstone with an empty range, for events that only a backup may have. A node
         * cannot rule out such events, because another node may have been restored or repaired.
         */
        @Nullable EraseOrder forLostEvents(Node node, int partitionId, long watermark, String user)
                throws IOException {
            StreamId stream = order.streamId();
            EventReader reader = node.reader();
            if (first > 0
                    && reader.firstVersion(stream, order.key(), watermark) >= 0
                    && !mayStartAtALostEvent(node, watermark)) {
                return null; // consumers would apply the tombstone to the stream's remaining events
            }
            boolean hasOtherKey =
                    reader.streamVersion(stream, order.key(), watermark) < 0
                            && existsIn(node, partitionId, watermark);
            EraseOrder tombstone = empty(/* endVersion= */ 1, partitionId, watermark, user);
            return hasOtherKey
                            || CheckpointStreamNaming.contains(stream.toString())
                            || coversDeadline(tombstone, reader, watermark)
                    ? null
                    : tombstone;
        }

        /**
         * Returns true if this node has accepted a loss, and the range starts at the next version.
         */
        private boolean mayStartAtALostEvent(Node node, long watermark) throws IOException {
            return first
                            == node.reader().streamVersion(order.streamId(), order.key(), watermark)
                                    + 1
                    && IdFile.LOSS.of(Path.of(node.status().directory())).isPresent();
        }

        private boolean existsIn(Node node, int partitionId, long watermark) throws IOException {
            long[] watermarks = new long[node.partitioning().partitionCount()];
            watermarks[partitionId] = watermark;
            try {
                return node.reader().hasStream(order.streamId(), watermarks);
            } catch (PartitionLoadingException | PartitionFailedException e) {
                if (node.failureOf(partitionId) != null) {
                    throw e;
                }
                return false; // only other partitions are unavailable
            }
        }

        private EraseOrder empty(long endVersion, int partitionId, long watermark, String user) {
            Erasure erasure =
                    new Erasure(
                            partitionId,
                            0,
                            0,
                            0,
                            order.streamId(),
                            endVersion,
                            endVersion - 1,
                            watermark,
                            watermark - 1);
            // An import would apply a from_version of 0 to the stream's next event.
            long from = first == 0 ? -1 : first;
            long end = last == Long.MAX_VALUE ? watermark : -1;
            return EraseOrder.of(
                    erasure,
                    order.id(),
                    OrderFields.writeErasure(erasure, order.key(), user, from, end));
        }
    }
}
