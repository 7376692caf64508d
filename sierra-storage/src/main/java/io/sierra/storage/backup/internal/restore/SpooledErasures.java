package io.sierra.storage.backup.internal.restore;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.backup.BackupListener;
import io.sierra.storage.backup.BackupManifest;
import io.sierra.storage.backup.BackupManifest.SegmentCopy;
import io.sierra.storage.backup.internal.restore.TombstoneSpool.Tombstone;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.Erasures;
import io.sierra.storage.erase.SegmentEraser;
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

/** Applies the erasures in a spool to the restored segments of a backup. */
public record SpooledErasures(
        TombstoneSpool spool,
        BackupManifest manifest,
        SegmentPreview preview,
        BackupListener listener) {
    /** Returns true if a segment has contents of any stream that an erasure names. */
    boolean mayConcern(SegmentCopy copy, Device device) throws IOException {
        SegmentId id = manifest.idOf(copy);
        for (int shard = 0; shard < spool.erasureShards(); shard++) {
            Set<StreamId> streams = erasuresIn(shard).streams;
            SegmentEraser eraser =
                    new SegmentEraser(
                            id,
                            event -> streams.contains(event.streamId()),
                            /* isObsolete= */ _ -> false);
            if (!streams.isEmpty()
                    && eraser.isNeeded(device.openForReading(id.dataFile()), copy.lengthBytes())) {
                return true;
            }
        }
        return false;
    }

    /** Removes the erased contents from the restored segments; returns true if there were any. */
    public boolean applyTo(List<SegmentCopy> segments, Device device) throws IOException {
        long nowNanos = TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis());
        boolean isChanged = false;
        int count = 0;
        for (int shard = 0; shard < spool.erasureShards(); shard++) {
            ShardErasures erasures = erasuresIn(shard);
            count += erasures.all.size();
            for (SegmentCopy copy : segments) {
                isChanged |=
                        !erasures.all.isEmpty()
                                && preview.mayHoldStreamsOf(manifest.idOf(copy), erasures.all)
                                && apply(erasures, copy, device, nowNanos);
            }
        }
        if (count > 0) {
            listener.erased(count);
        }
        return isChanged;
    }

    /** The erasures of one shard of the spool. */
    private static final class ShardErasures {
        private final Erasures exact = new Erasures();

        /** These ranges may span a stream that has the same id and another partition key. */
        private final Map<RestoredStream, List<Erasure>> widened = new HashMap<>();

        private final Set<StreamId> streams = new HashSet<>();
        private final List<Erasure> all = new ArrayList<>();

        void add(Tombstone tombstone) {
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
                    new RestoredStream(event.partitionId(), event.streamId(), event.partitionKey());
            for (Erasure range : widened.getOrDefault(stream, List.of())) {
                if (range.firstVersion() <= event.streamVersion()
                        && event.streamVersion() <= range.lastVersion()
                        && event.partitionSequence() <= range.lastSequence()) {
                    return true;
                }
            }
            return exact.concern(event);
        }
    }

    private ShardErasures erasuresIn(int shard) throws IOException {
        ShardErasures erasures = new ShardErasures();
        Set<Tombstone> distinct = new HashSet<>();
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
            if (copy.damages().isEmpty()) {
                throw e;
            }
            listener.skipped("cannot erase events from a corrupt file: " + e.getMessage());
            return false;
        }
    }

    private boolean rewrite(ShardErasures erasures, SegmentCopy copy, Device device, long nowNanos)
            throws IOException {
        SegmentId id = manifest.idOf(copy);
        SegmentEraser eraser =
                new SegmentEraser(id, erasures::covers, /* isObsolete= */ _ -> false);
        if (!copy.damages().isEmpty()) {
            var _ = eraser.passingDamage();
        }
        boolean isNeeded =
                eraser.isNeeded(device.openForReading(id.dataFile()), copy.lengthBytes());
        if (isNeeded) {
            RestoreDirectory.rewrite(device, id, copy.lengthBytes(), eraser, nowNanos);
        }
        return isNeeded;
    }
}
