package io.sierra.storage.read;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.protocol.version.ErasureErrors;
import io.sierra.storage.erase.SnapshotStreamNaming;
import io.sierra.storage.erase.Tombstone;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A request to erase a range of a stream's versions. Decides what the erasure means for the
 * stream's snapshots, for the server and for the embedded store.
 *
 * @param lastVersion inclusive; {@link Long#MAX_VALUE} for a range without an end
 */
public record StreamErasure(
        StreamId streamId, PartitionKey key, long firstVersion, long lastVersion) {

    /** Returns true if the range covers every version that the stream has or will have. */
    public boolean coversAllVersions() {
        return firstVersion == 0 && lastVersion == Long.MAX_VALUE;
    }

    /** Returns the stream of snapshots that may repeat the erased contents, or null. */
    public @Nullable StreamId affectedSnapshotStream(EventReader reader, long watermark)
            throws IOException {
        return SystemStreamKind.of(streamId.toString()) == null
                        && (coversAllVersions() || coversContents(reader, watermark))
                ? SnapshotStreamNaming.snapshotStreamOf(streamId)
                : null;
    }

    /**
     * Returns true if the range has a version that ever had contents. An import stores a
     * placeholder for an event that was erased before the export.
     */
    private boolean coversContents(EventReader reader, long watermark) throws IOException {
        long last = Math.min(lastVersion, reader.streamVersion(streamId, key, watermark));
        long[] next = {firstVersion};
        if (firstVersion <= last) {
            var _ =
                    reader.scanStream(
                            streamId,
                            key,
                            firstVersion,
                            last,
                            Long.MAX_VALUE,
                            watermark,
                            event -> {
                                boolean skips =
                                        event.streamVersion() == next[0] && isPlaceholder(event);
                                next[0] += skips ? 1 : 0;
                                return skips;
                            });
        }
        return next[0] <= last;
    }

    private static boolean isPlaceholder(EventView event) {
        return new String(event.storedName(), UTF_8).equals(Tombstone.ERASED_NAME)
                && EventFieldCopier.payloadOf(event).length == 0
                && EventFieldCopier.metadataOf(event).length == 0;
    }

    /**
     * Checks that the stream can do without its snapshots. Call only if it has any.
     *
     * @param snapshotKey a key under which the stream has snapshots, for the error message
     * @throws IllegalArgumentException if the range spares a part of a stream that was trimmed
     */
    public void requireSnapshotsErasable(
            EventReader reader, long watermark, PartitionKey snapshotKey) throws IOException {
        long start = reader.generationStartVersion(streamId, key, watermark);
        long last = reader.streamVersion(streamId, key, watermark);
        boolean coversAll = firstVersion <= start && lastVersion >= last;
        if (!coversAll && start <= last && reader.firstVersion(streamId, key, watermark) != start) {
            throw new IllegalArgumentException(
                    ErasureErrors.snapshotsNeeded(streamId.toString(), snapshotKey));
        }
    }
}
