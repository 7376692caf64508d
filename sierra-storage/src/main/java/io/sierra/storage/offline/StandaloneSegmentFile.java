package io.sierra.storage.offline;

import io.sierra.storage.archive.ArchiveOwnerFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.io.FileWindow;
import io.sierra.storage.io.OsGeneratedFileFilter;
import io.sierra.storage.meta.BackupDirectoryLayout;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.ValidFrameFinder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** A segment file that is read by its path, without opening a store or a backup target. */
public record StandaloneSegmentFile(Path path, SegmentId id) {
    /** Reads the segment id from the file; throws CorruptSegmentException on a bad header. */
    public static StandaloneSegmentFile of(Path path) throws IOException {
        ByteBuffer head = ByteBuffer.allocate(SegmentHeader.LENGTH_BYTES);
        try (DeviceFile file = open(path)) {
            file.read(head, 0);
            return new StandaloneSegmentFile(
                    path, SegmentHeader.decode(head, file.name()).segment());
        }
    }

    /** Opens the segment's frames, using {@code name} in messages. */
    public FrameWalk walkFrames(String name, ScanProgress progress) throws IOException {
        DeviceFile file = open(path);
        progress.addPlannedBytes(file.size());
        FileWindow window = new FileWindow(file, progress, FileWindow.CHUNK_BYTES);
        return FrameWalk.ofSegmentCopy(new ValidFrameFinder(id, name, window));
    }

    private static DeviceFile open(Path path) throws IOException {
        try (Device directory = FileDevice.open(path.resolveSibling(""))) {
            return directory.openForReading(String.valueOf(path.getFileName()));
        }
    }

    /** Returns the partition positions at the segment's start, or empty if they are unreadable. */
    Optional<List<Position>> checkpoint() throws IOException {
        try (FrameWalk frames = walkFrames(path.toString(), ScanProgress.NONE)) {
            return frames.next()
                            && frames.corruptRange() == null
                            && frames.frame().kind() == FrameKind.CHECKPOINT
                    ? Optional.of(frames.frame().checkpoint())
                    : Optional.empty();
        }
    }

    /**
     * Finds this segment and its successors in the enclosing store, cold storage directory or
     * backup target. Each returned list is one consistent log.
     */
    public List<List<StandaloneSegmentFile>> findLogsContainingSegment() throws IOException {
        for (Path root = path.getParent(); root != null; root = root.getParent()) {
            List<StandaloneSegmentFile> log =
                    relatedSegmentsIn(ArchiveOwnerFile.ownerOf(root).orElse(root));
            if (!log.isEmpty()) {
                return List.of(log);
            }
            if (Files.exists(root.resolve(BackupDirectoryLayout.STORE_ID))) {
                // The copies come from different backups, so each one counts as a log of its own.
                return copiesIn(root).stream().map(List::of).toList();
            }
        }
        return List.of();
    }

    /**
     * Returns the store's segments that can have tombstones for this file, or none if the file
     * belongs to another store. The segments of a sibling have other boundaries, so a tombstone can
     * be in a segment with a lower number.
     */
    public List<StandaloneSegmentFile> relatedSegmentsIn(Path store) throws IOException {
        List<StandaloneSegmentFile> log = segmentsIn(store, id.segmentNumber());
        boolean isAligned = log.isEmpty() || log.getFirst().checkpoint().equals(checkpoint());
        return isAligned ? log : segmentsIn(store, /* firstNumber= */ 0);
    }

    private List<StandaloneSegmentFile> segmentsIn(Path store, int firstNumber) throws IOException {
        List<StandaloneSegmentFile> log = new ArrayList<>();
        for (String name : list(store.resolve(SegmentId.segmentsDirectory(id.bucketId())))) {
            int number = SegmentId.parseDirectoryName(name);
            if (number >= firstNumber) {
                Path file = store.resolve(idWithNumber(number).dataFile());
                if (Files.exists(file) || Files.isSymbolicLink(file)) {
                    log.add(new StandaloneSegmentFile(file, idWithNumber(number)));
                }
            }
        }
        return ifSameStore(log);
    }

    private List<StandaloneSegmentFile> copiesIn(Path target) throws IOException {
        Path directory = target.resolve(BackupDirectoryLayout.segmentsDirectory(id.bucketId()));
        List<StandaloneSegmentFile> copies = new ArrayList<>();
        for (String name : list(directory)) {
            int number = BackupDirectoryLayout.segmentNumberOf(name);
            if (number >= id.segmentNumber()) {
                copies.add(
                        new StandaloneSegmentFile(directory.resolve(name), idWithNumber(number)));
            }
        }
        return ifSameStore(copies);
    }

    private static List<StandaloneSegmentFile> ifSameStore(List<StandaloneSegmentFile> files)
            throws IOException {
        for (StandaloneSegmentFile file : files) {
            try {
                if (of(file.path).id.equals(file.id)) {
                    return files;
                }
            } catch (CorruptSegmentException _) {
                // The header is corrupt, so let the next file decide.
            }
        }
        return List.of();
    }

    private SegmentId idWithNumber(int number) {
        return new SegmentId(id.bucketId(), number, id.storeSalt());
    }

    private static List<String> list(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.map(entry -> String.valueOf(entry.getFileName()))
                    .filter(name -> !OsGeneratedFileFilter.isOsGenerated(name))
                    .sorted()
                    .toList();
        }
    }
}
