package io.sierra.storage.catchup;

import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileWindow;
import io.sierra.storage.log.LogWalk;
import io.sierra.storage.log.PartitionLog;
import io.sierra.storage.log.SegmentEnd;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameReader.Verdict;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentCheckpoint;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.ValidFrameFinder;
import io.sierra.storage.write.BucketFiles;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An in-memory index of one segment's entries, by partition and log index. Used by one thread at a
 * time.
 *
 * <p>A corrupt range can hide the replacement of an earlier entry (rule D4). In a corrupt segment,
 * the index therefore has only the partitions whose hash chains prove that nothing is missing.
 */
public final class SegmentEntryIndex implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentEntryIndex.class);

    /** Read size of a scan. Small, because each cached segment keeps a buffer. */
    private static final int CHUNK_BYTES = 32 * FileWindow.BLOCK_BYTES;

    /** Minimum scan steps per segment, so that small segments behave like large ones. */
    static final int MIN_STEPS = 8;

    /**
     * Limits a scan step in a compressed segment, which takes about eight times as long per byte.
     */
    private static final long MAX_COMPRESSED_STEP_BYTES = 512 << 10;

    private final ValidFrameFinder entrySearch;
    private final boolean isCompressed;

    private final int number;
    private final boolean isSealed;

    /** The committed ends by partition, from the next checkpoint; empty if not sealed. */
    private final Map<Integer, SegmentCheckpoint.Position> committedEnds = new HashMap<>();

    private final BucketFiles files;
    private final LogWalk walk = new LogWalk(List.of(), new LogWalk.Listener() {});
    private final Set<Integer> incompletePartitions = new HashSet<>();

    /** The offset of the first corrupt range, or -1. */
    private long corruptOffset = -1;

    /** The end of a sealed segment's frames; negative until the scan starts. */
    private long dataEnd = -1;

    private final Map<Integer, LogEntryOffsetIndex> partitions = new HashMap<>();

    private long readEnd = SegmentHeader.LENGTH_BYTES;

    /** True if the last scan stopped at the end of the frames or at an I/O error. */
    private boolean hasEnded;

    /** Whether {@link LogEntryReader#scanAfter} has considered the following segment. */
    boolean isSuccessorChecked;

    private long heapBytes;

    SegmentEntryIndex(BucketFiles files, int bucketId, int number, boolean isSealed)
            throws IOException {
        SegmentId segment = files.segmentId(bucketId, number);
        this.files = files;
        this.number = number;
        this.isSealed = isSealed;
        if (isSealed) {
            readCheckpointPositions(files, bucketId, number + 1)
                    .forEach(end -> committedEnds.put(end.partitionId(), end));
        }
        // A scan step discards the rest of its last read, so one read just covers a short step.
        long blocks = files.segmentSizeBytes() / MIN_STEPS / FileWindow.BLOCK_BYTES + 2;
        int chunkBytes = (int) Math.min(CHUNK_BYTES, blocks * FileWindow.BLOCK_BYTES);
        DeviceFile file = files.device().openForReading(segment.dataFile());
        this.isCompressed = file.compressedSegment() != null;
        this.entrySearch = open(file, segment, chunkBytes);
    }

    private static ValidFrameFinder open(DeviceFile file, SegmentId segment, int chunkBytes) {
        int length = Math.max(chunkBytes, file.alignmentBytes());
        return new ValidFrameFinder(segment, file.name(), new FileWindow(file, _ -> {}, length));
    }

    /** Returns the partitions' positions at the start of a segment. Throws if they are corrupt. */
    public static List<SegmentCheckpoint.Position> readCheckpointPositions(
            BucketFiles files, int bucketId, int number) throws IOException {
        SegmentId segment = files.segmentId(bucketId, number);
        DeviceFile file = files.device().openForReading(segment.dataFile());
        try (ValidFrameFinder search = open(file, segment, FileWindow.BLOCK_BYTES)) {
            List<SegmentCheckpoint.Position> positions = search.checkpoint();
            if (positions == null) {
                throw search.corruptCheckpointError();
            }
            return positions;
        }
    }

    int number() {
        return number;
    }

    /** Returns true if the segment was already sealed when this index was created. */
    boolean isSealed() {
        return isSealed;
    }

    /** Returns the file offset up to which the segment has been scanned. */
    long readEnd() {
        return readEnd;
    }

    /** Returns true if at most {@code lengthBytes} remain to be scanned before {@code end}. */
    boolean isNear(long end, long lengthBytes) {
        return hasEnded || end - readEnd <= lengthBytes;
    }

    /** Returns the end of the next scan step, which covers at most {@code maxBytes}. */
    long stepEnd(long maxBytes) {
        return readEnd + (isCompressed ? Math.min(maxBytes, MAX_COMPRESSED_STEP_BYTES) : maxBytes);
    }

    long heapBytes() {
        return heapBytes;
    }

    /** Indexes further frames, up to the given offset or the end of the frames. */
    void readUpTo(long end) throws IOException {
        if (readEnd >= end) {
            return;
        }
        entrySearch.invalidate();
        hasEnded = true; // stays true if the scan throws
        // Reuse the open handle: compaction may have replaced the file at this path.
        FrameWalk frames =
                FrameWalk.upTo(entrySearch, isSealed ? dataEnd() : end).startingAt(readEnd);
        while (readEnd < end && frames.next()) {
            CorruptRange corruption = frames.corruptRange();
            if (corruption == null) {
                add(frames.frame());
            } else {
                walk.recordCorruption(corruption);
                corruptOffset = corruptOffset < 0 ? corruption.start() : corruptOffset;
            }
            readEnd = frames.fileOffset();
        }
        entrySearch.invalidate();
        entrySearch.window().releaseIfOversized();
        hasEnded = readEnd < end;
        heapBytes = partitions.values().stream().mapToLong(LogEntryOffsetIndex::heapBytes).sum();
        if (isSealed && hasEnded) {
            readEnd = Long.MAX_VALUE;
            partitions.forEach(
                    (id, entries) -> entries.truncateAfter(committedEnd(id).lastLogIndex()));
            excludeUnless(id -> walk.isValidLogEnd(committedEnd(id)));
        }
    }

    private long dataEnd() throws IOException {
        if (dataEnd < 0) {
            long recorded =
                    SegmentEnd.readDataEndOffset(
                            files.device(), entrySearch.frame().segment(), files.storeId());
            dataEnd = recorded == FrameWalk.UNKNOWN_END ? entrySearch.lengthBytes() : recorded;
        }
        return dataEnd;
    }

    private SegmentCheckpoint.Position committedEnd(int partitionId) {
        return committedEnds.getOrDefault(
                partitionId, SegmentCheckpoint.Position.empty(partitionId));
    }

    private void add(FrameReader frame) {
        walk.trackPartitionsIn(frame);
        walk.replayFrame(frame);
        if (frame.kind().isLogEntry()) {
            partitions
                    .computeIfAbsent(frame.partitionId(), _ -> new LogEntryOffsetIndex())
                    .put(frame.logIndex(), frame.lastLogIndex(), frame.fileOffset());
        }
    }

    /** Checks the fully scanned open segment, which has no later checkpoint, against the logs. */
    void compareWith(IntFunction<PartitionLog> logs) {
        excludeUnless(id -> {
            SegmentCheckpoint.Position scanned = walk.positionOf(id);
            SegmentCheckpoint.Position known = logs.apply(id).positionAfter(scanned.lastLogIndex());
            return walk.isIntact(id)
                    || (known.lastLogIndex() == scanned.lastLogIndex()
                            && known.digest() == scanned.digest());
        });
    }

    private void excludeUnless(IntPredicate isEndProven) {
        if (corruptOffset < 0) {
            return;
        }
        incompletePartitions.clear();
        for (int id : partitions.keySet()) {
            if (walk.lossReasonOf(id) != null || !isEndProven.test(id)) {
                incompletePartitions.add(id);
            }
        }
    }

    /** Returns the offset of the first corrupt range that the scan has met, or -1. */
    long corruptOffset() {
        return corruptOffset;
    }

    /**
     * Returns true if the entry is in this segment, although a later frame may replace it. A sealed
     * segment must be fully scanned first, because the entry may have moved to the next segment.
     */
    boolean has(int partitionId, long logIndex) {
        LogEntryOffsetIndex entries = partitions.get(partitionId);
        return entries != null
                && entries.contains(logIndex)
                && !incompletePartitions.contains(partitionId)
                && (!isSealed || readEnd == Long.MAX_VALUE);
    }

    /** See {@link LogEntryOffsetIndex#fileOffsets}. Requires {@link #has}. */
    long[] offsets(int partitionId, long logIndex, long lastIndex, int maxCount) {
        return entriesOf(partitionId).fileOffsets(logIndex, lastIndex, maxCount);
    }

    /** Reads an entry for which {@link #has} is true. */
    EncodedEntry entry(int partitionId, long logIndex) throws IOException {
        long offset = entriesOf(partitionId).fileOffset(logIndex);
        if (entrySearch.validateWithoutReadAhead(offset) != Verdict.VALID) {
            throw entrySearch.corruptionErrorAt(offset);
        }
        EncodedEntry entry = EncodedEntry.ofStored(entrySearch.frame());
        entrySearch.window().releaseIfOversized();
        return entry;
    }

    private LogEntryOffsetIndex entriesOf(int partitionId) {
        LogEntryOffsetIndex entries = partitions.get(partitionId);
        if (entries == null) {
            throw new IllegalArgumentException(
                    "the segment has no log entry of partition " + partitionId);
        }
        return entries;
    }

    void closeQuietly() {
        try {
            close();
        } catch (IOException e) {
            LOG.debug("failed to close segment {}", number, e);
        }
    }

    @Override
    public void close() throws IOException {
        entrySearch.close();
    }
}
