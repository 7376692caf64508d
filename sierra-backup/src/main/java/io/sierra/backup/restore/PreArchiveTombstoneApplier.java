package io.sierra.backup.restore;

import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.SegmentContentHints;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.PathRemappingDevice;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import java.io.Closeable;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Applies, during a restore, the erasures (deletions of event contents) that happened after the
 * backup to one restored segment, so that the erased contents never reach cold storage. It runs
 * while the rest of the store is not restored yet, and searches the backup target for these
 * erasures at the first use.
 *
 * <p>The erasures of another chain of deltas can be matched only with the complete store, so this
 * class only detects the segments that such erasures may concern.
 */
public final class PreArchiveTombstoneApplier implements ColdStorageMover.Eraser, Closeable {
    private final BackupTarget source;
    private final BackupManifest backup;
    private final Device device;
    private final PostBackupDeletionPolicy deletions;
    private final boolean hasDeltas;
    private final Device view;
    private final TombstoneSpool spool;
    private final TombstoneSpool undecided;
    private boolean hasScanned;
    private final Set<SegmentId> erased = new HashSet<>();

    public PreArchiveTombstoneApplier(
            BackupTarget source,
            BackupManifest backup,
            Device device,
            PostBackupDeletionPolicy deletions,
            boolean hasDeltas,
            int shardRecords) {
        this.source = source;
        this.backup = backup;
        this.device = device;
        this.deletions = deletions;
        this.hasDeltas = hasDeltas;
        this.view = new BackupView(device, source.device(), backup);
        this.spool = new TombstoneSpool(view, shardRecords);
        this.undecided =
                new TombstoneSpool(
                        new PathRemappingDevice(device, path -> path + "-undecided"), shardRecords);
    }

    /** Reads the segments from the target, and gives temporary files names of their own. */
    private static final class BackupView extends PathRemappingDevice {
        private final Device target;
        private final Map<String, String> files = new HashMap<>();

        BackupView(Device store, Device target, BackupManifest backup) {
            super(store, path -> path.startsWith(TombstoneSpool.PATH) ? path + "-early" : path);
            this.target = target;
            for (SegmentCopy copy : backup.segments()) {
                files.put(backup.segmentIdOf(copy).dataFile(), copy.file());
            }
        }

        @Override
        public boolean exists(String path) throws IOException {
            return inTarget(path).isPresent() || super.exists(path);
        }

        @Override
        public DeviceFile openForReading(String path) throws IOException {
            Optional<String> file = inTarget(path);
            return file.isPresent()
                    ? target.openForReading(file.get())
                    : super.openForReading(path);
        }

        private Optional<String> inTarget(String path) throws IOException {
            String file = files.getOrDefault(path, "");
            return !file.isEmpty() && target.exists(file) ? Optional.of(file) : Optional.empty();
        }
    }

    /** Erases from an intact, sealed segment. Returns false if further erasures may follow. */
    @Override
    public boolean applyTo(SegmentId segment) throws IOException {
        if (deletions == PostBackupDeletionPolicy.NONE) {
            return true;
        }
        if (!hasScanned) {
            scan();
        }
        SegmentCopy local =
                SegmentCopy.of(
                        segment,
                        segment.dataFile(),
                        SegmentHeader.read(device, segment.next(), backup.storeId())
                                .previousDataEnd(),
                        /* sha256= */ "",
                        /* corruptions= */ List.of());
        if (new SpooledErasureApplier(spool, backup, SegmentContentHints.NONE, BackupListener.NONE)
                .applyTo(List.of(local), device)) {
            erased.add(segment);
        }
        return !new SpooledErasureApplier(
                        undecided, backup, SegmentContentHints.NONE, BackupListener.NONE)
                .mayConcern(local, device);
    }

    private void scan() throws IOException {
        if (hasDeltas) {
            scannerInto(spool).scanOwnChain();
            scannerInto(undecided).scanOtherChains();
        } else {
            scannerInto(spool).scanAll();
        }
        hasScanned = true;
    }

    /** The scanner reports nothing, because the final search finds the same problems. */
    private PostBackupTombstoneScanner scannerInto(TombstoneSpool found) throws IOException {
        return new PostBackupTombstoneScanner(
                source,
                view,
                backup,
                BackupListener.NONE,
                PostBackupDeletionPolicy.ERASURES,
                found,
                _ -> {});
    }

    public boolean hasErasedEvents() {
        return !erased.isEmpty();
    }

    Set<SegmentId> erasedSegments() {
        return erased;
    }

    @Override
    public void close() throws IOException {
        try (undecided) {
            spool.close();
        }
    }
}
