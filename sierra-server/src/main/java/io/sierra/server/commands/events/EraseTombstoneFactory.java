package io.sierra.server.commands.events;

import io.sierra.cluster.Node;
import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.storage.deadline.PendingDeadline;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstonePayload;
import io.sierra.storage.meta.HistoryIdFile;
import io.sierra.storage.read.CheckpointStreamNaming;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.NewTombstone;
import io.sierra.storage.read.PartitionFailedException;
import io.sierra.storage.read.PartitionLoadingException;
import io.sierra.storage.read.StreamTrimOperation;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Builds the tombstone that erases the versions {@code first} to {@code last}, inclusive. */
record EraseTombstoneFactory(EventDeletionRequest request, long first, long last)
        implements EventDeletionRequest.Maker {
    @Override
    public @Nullable NewTombstone createTombstone(
            EventReader reader, int partitionId, long watermark, String user) throws IOException {
        StreamId streamId = request.streamId();
        long positions =
                CheckpointStreamNaming.recentCheckpointVersion(
                        /* count= */ 1, reader, streamId, request.key(), watermark);
        if (first >= positions
                && first <= reader.streamVersion(streamId, request.key(), watermark)) {
            throw ArgumentCursor.invalidArgument(
                    "event %d of stream %s%s: it is the latest checkpoint of a consumer group or processor, so only earlier events can be erased"
                            .formatted(first, streamId, StreamTrimOperation.CHECKPOINT_STAYS));
        }
        NewTombstone tombstone =
                NewTombstone.createErasureIncludingTrimmed(
                        reader,
                        partitionId,
                        streamId,
                        request.key(),
                        watermark,
                        first,
                        positions == Long.MAX_VALUE ? last : Math.min(last, positions - 1),
                        request.id(),
                        user);
        return tombstone != null
                ? tombstone
                : forDeadlinesOnly(reader, partitionId, watermark, user);
    }

    /** Returns true if the leader erases a pending deadline along with the tombstone. */
    boolean coversDeadline(NewTombstone tombstone, EventReader reader, long watermark)
            throws IOException {
        StreamId stream = request.streamId();
        PendingDeadline pending =
                Deadline.isAllowedOn(stream)
                        ? PendingDeadline.find(
                                reader, Deadline.recordStreamOf(stream), request.key(), watermark)
                        : null;
        return pending != null && pending.streamVersion() <= tombstone.lastVersion();
    }

    /**
     * Returns a tombstone with an empty range if the stream has deadline records but no events. The
     * leader erases the records along with it.
     */
    @Nullable NewTombstone forDeadlinesOnly(
            EventReader reader, int partitionId, long watermark, String user) throws IOException {
        StreamId stream = request.streamId();
        PartitionKey key = request.key();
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
    @Nullable NewTombstone forLostEvents(Node node, int partitionId, long watermark, String user)
            throws IOException {
        StreamId stream = request.streamId();
        EventReader reader = node.reader();
        if (first > 0
                && reader.firstVersion(stream, request.key(), watermark) >= 0
                && !mayStartAtALostEvent(node, watermark)) {
            return null; // consumers would apply the tombstone to the stream's remaining events
        }
        boolean hasOtherKey =
                reader.streamVersion(stream, request.key(), watermark) < 0
                        && existsIn(node, partitionId, watermark);
        NewTombstone tombstone = empty(/* endVersion= */ 1, partitionId, watermark, user);
        return hasOtherKey
                        || CheckpointStreamNaming.isCheckpointStream(stream.toString())
                        || coversDeadline(tombstone, reader, watermark)
                ? null
                : tombstone;
    }

    /** Returns true if this node has accepted a loss, and the range starts at the next version. */
    private boolean mayStartAtALostEvent(Node node, long watermark) throws IOException {
        return first
                        == node.reader().streamVersion(request.streamId(), request.key(), watermark)
                                + 1
                && HistoryIdFile.LOSS.read(node.storeStatus().dataDirectory()).isPresent();
    }

    private boolean existsIn(Node node, int partitionId, long watermark) throws IOException {
        long[] watermarks = new long[node.partitioning().partitionCount()];
        watermarks[partitionId] = watermark;
        try {
            return node.reader().hasStream(request.streamId(), watermarks);
        } catch (PartitionLoadingException | PartitionFailedException e) {
            if (node.failureOf(partitionId) != null) {
                throw e;
            }
            return false; // only other partitions are unavailable
        }
    }

    private NewTombstone empty(long endVersion, int partitionId, long watermark, String user) {
        Tombstone erasure =
                new Tombstone(
                        partitionId,
                        0,
                        0,
                        0,
                        request.streamId(),
                        endVersion,
                        endVersion - 1,
                        watermark,
                        watermark - 1,
                        /* expiry= */ null);
        // An import would apply a from_version of 0 to the stream's next event.
        long from = first == 0 ? -1 : first;
        long end = last == Long.MAX_VALUE ? watermark : -1;
        return NewTombstone.of(
                erasure,
                request.id(),
                TombstonePayload.encodeErasure(erasure, request.key(), user, from, end));
    }
}
