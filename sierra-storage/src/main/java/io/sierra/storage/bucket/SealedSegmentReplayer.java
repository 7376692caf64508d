package io.sierra.storage.bucket;

import io.sierra.storage.catchup.SegmentEntryIndex;
import io.sierra.storage.index.IndexInputSink;
import io.sierra.storage.index.OfflineIndexFileManager;
import io.sierra.storage.index.SegmentEventSource;
import io.sierra.storage.index.SegmentPart;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.log.LogWalk;
import io.sierra.storage.log.PartitionLog;
import io.sierra.storage.log.SegmentEnd;
import io.sierra.storage.log.UncommittedEntry;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.FrameReader.Verdict;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.RecoveryBookmark;
import io.sierra.storage.segment.SegmentCheckpoint;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.ValidFrameFinder;
import io.sierra.storage.write.BucketFiles;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replays the events of sealed segments to rebuild their indexes. A partition that has lost an
 * entry goes offline, and its later events in that segment are skipped. A partition also goes
 * offline unless its later entries or the {@link SegmentEnd} prove that it has lost nothing. Losses
 * are recorded in the {@link CorruptionRecord}. A missing file counts as a loss of all its entries.
 */
final class SealedSegmentReplayer implements SegmentEventSource {
    private static final Logger LOG = LoggerFactory.getLogger(SealedSegmentReplayer.class);

    private static final IndexInputSink NOTHING = _ -> {};

    private final BucketFiles files;
    private final int bucketId;
    private final Map<Integer, PartitionLog> logs;
    private final CorruptionRecord corruptionRecord;
    private final Consumer<UncommittedEntry> observer;
    private final Set<Integer> corruptSegments = ConcurrentHashMap.newKeySet();

    /** Creates a replayer that also passes each committed entry to an observer. */
    SealedSegmentReplayer(
            BucketFiles files,
            int bucketId,
            Map<Integer, PartitionLog> logs,
            CorruptionRecord corruptionRecord,
            Consumer<UncommittedEntry> observer) {
        this.observer = observer;
        this.files = files;
        this.bucketId = bucketId;
        this.logs = logs;
        this.corruptionRecord = corruptionRecord;
    }

    /** Returns the segments in which a replay has met corrupt frames, even without a loss. */
    Set<Integer> corruptSegments() {
        return Set.copyOf(corruptSegments);
    }

    @Override
    public void recordCorruption() throws IOException {
        corruptionRecord.save();
    }

    @Override
    public boolean mayHaveExpiredEvents() {
        return files.features().isEnabled(FormatFeatures.EXPIRED);
    }

    @Override
    public long dataLengthBytes(int segmentNumber) {
        try {
            return isMissing(segmentNumber) || isArchived(segmentNumber + 1)
                    ? UNKNOWN_LENGTH
                    : SegmentEnd.readDataEndOffset(
                            files.device(),
                            files.segmentId(bucketId, segmentNumber),
                            files.storeId());
        } catch (IOException _) {
            return UNKNOWN_LENGTH; // a later read reports the error
        }
    }

    @Override
    public long estimateReplayBytes(int segmentNumber) throws IOException {
        if (isMissing(segmentNumber)) {
            return 0;
        }
        String path = files.segmentId(bucketId, segmentNumber).dataFile();
        try (DeviceFile file = files.device().openForReading(path)) {
            return file.size();
        } catch (StorageUnavailableException _) {
            return files.segmentSizeBytes(); // an estimate; the replay waits for the file
        }
    }

    /**
     * Reports losses in segments whose file is missing or truncated, without reading other
     * segments. Reads and the scrub find corruption in those.
     *
     * @param openSegment number of the first segment that is not sealed
     */
    void reportMissing(int openSegment) throws IOException {
        for (int number : missingOrTruncated(openSegment)) {
            if (isMissing(number)) {
                reportMissingSegment(number);
            } else {
                new Replay(NOTHING).run(number, SegmentPart.WHOLE);
            }
        }
        corruptionRecord.saveIfPossible();
    }

    /**
     * Finds the segments that are missing, or shorter than the next segment's header says. Every
     * startup runs this check, so it iterates from newest to oldest and opens each file only once.
     */
    private SortedSet<Integer> missingOrTruncated(int openSegment) throws IOException {
        SortedSet<Integer> found = new TreeSet<>();
        long neededBytes = 0;
        for (int number = openSegment; number >= 0; number--) {
            if (isArchived(number)) {
                neededBytes = 0;
                continue;
            }
            SegmentId segment = files.segmentId(bucketId, number);
            try (DeviceFile file = files.device().openForReading(segment.dataFile())) {
                if (file.size() < neededBytes) {
                    found.add(number);
                }
                neededBytes = previousDataEnd(file, segment);
            } catch (NoSuchFileException _) {
                found.add(number);
                neededBytes = 0;
            } catch (IOException _) {
                neededBytes = 0; // unknown; a later read reports the error
            }
        }
        found.remove(openSegment);
        return found;
    }

    private long previousDataEnd(DeviceFile file, SegmentId segment) throws IOException {
        SegmentHeader header = SegmentHeader.read(file, segment);
        return header.belongsToStore(files.storeId()) ? header.previousDataEnd() : 0;
    }

    /** Returns true if the segment is in cold storage, which startup must not wait for. */
    private boolean isArchived(int segmentNumber) throws IOException {
        return files.device()
                .linkTarget(files.segmentId(bucketId, segmentNumber).dataFile())
                .isPresent();
    }

    private boolean isMissing(int segmentNumber) throws IOException {
        return !files.device().exists(files.segmentId(bucketId, segmentNumber).dataFile());
    }

    private boolean hasDirectory(int segmentNumber) throws IOException {
        return files.device().exists(files.segmentId(bucketId, segmentNumber).directory());
    }

    /** Reports the partitions whose log positions before and after the missing segment differ. */
    private void reportMissingSegment(int segmentNumber) throws IOException {
        String file = files.device().describe(files.segmentId(bucketId, segmentNumber).dataFile());
        LOG.error("corruption detected: {} is missing", file);
        int lastMissing = segmentNumber;
        while (isMissing(lastMissing + 1) && hasDirectory(lastMissing + 1)) {
            lastMissing++;
        }
        SegmentEnd after = files.endOf(files.segmentId(bucketId, lastMissing));
        int last = segmentNumber - 1;
        while (last >= 0 && isMissing(last)) {
            last--;
        }
        Replay before = new Replay(NOTHING);
        if (last >= 0) {
            before.run(last, SegmentPart.WHOLE);
        }
        for (int id : logs.keySet()) {
            Position position = after == null ? null : after.positionOf(id);
            if (position == null) {
                report(id, file + " is missing, and its contents are unknown");
            } else if (!before.walk.isValidLogEnd(position)) {
                report(
                        id,
                        file + " is missing" + lossBetween(before.walk.positionOf(id), position));
            }
        }
    }

    private static String lossBetween(Position last, Position next) {
        return next.nextSequence() <= last.nextSequence()
                ? ""
                : "; it contained sequences %d to %d of partition %d"
                        .formatted(
                                last.nextSequence(), next.nextSequence() - 1, last.partitionId());
    }

    private void report(int partitionId, String corruption) {
        PartitionLog log = logs.get(partitionId);
        if (log != null) {
            log.fail(corruption);
            corruptionRecord.add(partitionId, corruption);
        }
    }

    @Override
    public long replay(int segmentNumber, IndexInputSink sink) throws IOException {
        if (isMissing(segmentNumber)) {
            reportMissingSegment(segmentNumber);
            corruptionRecord.saveIfPossible();
            return 0; // the index is rebuilt if the file reappears
        }
        return replay(segmentNumber, SegmentPart.WHOLE, sink);
    }

    @Override
    public long replay(int segmentNumber, SegmentPart part, IndexInputSink sink)
            throws IOException {
        return new Replay(sink).run(segmentNumber, part);
    }

    @Override
    public long sequenceCountBefore(int segmentNumber) {
        try {
            return SegmentCheckpoint.sequenceCount(
                    SegmentEntryIndex.readCheckpointPositions(files, bucketId, segmentNumber));
        } catch (IOException _) {
            return 0;
        }
    }

    @Override
    public boolean canResumeAt(int segmentNumber, RecoveryBookmark bookmark) throws IOException {
        try (ValidFrameFinder search =
                files.openForLookup(files.segmentId(bucketId, segmentNumber))) {
            for (long offset : bookmark.unconfirmed()) {
                if (search.validateAt(offset) != Verdict.VALID
                        || !search.frame().kind().isLogEntry()) {
                    return false;
                }
            }
            return search.validateAt(bookmark.fileOffset()) == Verdict.VALID;
        }
    }

    /** Deletes a segment's index, so that the next startup rediscovers unrecorded corruption. */
    private void forceReplayAtStartup(int segmentNumber) {
        try {
            OfflineIndexFileManager.deleteEventIdIndex(
                    files.device(), SegmentId.bucketDirectory(bucketId), segmentNumber);
        } catch (IOException e) {
            LOG.warn(
                    "failed to delete an outdated index of segment {}: {}",
                    segmentNumber,
                    e.toString());
        }
    }

    /** One pass over a segment, or a part of it. */
    private final class Replay implements LogWalk.Listener {
        private final LogWalk walk = new LogWalk(logs.keySet(), this);
        private final IndexInputSink sink;

        Replay(IndexInputSink sink) {
            this.sink = sink;
        }

        /** Replays the given part, and returns the file offset at which its frames end. */
        long run(int segmentNumber, SegmentPart part) throws IOException {
            SegmentId segment = files.segmentId(bucketId, segmentNumber);
            RecoveryBookmark from = part.from();
            RecoveryBookmark to = part.to();
            SegmentEnd end = to == null ? files.endOf(segment) : SegmentEnd.at(to);
            long dataEnd = end == null ? FrameWalk.UNKNOWN_END : end.dataEndOffset();
            if (end != null && !end.hasDataEndOffset()) {
                LOG.error(
                        "corruption detected in the header of {}",
                        files.device().describe(segment.next().dataFile()));
            }
            try (FrameWalk frames = FrameWalk.upTo(files.openFrameFinder(segment), dataEnd)) {
                if (from != null) {
                    walk.resumeAt(from, frames);
                }
                walk.replayAll(frames);
                logs.keySet().forEach(id -> reportLoss(id, end, frames.frame().fileName()));
                walk.endSegment(end);
                // The next startup may skip this segment if its index has become readable again.
                if (!corruptionRecord.saveIfPossible()) forceReplayAtStartup(segmentNumber);
                return dataEnd == FrameWalk.UNKNOWN_END ? frames.fileOffset() : dataEnd;
            }
        }

        @Override
        public boolean needsEvents() {
            return true;
        }

        @Override
        public boolean shouldStopAtFirstLoss() {
            return true;
        }

        @Override
        public void onCommitted(int partitionId, UncommittedEntry entry) {
            entry.addTo(sink, partitionId);
            observer.accept(entry);
        }

        @Override
        public void onCorruption(CorruptRange corruption) {
            LOG.error("corruption detected: {}", corruption.problem());
            corruptSegments.add(corruption.segmentNumber());
        }

        /**
         * Reports a possible loss in a partition, unless its log is proven complete: it was read
         * without gaps up to the segment's known end, or it matches a position in a later segment.
         */
        private void reportLoss(int id, @Nullable SegmentEnd end, String file) {
            String loss = walk.lossReasonOf(id);
            List<CorruptRange> doubts = walk.suspectRangesOf(id);
            Position position = end == null ? null : end.positionOf(id);
            boolean isProven =
                    position != null
                            ? walk.isValidLogEnd(position)
                            : doubts.isEmpty() && (end == null || end.hasDataEndOffset());
            if (loss != null) {
                report(id, loss);
            } else if (!isProven) {
                report(
                        id,
                        doubts.isEmpty()
                                ? "%s: entries of partition %d may be lost at the end of the segment"
                                        .formatted(file, id)
                                : doubts.getLast().problem());
            }
        }
    }
}
