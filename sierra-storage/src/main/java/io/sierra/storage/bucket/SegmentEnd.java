package io.sierra.storage.bucket;

import io.sierra.storage.index.SegmentEvents;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.Bookmark;
import io.sierra.storage.segment.Checkpoint.Position;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameReader.Verdict;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * End of a sealed segment, as far as later segments tell it.
 *
 * <p>The header of the next segment holds the end of the frames, and its checkpoint the last entry
 * of each partition. Either may be damaged. The first later frame that concerns a partition can
 * replace the checkpoint: an entry, which carries index and digest of the one before it, or a later
 * checkpoint. All frames up to there are read for that.
 */
final class SegmentEnd {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentEnd.class);
    private static final long UNKNOWN = SegmentEvents.UNKNOWN_LENGTH;

    private final Map<Integer, Position> positions = new HashMap<>();

    /** Whether a checkpoint was read, so that a partition without a position has no entry. */
    private boolean isComplete;

    private long dataEnd = UNKNOWN;

    private SegmentEnd() {}

    /** Reads the end of a segment; null if the next segment has no file. */
    static @Nullable SegmentEnd of(BucketFiles files, SegmentId segment) throws IOException {
        SegmentEnd end = new SegmentEnd();
        SegmentId next = successor(files, segment);
        if (!files.device().exists(next.dataFile())) {
            return null;
        }
        end.dataEnd = dataEndBefore(files, next);
        while (!end.isComplete && files.device().exists(next.dataFile())) {
            end.read(files, next);
            next = successor(files, next);
        }
        return end;
    }

    /** The end of a part of a segment. */
    static SegmentEnd at(Bookmark bookmark) {
        SegmentEnd end = new SegmentEnd();
        end.dataEnd = bookmark.fileOffset();
        bookmark.positions().forEach(end::add);
        end.isComplete = true;
        return end;
    }

    /**
     * Exclusive end of the segment's frames, from the next segment's header.
     *
     * @return -1 if there is no such header
     */
    static long dataEndOf(BucketFiles files, SegmentId segment) throws IOException {
        SegmentId next = successor(files, segment);
        return files.device().exists(next.dataFile()) ? dataEndBefore(files, next) : UNKNOWN;
    }

    private static SegmentId successor(BucketFiles files, SegmentId segment) {
        return files.segment(segment.bucketId(), segment.segmentNumber() + 1);
    }

    private static long dataEndBefore(BucketFiles files, SegmentId next) throws IOException {
        try (DeviceFile file = files.device().openForReading(next.dataFile())) {
            return file.size() < SegmentHeader.LENGTH_BYTES
                    ? UNKNOWN
                    : SegmentHeader.read(file, next).previousDataEnd();
        } catch (CorruptSegmentException e) {
            LOG.error("damaged: {}", e.getMessage());
            return UNKNOWN;
        }
    }

    private void read(BucketFiles files, SegmentId later) throws IOException {
        DeviceFile file = files.device().openForReading(later.dataFile());
        try (FrameSearch search = new FrameSearch(later, file)) {
            FrameReader frame = search.frame();
            Verdict verdict = search.look(SegmentHeader.LENGTH_BYTES);
            if (verdict == Verdict.VALID && frame.kind() == FrameKind.CHECKPOINT) {
                frame.checkpoint().forEach(this::add);
                isComplete = true;
                return;
            }
            LOG.error("damaged: {} has no checkpoint; its entries are read instead", file.name());
            long offset = search.nextValid(SegmentHeader.LENGTH_BYTES);
            while (offset >= 0) {
                search.look(offset);
                add(frame);
                offset = search.nextValid(frame.nextFileOffset());
            }
        }
    }

    private void add(Position position) {
        positions.putIfAbsent(position.partitionId(), position);
    }

    /** Adds the position before an entry, which the entry carries. */
    private void add(FrameReader frame) {
        if (frame.kind().isLogEntry()) {
            add(
                    new Position(
                            frame.partitionId(),
                            frame.chain(),
                            frame.logIndex() - 1,
                            /* lastTerm= */ 0,
                            frame.firstSequence(),
                            /* watermark= */ frame.firstSequence(),
                            /* damaged= */ false));
        }
    }

    /** Whether {@link #dataEnd} is known. */
    boolean hasDataEnd() {
        return dataEnd != UNKNOWN;
    }

    /** Exclusive end of the segment's frames; -1 if the header that holds it is damaged. */
    long dataEnd() {
        return dataEnd;
    }

    /** Confirmed position of a partition at that end; null if it is unknown. */
    @Nullable Position of(int partitionId) {
        Position position = positions.get(partitionId);
        return position == null && isComplete ? Position.none(partitionId) : position;
    }

    /** Lost sequences between a log and a later position, for people. */
    static String lossBetween(PartitionLog log, Position position) {
        return position.nextSequence() <= log.nextSequence()
                ? ""
                : ", and with it sequences %d to %d of partition %d"
                        .formatted(
                                log.nextSequence(), position.nextSequence() - 1, log.partitionId());
    }
}
