package io.sierra.server.commands.events;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.access.Account;
import io.sierra.server.access.User;
import io.sierra.server.commands.events.EraseCommand.EraseTombstoneFactory;
import io.sierra.server.commands.events.StreamOrder.Stored;
import io.sierra.storage.backup.internal.IdFile;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.internal.SnapshotStreamNaming;
import io.sierra.storage.read.EraseOrder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Erases the snapshots that precede the tombstone of a whole stream, with a second tombstone. The
 * position of the first tombstone fixes the range, so a retry completes an interrupted erasure and
 * erases no newer snapshot.
 *
 * @param account the requesting user, who must be allowed to append to the snapshot stream
 */
record SnapshotEraser(Node node, @Nullable Account account, EraseTombstoneFactory requested)
        implements StreamOrder.FollowUp {

    @Override
    public @Nullable Stored store(Stored first, String user) throws IOException {
        StreamOrder base = requested.order();
        StreamId snapshots =
                SnapshotStreamNaming.erasedWith(
                        base.streamId(), requested.first(), requested.last());
        User limits = account == null ? null : account.limits();
        if (snapshots == null || (limits != null && !limits.mayAppendTo(snapshots))) {
            return null;
        }
        EventId id = base.id() == null ? null : derivedId(first.id(), base.key().hash());
        StreamOrder order = new StreamOrder(snapshots, base.key(), id, Erasure.EVENT_NAME);
        EraseTombstoneFactory factory = new EraseTombstoneFactory(order, 0, Long.MAX_VALUE);
        long end = first.partitionSequence();
        return order.store(
                node,
                user,
                (reader, partitionId, _, _) -> {
                    EraseOrder tombstone = factory.make(reader, partitionId, end, user);
                    return tombstone == null && mayHaveLostSnapshots()
                            ? factory.forLostEvents(node, partitionId, end, user)
                            : tombstone;
                });
    }

    /** Returns true if a backup may have snapshots that this node has never seen or has lost. */
    private boolean mayHaveLostSnapshots() throws IOException {
        Path directory = Path.of(node.status().directory());
        return SnapshotStreamNaming.baseOf(requested.order().streamId()) == null
                && (IdFile.HISTORY.of(directory).isPresent()
                        || IdFile.LOSS.of(directory).isPresent());
    }

    private static EventId derivedId(EventId first, int keyHash) {
        UUID digest = UUID.nameUUIDFromBytes(("snapshots of " + first).getBytes(UTF_8));
        ByteBuffer bytes =
                ByteBuffer.allocate(2 * Long.BYTES)
                        .putLong(digest.getMostSignificantBits())
                        .putLong(digest.getLeastSignificantBits());
        return EventId.derive(bytes.array(), keyHash);
    }
}
