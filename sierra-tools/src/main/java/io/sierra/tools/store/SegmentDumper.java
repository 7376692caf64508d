package io.sierra.tools.store;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.SegmentFile.Kind;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.index.SegmentStreamPresenceCheck;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.offline.OfflineLogReader;
import io.sierra.storage.offline.StandaloneSegmentFile;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SegmentId;
import io.sierra.tools.CommandFailedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code sierradb dump}: scans a store's data files (segments), and prints the selected
 * records (frames) or events, and every corrupt range. Events are printed as they will be after
 * compaction, which removes deleted data from the files.
 */
final class SegmentDumper {
    private final SegmentFramePrinter printer;
    private final Range range;
    private final boolean withEvents;
    private final ReadProgressBar progress;
    private final OfflineLogReader reader;
    private boolean foundCorruption;

    /** True when dumping frames, false when dumping the events of a partition or stream. */
    private boolean isFrameDump;

    /** The requested range, both ends inclusive. */
    record Range(long first, long last) {
        boolean contains(long number) {
            return first <= number && number <= last;
        }
    }

    /** Creates a dumper for a range of file offsets, partition sequences or stream versions. */
    SegmentDumper(
            SegmentFramePrinter printer,
            Range range,
            boolean withEvents,
            ReadProgressBar progress) {
        this.printer = printer;
        this.range = range;
        this.withEvents = withEvents;
        this.progress = progress;
        this.reader = new OfflineLogReader(progress);
    }

    /** Returns true if a scan found corrupt data or a missing segment. */
    boolean foundCorruption() {
        return foundCorruption;
    }

    private interface FrameHandler {
        void handle(String file, FrameReader frame) throws IOException;
    }

    /**
     * Prints the frames of one segment file; {@code store} is null if the user specified none.
     * Calls {@code onIsolated} if events are printed without the tombstones of other segments.
     */
    void file(Path path, @Nullable Path store, Runnable onIsolated) throws IOException {
        isFrameDump = true;
        StandaloneSegmentFile segment = segmentAt(path);
        if (withEvents) {
            List<List<StandaloneSegmentFile>> logs = relatedLogs(segment, store);
            if (logs.isEmpty()) {
                onIsolated.run();
            }
            reader.loadAllTombstones(segment, logs);
        }
        walk(path.toString(), segment.walkFrames(path.toString(), progress), this::printFrame);
    }

    private static List<List<StandaloneSegmentFile>> relatedLogs(
            StandaloneSegmentFile segment, @Nullable Path store) throws IOException {
        List<List<StandaloneSegmentFile>> logs =
                new ArrayList<>(segment.findLogsContainingSegment());
        if (store != null) {
            List<StandaloneSegmentFile> log = segment.relatedSegmentsIn(store);
            if (log.isEmpty() && logs.isEmpty()) {
                throw new CommandFailedException(
                        segment.path() + " does not belong to the store in " + store);
            }
            if (!logs.contains(log)) {
                logs.add(log);
            }
        }
        return logs;
    }

    private static StandaloneSegmentFile segmentAt(Path path) throws IOException {
        Path absolute = path.toAbsolutePath().normalize();
        if (absolute.getParent() == null) {
            throw new CommandFailedException(path + " is not a file");
        }
        try {
            return StandaloneSegmentFile.of(absolute);
        } catch (CorruptSegmentException e) {
            throw new CommandFailedException(
                    e.getMessage()
                            + ": the file is not a segment, or its header is corrupt; for a segment"
                            + " of a store, use --dir with --bucket and --segment",
                    e);
        }
    }

    /** Prints frames of a bucket, or of one of its segments. */
    void bucket(StoreFiles store, int bucketId, @Nullable Integer segmentNumber)
            throws IOException {
        isFrameDump = true;
        List<SegmentFile> segments = store.segments(bucketId);
        if (segmentNumber != null && (segmentNumber < 0 || segmentNumber >= segments.size())) {
            throw new CommandFailedException(
                    "bucket %d has no segment %d, only 0 to %d"
                            .formatted(bucketId, segmentNumber, segments.size() - 1));
        }
        if (withEvents) {
            reader.loadPendingTombstones(store, bucketId);
        }
        walk(
                store,
                segmentNumber == null ? segments : List.of(segments.get(segmentNumber)),
                this::printFrame);
    }

    /** Prints the events of a partition whose sequences are in the range. */
    void partition(StoreFiles store, int partitionId) throws IOException {
        int bucketId = store.partitioning().bucketOf(partitionId);
        reader.loadPendingTombstones(store, bucketId);
        List<SegmentFile> segments = new ArrayList<>();
        for (SegmentFile segment : store.segments(bucketId)) {
            if (mayHaveSequences(store, segment, partitionId)) {
                segments.add(segment);
            }
        }
        printPartition(
                store, segments, partitionId, event -> range.contains(event.partitionSequence()));
    }

    /** Prints the events of a stream whose versions are in the range. */
    void stream(StoreFiles store, StreamId streamId, PartitionKey key) throws IOException {
        int partitionId = store.partitioning().partitionOf(key);
        int bucketId = store.partitioning().bucketOf(partitionId);
        reader.loadPendingTombstones(store, bucketId);
        StreamKey stream = StreamKey.of(streamId, partitionId);
        List<SegmentFile> segments = new ArrayList<>();
        for (SegmentFile segment : store.segments(bucketId)) {
            if (segment.kind() != Kind.SEALED
                    || SegmentStreamPresenceCheck.mayContain(
                            store.device(),
                            SegmentId.bucketDirectory(bucketId),
                            segment.id().segmentNumber(),
                            stream.high())) {
                segments.add(segment);
            }
        }
        printPartition(
                store,
                segments,
                partitionId,
                event ->
                        event.hasStreamId(streamId.utf8())
                                && range.contains(event.streamVersion()));
    }

    private void printPartition(
            StoreFiles store,
            List<SegmentFile> segments,
            int partitionId,
            Predicate<FrameReader> wanted)
            throws IOException {
        walk(
                store,
                segments,
                (file, frame) -> {
                    if (frame.partitionId() == partitionId) {
                        printEvents(file, frame, wanted);
                    }
                });
        printer.endOfPartition(handler -> forEachEvent(store, partitionId, handler));
    }

    /** Reads the events that the dump did not select too, and so reports no corruption. */
    private void forEachEvent(
            StoreFiles store, int partitionId, SegmentFramePrinter.EventHandler handler)
            throws IOException {
        SegmentDumper scan =
                new SegmentDumper(
                        (_, frame) -> handler.accept(frame),
                        new Range(0, Long.MAX_VALUE),
                        /* withEvents= */ true,
                        progress);
        scan.partition(store, partitionId);
    }

    /** Returns false only if checkpoints show that the segment has no sequence in the range. */
    private boolean mayHaveSequences(StoreFiles store, SegmentFile segment, int partitionId)
            throws IOException {
        if (!segment.hasFrames()) {
            return true; // so that the missing segment is reported
        }
        long start = nextSequence(store, segment.id(), partitionId).orElse(0L);
        long end =
                segment.kind() == Kind.SEALED
                        ? nextSequence(store, segment.id().next(), partitionId)
                                .orElse(Long.MAX_VALUE)
                        : Long.MAX_VALUE;
        return start < end && start <= range.last() && range.first() < end;
    }

    private static Optional<Long> nextSequence(StoreFiles store, SegmentId id, int partitionId)
            throws IOException {
        return store.checkpoint(id)
                .map(positions ->
                        positions.stream()
                                .filter(position -> position.partitionId() == partitionId)
                                .mapToLong(Position::nextSequence)
                                .findFirst()
                                .orElse(0));
    }

    private void walk(StoreFiles store, List<SegmentFile> segments, FrameHandler handler)
            throws IOException {
        segments.forEach(segment -> progress.addPlannedBytes(segment.lengthBytes()));
        for (SegmentFile segment : segments) {
            walk(store, segment, handler);
        }
    }

    private void walk(StoreFiles store, SegmentFile segment, FrameHandler handler)
            throws IOException {
        String name = store.describe(segment.id().dataFile());
        switch (segment.kind()) {
            case SEALED, OPEN -> {
                if (!printsAsStored()) {
                    reader.beginSegment(store, segment);
                }
                walk(name, store.walkFrames(segment, progress), handler);
            }
            case NOT_BEGUN -> {}
            case MISSING -> {
                foundCorruption = true;
                printer.missing(name);
            }
        }
    }

    private void walk(String name, FrameWalk frames, FrameHandler handler) throws IOException {
        try (frames) {
            while (frames.next()) {
                CorruptRange corruption = frames.corruptRange();
                if (corruption != null) {
                    foundCorruption = true;
                    printer.corruption(name, corruption);
                } else {
                    handler.handle(name, frames.frame());
                }
            }
            if (isFrameDump && (frames.hasTornTail() || range.contains(frames.fileOffset()))) {
                printer.end(name, frames.fileOffset(), frames.hasTornTail());
            }
        }
    }

    private void printFrame(String file, FrameReader frame) throws IOException {
        if (!range.contains(frame.fileOffset())) {
            return;
        }
        printer.frame(file, frame);
        if (withEvents && frame.kind().isLogEntry()) {
            printEvents(file, frame, _ -> true);
        }
    }

    private void printEvents(String file, FrameReader stored, Predicate<FrameReader> wanted)
            throws IOException {
        if (!stored.kind().isLogEntry()) {
            return;
        }
        FrameReader frame = printsAsStored() ? stored : reader.applyTombstones(stored);
        if (frame != null) {
            frame.rewindEvents();
            while (frame.nextEvent()) {
                if (wanted.test(frame) && !frame.isExpired()) {
                    printer.event(file, frame);
                }
            }
        }
    }

    /** A frame dump shows the events of obsolete entries, unless they may have been deleted. */
    private boolean printsAsStored() {
        return isFrameDump && !reader.hasTombstones();
    }
}
