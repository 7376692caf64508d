package io.sierra.storage.check;

import io.sierra.storage.bucket.MissingBucketPlaceholderDevice;
import io.sierra.storage.check.StoreCheckFinding.Kind;
import io.sierra.storage.check.StoreCheckFinding.Loss;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.index.IndexCheck;
import io.sierra.storage.index.SegmentRange;
import io.sierra.storage.io.CompressedSegment;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.log.LogWalk;
import io.sierra.storage.log.PartitionLogGap;
import io.sierra.storage.log.SegmentEnd;
import io.sierra.storage.log.UncommittedEntry;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentCheckpoint;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.ValidFrameFinder;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks one bucket: every frame, the logs of its partitions, and the indexes against the frames.
 * For the comparison it builds a temporary index of one segment at a time.
 */
final class BucketCheck implements LogWalk.Listener {
    private final StoreFiles files;
    private final ScrubEndOffsetResolver extent;
    private final int bucketId;
    private final StoreCheckListener listener;
    private final LogFindingCollector logs;
    private final ExpiredEventTracker gone;
    private LogWalk walk;
    private final Set<Integer> offline = new HashSet<>();

    /** Partitions with accepted losses, which may have included tombstones. */
    private final Set<Integer> withLosses = new HashSet<>();

    private int lastSegment;

    /** True if the current segment has lost no entries. */
    private boolean isIntact;

    /** The offset of the current segment's first corrupt frame, or -1. */
    private long firstCorruptOffset;

    /** The expected index of the current segment, or null if indexes are not compared. */
    private @Nullable ExpectedIndexBuilder contents;

    private final @Nullable SegmentIndexVerifier indexes;
    private final boolean running;
    private long segments;
    private long frames;
    private long events;
    private long bytes;

    /**
     * Creates a check; {@code running} means that a server has the store open. Without {@code
     * indexes} it is a scrub, which verifies only the checksums of indexes.
     */
    BucketCheck(
            StoreFiles files,
            ScrubEndOffsetResolver extent,
            int bucketId,
            @Nullable SegmentIndexVerifier indexes,
            boolean running,
            StoreCheckListener listener) {
        this.files = files;
        this.extent = extent;
        this.bucketId = bucketId;
        this.indexes = indexes;
        this.gone = indexes == null ? new ExpiredEventTracker() : indexes.gone();
        this.running = running;
        this.listener = listener;
        this.logs = new LogFindingCollector(files, bucketId);
        this.walk = new LogWalk(files.partitionIds(bucketId), this);
    }

    StoreCheckTotals run() throws IOException {
        List<SegmentFile> list =
                indexes == null ? files.segmentsToScrub(bucketId) : files.segments(bucketId);
        lastSegment = list.size() - 1;
        for (SegmentFile segment : list) {
            int number = segment.id().segmentNumber();
            if (!segment.isUnexamined()) {
                SegmentFile part = indexes == null ? extent.of(segment) : segment;
                check(part);
                if (ScrubEndOffsetResolver.endsAtDurableEnd(part)) {
                    break; // a segment that was begun meanwhile would not continue this part
                }
            } else if (canBeginAt(list.get(number + 1))) {
                skipArchived(segment);
            } else {
                check(files.segments(bucketId).get(number)); // needed for the log positions
            }
        }
        long streams = 0;
        if (indexes != null) {
            streams = indexes.end(logs);
            reportExpiryWithoutTombstone(list.size());
        } else {
            verifyRuns();
        }
        logs.end().forEach(listener::onFinding);
        files.corruptionByPartition(bucketId).forEach(this::reportOfflinePartition);
        return counts(streams);
    }

    StoreCheckTotals run(int segmentNumber) throws IOException {
        List<SegmentFile> list = files.segmentsToScrub(bucketId);
        if (list.get(segmentNumber).isUnexamined()) {
            list = files.segments(bucketId); // a read found corruption in cold storage
        }
        SegmentFile segment = extent.of(list.get(segmentNumber));
        if (segment.hasFrames() && files.checkpoint(segment.id()).isPresent()) {
            checkFrames(segment);
            if (segmentNumber + 1 < list.size() && segment.hasSuccessor()) {
                checkBeginning(list.get(segmentNumber + 1));
            }
            logs.end().forEach(listener::onFinding);
        }
        return counts(/* streams= */ 0);
    }

    private StoreCheckTotals counts(long streams) {
        return new StoreCheckTotals(
                1, segments, frames, events - gone.marked(), streams, bytes, gone.count());
    }

    /**
     * Reports GONE frames that no tombstone accounts for. Skipped on replicas, which may receive
     * such frames before the tombstone, and if a running server has added segments since the scan.
     */
    private void reportExpiryWithoutTombstone(int segmentsRead) throws IOException {
        if (gone.uncoveredGoneFrames().isEmpty()
                || files.metadata().features().contains(FormatFeatures.REPLICAS)
                || (running && files.segments(bucketId).size() > segmentsRead)) {
            return;
        }
        for (var uncovered : gone.uncoveredGoneFrames().entrySet()) {
            int partitionId = uncovered.getKey();
            if (walk.isIntact(partitionId)
                    && !withLosses.contains(partitionId)
                    && !IncompletePartitionMarker.exists(files.device(), partitionId)) {
                logs.onProblem(
                        uncovered.getValue(),
                        "events of partition %d were removed by compaction, but no tombstone covers them"
                                .formatted(partitionId));
            }
        }
    }

    /** Reports an offline partition: as a note if its corruption was found, else a finding. */
    private void reportOfflinePartition(int partitionId, String corruption) {
        String file = files.describe(SegmentId.bucketDirectory(bucketId) + "/damage.json");
        String text = "%s: partition %d is offline: %s".formatted(file, partitionId, corruption);
        if (offline.contains(partitionId)
                || (files.partitionIds(bucketId).contains(partitionId)
                        && !walk.isIntact(partitionId))) {
            listener.onNote(text);
        } else {
            listener.onFinding(new StoreCheckFinding(Kind.NOTE, file, 0, text, List.of()));
        }
    }

    private void check(SegmentFile segment) throws IOException {
        String file = files.describe(segment.id().dataFile());
        switch (segment.kind()) {
            case SEALED, OPEN -> checkFrames(segment);
            case MISSING -> {
                String problem =
                        files.isBucketMissing(bucketId)
                                ? MissingBucketPlaceholderDevice.describeLoss(
                                        files.device(), bucketId)
                                : file + stateOf(segment);
                walk.recordCorruption(CorruptRange.ofSegmentHeader(segment.id(), problem));
            }
            case NOT_BEGUN -> {
                if (!running) {
                    listener.onNote(
                            file
                                    + " is an unused segment left by a crash; the server removes it"
                                    + " at the next startup");
                }
            }
        }
    }

    private boolean canBeginAt(SegmentFile segment) throws IOException {
        return segment.isUnexamined()
                || (segment.hasFrames()
                        && files.headerCorruption(segment.id()) == null
                        && files.checkpoint(segment.id()).isPresent());
    }

    /** Skips a segment in cold storage; the log walk restarts at the next checkpoint read. */
    private void skipArchived(SegmentFile segment) throws IOException {
        files.partitionIds(bucketId).stream()
                .filter(id -> !walk.isIntact(id))
                .forEach(offline::add);
        walk = new LogWalk(files.partitionIds(bucketId), this);
        verifyIndex(segment);
    }

    private String stateOf(SegmentFile missing) {
        String state = missing.lengthBytes() > 0 ? " has lost its beginning" : " is missing";
        return missing.id().segmentNumber() == lastSegment
                ? state
                        + ": the index of the previous segment shows that this segment existed, but"
                        + " its contents are unknown"
                : state;
    }

    private void checkFrames(SegmentFile segment) throws IOException {
        SegmentId id = segment.id();
        CorruptRange header = files.headerCorruption(id);
        if (header != null) {
            walk.recordCorruption(header);
        }
        if (indexes != null) {
            contents = new ExpectedIndexBuilder(indexes.begin(id.segmentNumber()));
        }
        isIntact = true;
        firstCorruptOffset = -1;
        long dataEnd;
        try (FrameWalk all = files.walkFrames(segment, indexes == null, this::onRead)) {
            walk.replayAll(all);
            dataEnd = all.fileOffset();
            if (all.hasTornTail() && !running) {
                listener.onNote(
                        "%s at offset %d: incomplete write that was never synced; the server truncates it at the next startup"
                                .formatted(all.frame().fileName(), dataEnd));
            }
        }
        if (firstCorruptOffset >= 0) {
            listener.onCorruption(id, firstCorruptOffset);
        } else if (files.metadata().features().contains(FormatFeatures.COMPRESSED)) {
            checkRedundancy(id);
        }
        walk.endSegment(
                segment.hasSuccessor()
                        ? SegmentEnd.of(files.device(), id, files.metadata().storeId())
                        : null);
        segments++;
        checkIndex(segment, dataEnd);
    }

    private void checkRedundancy(SegmentId id) throws IOException {
        try (DeviceFile file = files.device().openForReading(id.dataFile())) {
            CompressedSegment compression = file.compressedSegment();
            if (compression != null && !compression.areMetadataCopiesEqual(file.physicalFile())) {
                listener.onRedundancyLost(
                        id,
                        file.name()
                                + ": one copy of the metadata is corrupt, but no event is lost");
            }
        }
    }

    private void checkIndex(SegmentFile segment, long dataEnd) throws IOException {
        if (indexes == null || contents == null) {
            verifyIndex(segment);
            return;
        }
        events += contents.events();
        contents.reportDuplicates(indexes);
        if (contents.lostEvents() > 0) {
            indexes.noteLost(segment.id().segmentNumber(), contents.lostEvents());
        }
        if (segment.kind() == SegmentFile.Kind.SEALED) {
            indexes.compare(contents.index(), dataEnd, isIntact && contents.fits());
        } else {
            indexes.addOpen(contents.index());
        }
    }

    /** Reads only a segment's checkpoint, which records the last entries before the segment. */
    private void checkBeginning(SegmentFile segment) throws IOException {
        if (!segment.hasFrames()) {
            return;
        }
        try (ValidFrameFinder search = files.openFrameFinder(segment.id())) {
            if (search.checkpoint() != null) {
                long counted = frames;
                walk.replayFrame(search.frame());
                frames = counted;
            }
        }
    }

    private void onRead(long lengthBytes) {
        bytes += lengthBytes;
        listener.onBytesRead(lengthBytes);
    }

    @Override
    public boolean needsEvents() {
        return indexes != null;
    }

    @Override
    public void onFrame(FrameReader frame) {
        boolean isCheckpoint = frame.kind() == FrameKind.CHECKPOINT;
        if (isCheckpoint) {
            frame.checkpoint().forEach(position -> onPosition(frame, position));
        } else if (frame.fileOffset() == SegmentHeader.LENGTH_BYTES) {
            walk.recordCorruption(
                    CorruptRange.ofSegmentHeader(
                            frame.segment(),
                            "%s at offset %d: first frame should be CHECKPOINT but is %s"
                                    .formatted(
                                            frame.fileName(), frame.fileOffset(), frame.kind())));
        }
        if (frame.kind().isLogEntry()) {
            isIntact &= belongsToBucket(frame, frame.partitionId());
        }
        gone.onFrame(frame);
        if (frame.isAcceptedLoss()) {
            withLosses.add(frame.partitionId());
            Loss loss = new Loss(frame.partitionId(), frame.firstSequence(), frame.endSequence());
            listener.onNote(
                    "%s at offset %d: accepted data loss: %s"
                            .formatted(frame.fileName(), frame.fileOffset(), loss));
        }
        frames++;
    }

    private void onPosition(FrameReader checkpoint, SegmentCheckpoint.Position position) {
        int id = position.partitionId();
        // Offline flags in the first segment read are taken as given.
        if (belongsToBucket(checkpoint, id)
                && position.corrupted()
                && offline.add(id)
                && segments > 0
                && walk.isIntact(id)) {
            logs.onProblem(
                    checkpoint,
                    "partition %d is offline: it has lost log entries in an older segment"
                            .formatted(id));
        }
    }

    private boolean belongsToBucket(FrameReader frame, int partitionId) {
        boolean belongsToBucket =
                partitionId >= 0
                        && partitionId < files.metadata().partitionCount()
                        && partitionId % files.metadata().bucketCount() == bucketId;
        if (!belongsToBucket) {
            logs.onProblem(
                    frame, "partition %d does not belong to this bucket".formatted(partitionId));
        }
        return belongsToBucket;
    }

    @Override
    public void onCommitted(int partitionId, UncommittedEntry entry) {
        gone.onCommitted(partitionId, entry);
        if (contents != null) {
            entry.addTo(contents, partitionId);
        } else if (entry.lost() == null) {
            events += entry.endSequence() - entry.firstSequence();
        }
    }

    @Override
    public void onCorruption(CorruptRange corruption) {
        logs.onCorruption(corruption);
        isIntact = false;
        if (firstCorruptOffset < 0 && corruption.start() > 0) {
            firstCorruptOffset = corruption.start();
        }
    }

    @Override
    public void onGap(PartitionLogGap gap) {
        logs.onGap(gap);
        // A gap at a checkpoint means a loss in the previous segment.
        isIntact &= FrameLocation.fileOffset(gap.location()) == SegmentHeader.LENGTH_BYTES;
    }

    private void verifyIndex(SegmentFile segment) throws IOException {
        int number = segment.id().segmentNumber();
        verify(new SegmentRange(number, number));
    }

    private void verifyRuns() throws IOException {
        for (SegmentRange run : indexCheck().mergedIndexRanges()) {
            verify(run);
        }
    }

    private void verify(SegmentRange run) throws IOException {
        for (IndexCheck.Problem problem : indexCheck().verifyChecksums(run, this::onRead)) {
            // A missing index is not written yet, or was merged and deleted.
            if (!problem.missing()) {
                listener.onFinding(SegmentIndexVerifier.findingOf(files, problem));
                listener.onCorruptIndex(bucketId, run.first(), run.last());
            }
        }
    }

    private IndexCheck indexCheck() {
        return new IndexCheck(files.device(), SegmentId.bucketDirectory(bucketId));
    }
}
