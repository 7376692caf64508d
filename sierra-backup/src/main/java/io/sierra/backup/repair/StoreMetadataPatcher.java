package io.sierra.backup.repair;

import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.BackupTarget;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.meta.BackupDirectoryLayout;
import io.sierra.storage.meta.CloneId;
import io.sierra.storage.meta.DataDirectory;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.StoreMetadata;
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
public final class StoreMetadataPatcher {
    private final Device device;
    private final BackupTarget backups;

    private StoreMetadataPatcher(Device device, BackupTarget backups) {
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
        return open(DataDirectory.open(directory), backups.get());
    }

    /** Opens the store on a device and takes ownership of the device, closing it on failure. */
    public static StoreFiles open(Device device, BackupTarget backups) throws IOException {
        Optional<StoreMetadata> restored;
        try {
            restored = new StoreMetadataPatcher(device, backups).restored();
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
        return !StoreMetadata.readIfIntact(store.device()).equals(Optional.of(store.metadata()));
    }

    /** Returns the correct contents of {@code meta.json} if they differ from the file. */
    private Optional<StoreMetadata> restored() throws IOException {
        List<BackupManifest> manifests = backups.readContents().readable();
        if (manifests.isEmpty()
                || device.list("buckets").isEmpty()
                || !CloneId.matches(device, backups.device())) {
            return Optional.empty();
        }
        Optional<StoreMetadata> found = StoreMetadata.readIfIntact(device);
        StoreMetadata inBackup = manifests.getLast().store();
        if (found.filter(meta -> matchesBackup(meta, inBackup)).isPresent()
                || !areSegmentsOf(inBackup)) {
            return Optional.empty();
        }
        if (!device.exists(StoreMetadata.PATH)) {
            requireAllOf(manifests.getLast());
            if (device.exists(BackupDirectoryLayout.UNFINISHED_RESTORE)) {
                throw new IOException(
                        device.describe("")
                                + " holds "
                                + BackupDirectoryLayout.describeUnfinishedRestore(device));
            }
        }
        StoreMetadata meta = inBackup;
        for (String feature : featuresAfter(manifests.getLast())) {
            meta = meta.withAddedFeature(feature);
        }
        return Optional.of(
                hasCompressedSegment(meta)
                        ? meta.withAddedFeature(FormatFeatures.COMPRESSED)
                        : meta);
    }

    private boolean hasCompressedSegment(StoreMetadata meta) throws IOException {
        for (int bucketId = 0; bucketId < meta.bucketCount(); bucketId++) {
            for (SegmentFile segment : StoreFiles.of(device, meta).segments(bucketId)) {
                if (segment.hasFrames()) {
                    try (DeviceFile file = device.openForReading(segment.id().dataFile())) {
                        if (file.compressedSegment() != null) {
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
            int firstNew =
                    backup.segmentsOf(bucketId).stream()
                            .mapToInt(SegmentCopy::segmentNumber)
                            .max()
                            .orElse(0);
            Set<StreamKey> strayStreams = new HashSet<>();
            for (SegmentFile segment : store.segments(bucketId)) {
                if (segment.hasFrames()) {
                    try (FrameWalk frames = store.walkFrames(segment, _ -> {})) {
                        while (frames.nextValid()) {
                            if (takesOver(frames.frame(), strayStreams)) {
                                features.add(FormatFeatures.TAKEOVERS);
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
            if (SystemStreams.isStrayKey(stream, frame.partitionKey())) {
                strayStreams.add(StreamKey.of(stream, frame.partitionId()));
            } else if (SystemStreams.contains(stream)) {
                isFound |= strayStreams.contains(StreamKey.of(stream, frame.partitionId()));
            }
        }
        frame.rewindEvents();
        return isFound;
    }

    private static void addFeatures(FrameReader frame, Set<String> features) {
        if (frame.hasLongStreamId()) {
            features.add(FormatFeatures.LONG_IDS);
        }
        if (frame.kind() == FrameKind.TERM_START) {
            features.add(FormatFeatures.REPLICAS);
        }
        Tombstone tombstone = Tombstone.readFrom(frame);
        if (tombstone != null) {
            features.add(
                    tombstone.expiry() == null ? FormatFeatures.ERASURES : FormatFeatures.EXPIRED);
        } else if (frame.kind().hasEvents()
                && frame.nextEvent()
                && SystemStreams.isOfRules(frame.streamId(), frame.partitionKey())) {
            features.add(FormatFeatures.EXPIRED);
        }
    }

    /** Returns true if the file equals the backup's copy, except for features added later. */
    private static boolean matchesBackup(StoreMetadata meta, StoreMetadata inBackup) {
        return meta.features().containsAll(inBackup.features())
                && meta.withFeatures(inBackup.features()).equals(inBackup);
    }

    /** Returns true if at least one segment header names this store and none names another. */
    private boolean areSegmentsOf(StoreMetadata store) throws IOException {
        boolean hasMatch = false;
        for (String bucket : device.list("buckets")) {
            String segments = "buckets/" + bucket + "/segments";
            for (String name : device.list(segments)) {
                if (SegmentId.parseDirectoryName(name) < 0) {
                    continue;
                }
                Optional<SegmentHeader> header = headerOf(segments + "/" + name + "/data.evts");
                if (header.isPresent()) {
                    if (!header.get().belongsToStore(store.storeId())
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
            String path = newest.segmentIdOf(copy).dataFile();
            if (lengthOf(path) < copy.lengthBytes()) {
                throw new IOException(
                        "%s is missing, and %s is shorter than in backup %s, which indicates an interrupted restore: restore again into another directory"
                                .formatted(
                                        device.describe(StoreMetadata.PATH),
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
