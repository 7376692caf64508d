package io.sierra.server.commands.events;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.access.User;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.LatestEnd;
import io.sierra.server.commands.events.EventDeletionRequest.Stored;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.storage.erase.SnapshotStreamNaming;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.meta.HistoryIdFile;
import io.sierra.storage.read.NewTombstone;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.SnapshotFinder;
import io.sierra.storage.read.StreamErasure;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Erases the snapshots (saved aggregate states) of a stream that {@code EERASE} erases. Their
 * tombstones precede the stream's, so that no failure or crash leaves the snapshots of erased
 * events. All methods block.
 *
 * @param limits the requesting user's permissions; null if the user is unrestricted
 */
record SnapshotEraser(Node node, String user, @Nullable User limits, StreamErasure erasure) {

    /** Erases the snapshots under both keys, or throws before it has erased any. */
    void eraseBeforeStream(long watermark) throws IOException {
        StreamId snapshots = erasure.affectedSnapshotStream(node.reader(), watermark);
        if (snapshots == null) {
            return;
        }
        PartitionKey ownKey = node.keyRule().keyOf(snapshots);
        List<ScanRange> underOwnKey =
                ownKey.equals(erasure.key()) || isDefaultKeyUsedByAnotherStream()
                        ? List.of()
                        : finder(snapshots, ownKey, LatestEnd.awaitWatermark(node, ownKey))
                                .snapshotVersionRanges();
        if (!underOwnKey.isEmpty()
                || finder(snapshots, erasure.key(), watermark).hasReadableEvent()) {
            requirePermission(snapshots);
            requireDispensable(watermark, underOwnKey.isEmpty() ? erasure.key() : ownKey);
        }
        for (ScanRange versions : underOwnKey) {
            EraseTombstoneFactory factory =
                    factory(snapshots, ownKey, versions.first(), versions.last());
            awaitVisible(factory.request().appendTombstone(node, user, factory));
        }
        eraseUpTo(snapshots, watermark);
    }

    /**
     * Erases the snapshots that clients have stored in the meantime. A retry erases none that is
     * newer than the stream's tombstone.
     */
    void eraseAfterStream(Stored tombstone) throws IOException {
        long end = tombstone.partitionSequence();
        StreamId snapshots = erasure.affectedSnapshotStream(node.reader(), end);
        if (snapshots != null && finder(snapshots, erasure.key(), end).hasReadableEvent()) {
            requirePermission(snapshots);
            requireDispensable(node.reader().watermark(tombstone.partitionId()), erasure.key());
            eraseUpTo(snapshots, end);
        }
    }

    /** Snapshots without a key belong to the stream without a key, if there is one. */
    private boolean isDefaultKeyUsedByAnotherStream() throws IOException {
        StreamId stream = erasure.streamId();
        PartitionKey defaultKey = node.keyRule().keyOf(stream);
        return !defaultKey.equals(erasure.key())
                && node.reader()
                                .streamVersion(
                                        stream,
                                        defaultKey,
                                        LatestEnd.awaitWatermark(node, defaultKey))
                        >= 0;
    }

    private void requirePermission(StreamId snapshots) {
        if (limits != null && !limits.mayAppendTo(snapshots)) {
            throw new CommandRejectedException(
                    "NOPERM the stream has snapshots, so this command needs permission to append to"
                            + " the stream "
                            + snapshots);
        }
    }

    private void requireDispensable(long watermark, PartitionKey snapshotKey) throws IOException {
        try {
            erasure.requireSnapshotsErasable(node.reader(), watermark, snapshotKey);
        } catch (IllegalArgumentException e) {
            throw ArgumentCursor.invalidArgument(String.valueOf(e.getMessage()));
        }
    }

    /** Erases the snapshots under the stream's key that precede a partition sequence. */
    private void eraseUpTo(StreamId snapshots, long end) throws IOException {
        EraseTombstoneFactory factory = factory(snapshots, erasure.key(), 0, Long.MAX_VALUE);
        EventDeletionRequest.Maker upToEnd =
                (reader, partitionId, _, _) -> {
                    NewTombstone tombstone =
                            factory.createTombstone(reader, partitionId, end, user);
                    return tombstone == null && mayHaveLostSnapshots()
                            ? factory.forLostEvents(node, partitionId, end, user)
                            : tombstone;
                };
        awaitVisible(factory.request().appendTombstone(node, user, upToEnd));
    }

    /** Returns true if a backup may have snapshots that this node has never seen or has lost. */
    private boolean mayHaveLostSnapshots() throws IOException {
        Path directory = node.storeStatus().dataDirectory();
        return SnapshotStreamNaming.baseStreamOf(erasure.streamId()) == null
                && (HistoryIdFile.HISTORY.read(directory).isPresent()
                        || HistoryIdFile.LOSS.read(directory).isPresent());
    }

    private void awaitVisible(@Nullable Stored tombstone) {
        if (tombstone != null) {
            tombstone.awaitVisibleOnAllNodes(node);
        }
    }

    private SnapshotFinder finder(StreamId snapshots, PartitionKey key, long watermark) {
        return new SnapshotFinder(node.reader(), snapshots, key, watermark);
    }

    private static EraseTombstoneFactory factory(
            StreamId snapshots, PartitionKey key, long first, long last) {
        return new EraseTombstoneFactory(
                new EventDeletionRequest(snapshots, key, /* id= */ null, Tombstone.EVENT_NAME),
                first,
                last);
    }
}
