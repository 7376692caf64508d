package io.sierra.storage.repair;

import io.sierra.protocol.id.OwnStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.Features;
import io.sierra.storage.MetaFile;
import io.sierra.storage.backup.BackupManifest;
import io.sierra.storage.backup.BackupManifest.SegmentCopy;
import io.sierra.storage.backup.BackupTarget;
import io.sierra.storage.backup.internal.BackupDirectoryLayout;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.internal.CloneId;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.read.StreamKey;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Opens a store for repair even if its {@code meta.json} is corrupt or missing. Every backup
 * manifest has a checksummed copy of the same fields, which is trusted if the existing segments
 * belong to the store that it names.
 *
 * <p>An interrupted restore also leaves no {@code meta.json}, but lacks data. So a directory
 * without the file must have every byte of the newest backup's segments.
 */
public final class MetaPatcher {
    private final Device device;
    private final BackupTarget backups;

    private MetaPatcher(Device device, BackupTarget backups) {
        this.device = device;
        this.backups = backups;
    }

    /**
     * Opens a data directory.
     *
     * @param backups empty to trust {@code meta.json}
     * @throws IOException if the directory holds no store, or its settings cannot be determined
     */
    public static StoreFiles open(Path directory, Optional<BackupTarget> backups)
            throws IOException {
        if (backups.isEmpty() || !Files.isDirectory(directory)) {
            return StoreFiles.open(directory);
        }
        return open(FileDevice.open(directory), backups.get());
    }

    /** Opens the store on a device and takes ownership of the device, closing it on failure. */
    public static StoreFiles open(Device device, BackupTarget backups) throws IOException {
        Optional<MetaFile> restored;
        try {
            restored = new MetaPatcher(device, backups).restored();
        } catch (IOException | RuntimeException e) {
            device.close();
            throw e;
        }
        return restored.isPresent()
                ? StoreFiles.of(device, restored.get())
                : StoreFiles.open(device);
    }

    /** Returns true if {@code meta.json} on disk must be rewritten. */
    static boolean isNeeded(StoreFiles store) throws IOException {
        return !MetaFile.readIfUndamaged(store.device()).equals(Optional.of(store.meta()));
    }

    /** Returns the correct contents of {@code meta.json} if they differ from the file. */
    private Optional<MetaFile> restored() throws IOException {
        List<BackupManifest> manifests = backups.contents().readable();
        if (manifests.isEmpty()
                || device.list("buckets").isEmpty()
                || !CloneId.matches(device, backups.device())) {
            return Optional.empty();
        }
        Optional<MetaFile> found = MetaFile.readIfUndamaged(device);
        MetaFile inBackup = manifests.getLast().store();
        if (found.filter(meta -> matchesBackup(meta, inBackup)).isPresent()
                || !areSegmentsOf(inBackup)) {
            return Optional.empty();
        }
        if (!device.exists(MetaFile.PATH)) {
            requireAllOf(manifests.getLast());
            if (device.exists(BackupDirectoryLayout.UNFINISHED_RESTORE)) {
                throw new IOException(
                        device.describe("")
                                + " holds "
                                + BackupDirectoryLayout.describeUnfinished(device));
            }
        }
        MetaFile meta = inBackup;
        for (String feature : featuresAfter(manifests.getLast())) {
            meta = meta.withAlso(feature);
        }
        return Optional.of(hasCompressedSegment(meta) ? meta.withAlso(Features.COMPRESSED) : meta);
    }

    private boolean hasCompressedSegment(MetaFile meta) throws IOException {
        for (int bucketId = 0; bucketId < meta.bucketCount(); bucketId++) {
            for (SegmentFile segment : StoreFiles.of(device, meta).segments(bucketId)) {
                if (segment.hasFrames()) {
                    try (DeviceFile file = device.openForReading(segment.id().dataFile())) {
                        if (file.compression() != null) {
                            return true;
                        }
                    }
                }
            }
        }
        return false;
    }

    /** Returns the features that the segments written after the backup need. */
    private Set<String> featuresAfter(BackupManifest backup) throws IOException {
        Set<String> features = new TreeSet<>();
        StoreFiles store = StoreFiles.of(device, backup.store());
        for (int bucketId = 0; bucketId < backup.store().bucketCount(); bucketId++) {
            int id = bucketId;
            int firstNew =
                    backup.segments().stream()
                            .filter(copy -> copy.bucketId() == id)
                            .mapToInt(SegmentCopy::segmentNumber)
                            .max()
                            .orElse(0);
            Set<StreamKey> strayStreams = new HashSet<>();
            for (SegmentFile segment : store.segments(bucketId)) {
                if (segment.hasFrames()) {
                    try (FrameWalk frames = store.walk(segment, _ -> {})) {
                        while (frames.nextValid()) {
                            if (takesOver(frames.frame(), strayStreams)) {
                                features.add(Features.TAKEOVERS);
                            }
                            if (segment.id().segmentNumber() >= firstNew) {
                                addFeatures(frames.frame(), features);
                            }
                        }
                    }
                }
            }
        }
        return features;
    }

    /**
     * Returns true if the frame continues a system stream that has a client's events, of any age.
     */
    private static boolean takesOver(FrameReader frame, Set<StreamKey> strayStreams) {
        boolean isFound = false;
        while (frame.kind().hasEvents() && frame.nextEvent()) {
            StreamId stream = frame.streamId();
            if (OwnStreams.isStrayKey(stream, frame.partitionKey())) {
                strayStreams.add(StreamKey.of(stream, frame.partitionId()));
            } else if (OwnStreams.contains(stream)) {
                isFound |= strayStreams.contains(StreamKey.of(stream, frame.partitionId()));
            }
        }
        frame.rewindEvents();
        return isFound;
    }

    private static void addFeatures(FrameReader frame, Set<String> features) {
        if (frame.hasLongStreamId()) {
            features.add(Features.LONG_IDS);
        }
        if (frame.kind() == FrameKind.TERM_START) {
            features.add(Features.REPLICAS);
        }
        Erasure tombstone = Erasure.in(frame);
        if (tombstone != null) {
            features.add(tombstone.expiry() == null ? Features.ERASURES : Features.EXPIRED);
        } else if (frame.kind().hasEvents()
                && frame.nextEvent()
                && OwnStreams.isOfRules(frame.streamId(), frame.partitionKey())) {
            features.add(Features.EXPIRED);
        }
    }

    /** Returns true if the file equals the backup's copy, except for features added later. */
    private static boolean matchesBackup(MetaFile meta, MetaFile inBackup) {
        return meta.features().containsAll(inBackup.features())
                && meta.with(inBackup.features()).equals(inBackup);
    }

    /** Returns true if at least one segment header names this store and none names another. */
    private boolean areSegmentsOf(MetaFile store) throws IOException {
        boolean hasMatch = false;
        for (String bucket : device.list("buckets")) {
            String segments = "buckets/" + bucket + "/segments";
            for (String name : device.list(segments)) {
                if (SegmentId.numberOf(name) < 0) {
                    continue;
                }
                Optional<SegmentHeader> header = headerOf(segments + "/" + name + "/data.evts");
                if (header.isPresent()) {
                    if (!header.get().isOfStore(store.storeId())
                            || header.get().segment().bucketId() >= store.bucketCount()) {
                        return false;
                    }
                    hasMatch = true;
                }
            }
        }
        return hasMatch;
    }

    private Optional<SegmentHeader> headerOf(String path) throws IOException {
        if (!device.exists(path)) {
            return Optional.empty();
        }
        ByteBuffer head = ByteBuffer.allocate(SegmentHeader.LENGTH_BYTES);
        try (DeviceFile file = device.openForReading(path)) {
            file.read(head, 0);
            return Optional.of(SegmentHeader.decode(head, path));
        } catch (CorruptSegmentException _) {
            return Optional.empty();
        }
    }

    private void requireAllOf(BackupManifest newest) throws IOException {
        for (SegmentCopy copy : newest.segments()) {
            String path =
                    new SegmentId(
                                    copy.bucketId(),
                                    copy.segmentNumber(),
                                    SegmentId.saltOf(newest.storeId()))
                            .dataFile();
            if (lengthOf(path) < copy.lengthBytes()) {
                throw new IOException(
                        "%s is missing, and %s is shorter than in backup %s, which indicates an interrupted restore: restore again into another directory"
                                .formatted(
                                        device.describe(MetaFile.PATH),
                                        device.describe(path),
                                        newest.id()));
            }
        }
    }

    private long lengthOf(String path) throws IOException {
        if (!device.exists(path)) {
            return 0;
        }
        try (DeviceFile file = device.openForReading(path)) {
            return file.size();
        }
    }
}
