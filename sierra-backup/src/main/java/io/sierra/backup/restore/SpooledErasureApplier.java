package io.sierra.backup.restore;

import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.RestoredStreamId;
import io.sierra.backup.SegmentContentHints;
import io.sierra.backup.restore.TombstoneSpool.SpooledTombstone;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.SegmentEraser;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstoneSet;
import io.sierra.storage.io.Device;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Rewrites restored segments without the contents that were erased after the backup. Reads these
 * erasures from a temporary file, the {@link TombstoneSpool}.
 */
public record SpooledErasureApplier(
        TombstoneSpool spool,
        BackupManifest manifest,
        SegmentContentHints preview,
        BackupListener listener) {
    /** Returns true if a segment has contents of any stream that an erasure names. */
    boolean mayConcern(SegmentCopy copy, Device device) throws IOException {
        SegmentId id = manifest.segmentIdOf(copy);
        for (int shard = 0; shard < spool.erasureShards(); shard++) {
            Set<StreamId> streams = erasuresIn(shard).streams;
            SegmentEraser eraser =
                    new SegmentEraser(
                            id,
                            event -> streams.contains(event.streamId()),
                            /* isObsolete= */ _ -> false);
            if (!streams.isEmpty()
                    && eraser.needsRewrite(
                            device.openForReading(id.dataFile()), copy.lengthBytes())) {
                return true;
            }
        }
        return false;
    }

    /** Removes the erased contents from the restored segments; returns true if there were any. */
    public boolean applyTo(List<SegmentCopy> segments, Device device) throws IOException {
        long nowNanos = TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis());
        boolean isChanged = false;
        for (int shard = 0; shard < spool.erasureShards(); shard++) {
            ShardErasures erasures = erasuresIn(shard);
            for (SegmentCopy copy : segments) {
                isChanged |=
                        !erasures.all.isEmpty()
                                && preview.mayContainStreamsOf(
                                        manifest.segmentIdOf(copy), erasures.all)
                                && apply(erasures, copy, device, nowNanos);
            }
        }
        return isChanged;
    }

    /** The erasures of one shard of the spool. */
    private static final class ShardErasures {
        private final TombstoneSet exact = new TombstoneSet();

        /** These ranges may span a stream that has the same id and another partition key. */
        private final Map<RestoredStreamId, List<Tombstone>> widened = new HashMap<>();

        private final Set<StreamId> streams = new HashSet<>();
        private final List<Tombstone> all = new ArrayList<>();

        void add(SpooledTombstone tombstone) {
            all.add(tombstone.erasure());
            streams.add(tombstone.erasure().streamId());
            if (tombstone.covered().equals(tombstone.erasure())) {
                exact.add(tombstone.covered().withNumber(all.size()));
            } else {
                widened.computeIfAbsent(tombstone.stream(), _ -> new ArrayList<>(1))
                        .add(tombstone.covered());
            }
        }

        boolean covers(FrameReader event) {
            var stream =
                    new RestoredStreamId(
                            event.partitionId(), event.streamId(), event.partitionKey());
            for (Tombstone range : widened.getOrDefault(stream, List.of())) {
                if (range.firstVersion() <= event.streamVersion()
                        && event.streamVersion() <= range.lastVersion()
                        && event.partitionSequence() <= range.lastSequence()) {
                    return true;
                }
            }
            return exact.covers(event);
        }
    }

    private ShardErasures erasuresIn(int shard) throws IOException {
        ShardErasures erasures = new ShardErasures();
        Set<SpooledTombstone> distinct = new HashSet<>();
        spool.read(
                shard,
                spool.erasureShards(),
                tombstone -> {
                    if (tombstone.erasure().expiry() == null && distinct.add(tombstone)) {
                        erasures.add(tombstone);
                    }
                },
                _ -> {});
        return erasures;
    }

    private boolean apply(ShardErasures erasures, SegmentCopy copy, Device device, long nowNanos)
            throws IOException {
        try {
            return rewrite(erasures, copy, device, nowNanos);
        } catch (CorruptSegmentException e) {
            if (copy.corruptions().isEmpty()) {
                throw e;
            }
            listener.onDeletionSkipped(
                    "cannot erase events from a corrupt file: " + e.getMessage());
            return false;
        }
    }

    private boolean rewrite(ShardErasures erasures, SegmentCopy copy, Device device, long nowNanos)
            throws IOException {
        SegmentId id = manifest.segmentIdOf(copy);
        SegmentEraser eraser =
                new SegmentEraser(id, erasures::covers, /* isObsolete= */ _ -> false);
        if (!copy.corruptions().isEmpty()) {
            var _ = eraser.withCorruptFramesRetained();
        }
        boolean isNeeded =
                eraser.needsRewrite(device.openForReading(id.dataFile()), copy.lengthBytes());
        if (isNeeded) {
            RestoreDirectory.rewrite(device, id, copy.lengthBytes(), eraser, nowNanos);
        }
        return isNeeded;
    }
}
