package io.sierra.server.cli.store;

import io.sierra.storage.backup.internal.TargetLayout;
import io.sierra.storage.bucket.internal.ArchiveOwnerFile;
import io.sierra.storage.check.FrameScan;
import io.sierra.storage.check.FrameScan.Step;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.segment.Checkpoint.Position;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** A segment file that is read by its path, without opening a store or a backup target. */
record LooseSegment(Path path, SegmentId id) {
    /**
     * Identifies a file by its header.
     *
     * @throws CorruptSegmentException if it is no segment file
     */
    static LooseSegment of(Path path) throws IOException {
        ByteBuffer head = ByteBuffer.allocate(SegmentHeader.LENGTH_BYTES);
        try (DeviceFile file = open(path)) {
            file.read(head, 0);
            return new LooseSegment(path, SegmentHeader.decode(head, file.name()).segment());
        }
    }

    /**
     * Opens its frames.
     *
     * @param name of the file in messages
     */
    FrameScan scan(String name, ReadProgress progress) throws IOException {
        DeviceFile file = open(path);
        progress.plan(file.size());
        return FrameScan.of(file, id, name, SegmentFile.UNKNOWN_END, progress);
    }

    private static DeviceFile open(Path path) throws IOException {
        try (Device directory = FileDevice.open(path.resolveSibling(""))) {
            return directory.openForReading(String.valueOf(path.getFileName()));
        }
    }

    /** Returns the log positions at its start; empty if they are unreadable. */
    Optional<List<Position>> checkpoint() throws IOException {
        try (FrameScan scan =
                FrameScan.of(open(path), id, path.toString(), SegmentFile.UNKNOWN_END, _ -> {})) {
            return scan.next() == Step.FRAME && scan.frame().kind() == FrameKind.CHECKPOINT
                    ? Optional.of(scan.frame().checkpoint())
                    : Optional.empty();
        }
    }

    /**
     * Finds the logs that continue this segment in the store, archive or backup target that
     * contains it. Each starts at this segment's number or later.
     */
    List<List<LooseSegment>> enclosingLogs() throws IOException {
        for (Path root = path.getParent(); root != null; root = root.getParent()) {
            List<LooseSegment> log = logIn(ArchiveOwnerFile.ownerOf(root).orElse(root));
            if (!log.isEmpty()) {
                return List.of(log);
            }
            if (Files.exists(root.resolve(TargetLayout.STORE_ID))) {
                // The files are of several backups.
                return copiesIn(root).stream().map(List::of).toList();
            }
        }
        return List.of();
    }

    /** Returns the segments of a store from this one on; none if they are of another store. */
    List<LooseSegment> logIn(Path store) throws IOException {
        List<LooseSegment> log = new ArrayList<>();
        for (String name : list(store.resolve(SegmentId.segmentsDirectory(id.bucketId())))) {
            int number = SegmentId.numberOf(name);
            if (number >= id.segmentNumber()) {
                Path file = store.resolve(numbered(number).dataFile());
                if (Files.exists(file) || Files.isSymbolicLink(file)) {
                    log.add(new LooseSegment(file, numbered(number)));
                }
            }
        }
        return ifOfThisStore(log);
    }

    private List<LooseSegment> copiesIn(Path target) throws IOException {
        Path directory = target.resolve(TargetLayout.segmentsDirectory(id.bucketId()));
        List<LooseSegment> copies = new ArrayList<>();
        for (String name : list(directory)) {
            int number = TargetLayout.segmentNumberOf(name);
            if (number >= id.segmentNumber()) {
                copies.add(new LooseSegment(directory.resolve(name), numbered(number)));
            }
        }
        return ifOfThisStore(copies);
    }

    private static List<LooseSegment> ifOfThisStore(List<LooseSegment> files) throws IOException {
        for (LooseSegment file : files) {
            try {
                if (of(file.path).id.equals(file.id)) {
                    return files;
                }
            } catch (CorruptSegmentException _) {
                // Another header has to tell.
            }
        }
        return List.of();
    }

    private SegmentId numbered(int number) {
        return new SegmentId(id.bucketId(), number, id.storeSalt());
    }

    private static List<String> list(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.map(entry -> String.valueOf(entry.getFileName())).sorted().toList();
        }
    }
}
