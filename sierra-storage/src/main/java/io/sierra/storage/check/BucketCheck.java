package io.sierra.storage.check;

import io.sierra.storage.check.Finding.Kind;
import io.sierra.storage.check.Finding.Loss;
import io.sierra.storage.index.IndexCheck;
import io.sierra.storage.log.LogFollower;
import io.sierra.storage.log.UnconfirmedEntry;
import io.sierra.storage.segment.Checkpoint;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks one bucket, segment by segment: every frame, the logs of its partitions, and the indexes
 * against the frames. The index of one segment at a time is made for that.
 */
final class BucketCheck {
    private final StoreFiles files;
    private final int bucketId;
    private final CheckListener listener;
    private final LogCheck logs;
    private int lastSegment;

    /** Contents of the segment that is being read; null without indexes to compare. */
    private @Nullable SegmentContents contents;

    private final @Nullable IndexComparison indexes;
    private final boolean running;
    private long segments;
    private long frames;
    private long events;
    private long bytes;

    /**
     * A check of a bucket.
     *
     * @param indexes compares the indexes; null to verify only their checksums and to read of the
     *     open segment only what a start does not
     * @param running whether a server has the store
     */
    BucketCheck(
            StoreFiles files,
            int bucketId,
            @Nullable IndexComparison indexes,
            boolean running,
            CheckListener listener) {
        this.files = files;
        this.bucketId = bucketId;
        this.indexes = indexes;
        this.running = running;
        this.listener = listener;
        this.logs = new LogCheck(files.partitionIds(bucketId), this::onConfirmed);
    }

    CheckCounts run() throws IOException {
        List<SegmentFile> list = files.segments(bucketId);
        lastSegment = list.size() - 1;
        for (SegmentFile segment : list) {
            check(segment);
        }
        long streams = 0;
        if (indexes != null) {
            streams = indexes.end(logs);
        } else {
            verifyRuns();
        }
        logs.end().forEach(listener::found);
        files.damageNotes(bucketId).forEach(this::tellNote);
        return new CheckCounts(1, segments, frames, events, streams, bytes);
    }

    CheckCounts run(int segmentNumber) throws IOException {
        List<SegmentFile> list = files.segments(bucketId);
        lastSegment = list.size() - 1;
        SegmentFile segment = list.get(segmentNumber);
        if (segment.kind() == SegmentFile.Kind.OPEN) {
            SegmentFile marked = files.beforeLastBookmark(segment);
            if (marked != null && beginsWithCheckpoint(segment)) {
                logs.adoptNextCheckpoint();
                checkFrames(marked, files.describe(segment.id().dataFile()));
                logs.end().forEach(listener::found);
            }
        } else if (segment.kind() == SegmentFile.Kind.SEALED && beginsWithCheckpoint(segment)) {
            logs.adoptNextCheckpoint();
            checkFrames(segment, files.describe(segment.id().dataFile()));
            SegmentFile next = list.get(segmentNumber + 1);
            checkBeginning(next, files.describe(next.id().dataFile()));
            logs.end().forEach(listener::found);
        }
        return new CheckCounts(1, segments, frames, events, 0, bytes);
    }

    private boolean beginsWithCheckpoint(SegmentFile segment) throws IOException {
        try (FrameScan scan = files.scan(segment)) {
            return scan.next() == FrameScan.Step.FRAME
                    && scan.frame().kind() == FrameKind.CHECKPOINT;
        }
    }

    /** A note is a finding of its own if the damage that it tells of has not been met. */
    private void tellNote(int partitionId, String damage) {
        String file = files.describe(SegmentId.bucketDirectory(bucketId) + "/damage.json");
        String text = "%s: partition %d is out of service: %s".formatted(file, partitionId, damage);
        if (logs.isDamaged(partitionId)) {
            listener.noted(text);
        } else {
            listener.found(new Finding(Kind.NOTE, file, 0, text, List.of()));
        }
    }

    private void check(SegmentFile segment) throws IOException {
        String file = files.describe(segment.id().dataFile());
        int number = segment.id().segmentNumber();
        switch (segment.kind()) {
            case SEALED -> checkFrames(segment, file);
            case OPEN -> {
                SegmentFile wanted = indexes == null ? files.beforeLastBookmark(segment) : segment;
                if (wanted != null) {
                    checkFrames(wanted, file);
                } else {
                    checkBeginning(segment, file);
                }
            }
            case MISSING -> logs.onBadSegment(file, number, file + stateOf(segment));
            case NOT_BEGUN -> {
                if (!running) {
                    listener.noted(
                            file + " was not begun: a crash left it, the next start removes it");
                }
            }
        }
    }

    private String stateOf(SegmentFile missing) {
        String state = missing.lengthBytes() > 0 ? " has lost its beginning" : " is missing";
        return missing.id().segmentNumber() == lastSegment
                ? state
                        + ": the index of the segment before proves that it had begun, and nobody"
                        + " knows what it held"
                : state;
    }

    private void checkFrames(SegmentFile segment, String file) throws IOException {
        checkHeader(segment.id(), file);
        if (indexes != null) {
            contents = new SegmentContents(indexes.begin(segment.id().segmentNumber()));
        }
        boolean whole = true;
        long firstDamage = -1;
        long dataEnd;
        try (FrameScan scan = files.scan(segment, indexes == null, this::onRead)) {
            FrameScan.Step step = scan.next();
            whole &= checkFirst(segment.id(), scan, step);
            for (; step != FrameScan.Step.END; step = scan.next()) {
                if (step == FrameScan.Step.DAMAGE) {
                    logs.onDamage(file, segment.id().segmentNumber(), scan.damage());
                    if (firstDamage < 0) {
                        firstDamage = scan.damage().start();
                    }
                    whole = false;
                } else {
                    whole &= onFrame(file, scan.frame());
                }
            }
            dataEnd = scan.fileOffset();
            if (scan.hasTornTail() && !running) {
                listener.noted(
                        "%s at offset %d: an unfinished write that was never synced; the next start cuts it"
                                .formatted(file, dataEnd));
            }
        }
        if (firstDamage >= 0) {
            listener.metDamage(segment.id(), firstDamage);
        }
        logs.endSegment(
                segment.kind() == SegmentFile.Kind.SEALED ? checkpointBehind(segment) : null);
        segments++;
        checkIndex(segment, dataEnd, whole);
    }

    /**
     * Checks the index of a segment.
     *
     * @param whole whether nothing of the segment is damaged
     */
    private void checkIndex(SegmentFile segment, long dataEnd, boolean whole) throws IOException {
        if (indexes == null || contents == null) {
            verifyIndex(segment);
            return;
        }
        events += contents.events();
        contents.report(indexes);
        if (contents.lostEvents() > 0) {
            indexes.noteLost(segment.id().segmentNumber(), contents.lostEvents());
        }
        if (segment.kind() == SegmentFile.Kind.SEALED) {
            indexes.compare(contents.index(), dataEnd, whole && contents.fits());
        } else {
            indexes.addOpen(contents.index());
        }
    }

    /** Reads a segment's checkpoint, which tells the last entries before it. */
    private void checkBeginning(SegmentFile segment, String file) throws IOException {
        try (FrameScan scan = files.scan(segment)) {
            if (scan.next() == FrameScan.Step.FRAME
                    && scan.frame().kind() == FrameKind.CHECKPOINT) {
                logs.onCheckpoint(file, segment.id().segmentNumber(), scan.frame());
            }
        }
    }

    private @Nullable List<Checkpoint.Position> checkpointBehind(SegmentFile segment)
            throws IOException {
        try {
            return files.checkpoint(segment.id().next()).orElse(null);
        } catch (NoSuchFileException _) {
            return null;
        }
    }

    private void onRead(long lengthBytes) {
        bytes += lengthBytes;
        listener.read(lengthBytes);
    }

    private void checkHeader(SegmentId id, String file) throws IOException {
        try {
            SegmentHeader header = files.header(id);
            if (!header.isOfStore(files.meta().storeId())) {
                logs.onBadSegment(
                        file,
                        id.segmentNumber(),
                        "%s at offset 0: store id should be %s but is that of another store"
                                .formatted(file, files.meta().storeId()));
            }
        } catch (CorruptSegmentException e) {
            logs.onBadSegment(file, id.segmentNumber(), String.valueOf(e.getMessage()));
        } catch (NoSuchFileException _) {
            logs.onBadSegment(file, id.segmentNumber(), file + " is missing");
        }
    }

    private boolean checkFirst(SegmentId id, FrameScan scan, FrameScan.Step step) {
        if (step == FrameScan.Step.FRAME && scan.frame().kind() != FrameKind.CHECKPOINT) {
            logs.onBadSegment(
                    scan.file(),
                    id.segmentNumber(),
                    "%s at offset %d: first frame should be CHECKPOINT but is %s"
                            .formatted(
                                    scan.file(), scan.frame().fileOffset(), scan.frame().kind()));
            return false;
        }
        return true;
    }

    private boolean onFrame(String file, FrameReader frame) {
        frames++;
        int segment = frame.segment().segmentNumber();
        return switch (frame.kind()) {
            case CHECKPOINT -> {
                logs.onCheckpoint(file, segment, frame);
                yield true;
            }
            case EVENTS, ERASED, TERM_START, CONFIGURATION ->
                    logs.onEntry(file, segment, frame, keptOf(frame));
            case LOST -> {
                noteLost(file, frame);
                yield logs.onEntry(file, segment, frame, keptOf(frame));
            }
            case DURABLE_END, FILLER, REPLICAS -> true;
        };
    }

    /** Notes a loss that was accepted, and so is no damage. */
    private void noteLost(String file, FrameReader frame) {
        Loss loss = new Loss(frame.partitionId(), frame.firstSequence(), frame.endSequence());
        listener.noted(
                "%s at offset %d: lost, as was accepted: %s"
                        .formatted(file, frame.fileOffset(), loss));
    }

    /** Without indexes to compare only the number of events matters. */
    private LogFollower.Entry keptOf(FrameReader frame) {
        return indexes == null && frame.kind() != FrameKind.LOST
                ? LogFollower.Place.of(frame)
                : UnconfirmedEntry.of(frame);
    }

    private void onConfirmed(int partitionId, LogFollower.Entry entry) {
        if (entry instanceof UnconfirmedEntry withEvents) {
            if (contents != null) {
                withEvents.addTo(contents, partitionId);
            }
        } else {
            events += entry.endSequence() - entry.firstSequence();
        }
    }

    private void verifyIndex(SegmentFile segment) throws IOException {
        int number = segment.id().segmentNumber();
        verify(new IndexCheck.Run(number, number));
    }

    private void verifyRuns() throws IOException {
        for (IndexCheck.Run run : indexCheck().runs()) {
            verify(run);
        }
    }

    private void verify(IndexCheck.Run run) throws IOException {
        for (IndexCheck.Problem problem : indexCheck().verifyChecksums(run, this::onRead)) {
            // Not made yet, or merged and deleted.
            if (!problem.missing()) {
                listener.found(IndexComparison.findingOf(files, problem));
                listener.badIndex(bucketId, run.firstSegment(), run.lastSegment());
            }
        }
    }

    private IndexCheck indexCheck() {
        return new IndexCheck(files.device(), SegmentId.bucketDirectory(bucketId));
    }
}
