package io.sierra.storage.bucket;

import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileWindow;
import io.sierra.storage.segment.Checkpoint;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameReader.Verdict;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Offsets of a segment's entries, by partition and log index. */
@OwnedBy(OwnedBy.Role.BUCKET)
final class SegmentEntries implements AutoCloseable {
    /** Read size for single entries, which are far apart: a read has some of them at most. */
    private static final int ENTRY_CHUNK_BYTES = 8 * FileWindow.BLOCK_BYTES;

    /** Search that goes from entry to entry. */
    private final FrameSearch entrySearch;

    private final int number;
    private final boolean isSealed;

    /** Confirmed ends of the logs, from the next segment; empty for the last one. */
    private final Map<Integer, Long> confirmedEnds = new HashMap<>();

    private final Map<Integer, EntryOffsets> partitions = new HashMap<>();
    private long readEnd = SegmentHeader.LENGTH_BYTES;

    /** Whether the last pass has met the end of the frames, or something that it cannot read. */
    private boolean hasEnded;

    private long heapBytes;

    SegmentEntries(BucketFiles files, int bucketId, int number, boolean isSealed)
            throws IOException {
        SegmentId segment = files.segment(bucketId, number);
        this.number = number;
        this.isSealed = isSealed;
        if (isSealed) {
            checkpoint(files, bucketId, number + 1)
                    .forEach(end -> confirmedEnds.put(end.partitionId(), end.lastLogIndex()));
        }
        this.entrySearch = open(files, segment);
    }

    private static FrameSearch open(BucketFiles files, SegmentId segment) throws IOException {
        DeviceFile file = files.device().openForReading(segment.dataFile());
        int length = Math.max(ENTRY_CHUNK_BYTES, file.blockBytes());
        return new FrameSearch(segment, file.name(), new FileWindow(file, _ -> {}, length));
    }

    /** Index of the first entry of a partition that can be in this segment. */
    static long firstIndex(BucketFiles files, int bucketId, int number, int partitionId)
            throws IOException {
        return checkpoint(files, bucketId, number).stream()
                        .filter(position -> position.partitionId() == partitionId)
                        .mapToLong(Checkpoint.Position::lastLogIndex)
                        .findFirst()
                        .orElse(0)
                + 1;
    }

    /** Positions of the partitions when a segment began; fails if they cannot be read. */
    static List<Checkpoint.Position> checkpoint(BucketFiles files, int bucketId, int number)
            throws IOException {
        SegmentId segment = files.segment(bucketId, number);
        try (FrameSearch search = open(files, segment)) {
            List<Checkpoint.Position> positions = search.checkpoint();
            if (positions == null) {
                throw search.checkpointProblem();
            }
            return positions;
        }
    }

    int number() {
        return number;
    }

    /** Whether there was a next segment when this was made. */
    boolean isSealed() {
        return isSealed;
    }

    /** End of the frames that were read. */
    long readEnd() {
        return readEnd;
    }

    /** Whether {@link #readUpTo} this end has at most so much left to read. */
    boolean isNear(long end, long lengthBytes) {
        return hasEnded || end - readEnd <= lengthBytes;
    }

    long heapBytes() {
        return heapBytes;
    }

    /** Reads the frames that were added up to this offset, or to the end of the frames. */
    void readUpTo(long end) throws IOException {
        if (readEnd >= end) {
            return;
        }
        entrySearch.forget();
        hasEnded = true; // unless it gets there
        // Not in a file of its own: that may be a new one, with runs where this one has entries.
        FrameWalk frames = FrameWalk.upTo(entrySearch, end).from(readEnd);
        FrameReader frame = frames.frame();
        while (frames.nextIfValid()) {
            if (frame.kind().isLogEntry() && frame.kind() != FrameKind.LOST) {
                partitions
                        .computeIfAbsent(frame.partitionId(), _ -> new EntryOffsets())
                        .put(frame.logIndex(), frame.lastLogIndex(), readEnd);
            }
            readEnd = frames.fileOffset();
        }
        entrySearch.forget();
        hasEnded = readEnd < end;
        heapBytes = partitions.values().stream().mapToLong(EntryOffsets::heapBytes).sum();
        if (isSealed && hasEnded) {
            readEnd = Long.MAX_VALUE;
            partitions.forEach(
                    (id, entries) -> entries.cutBehind(confirmedEnds.getOrDefault(id, 0L)));
        }
    }

    /**
     * Whether an entry is here. Of a sealed segment that is known only at its end: the entry may
     * have moved to the next one. Later frames may replace it in any case.
     */
    boolean has(int partitionId, long logIndex) {
        EntryOffsets entries = partitions.get(partitionId);
        return entries != null && entries.has(logIndex) && (!isSealed || readEnd == Long.MAX_VALUE);
    }

    /** Reads an entry that {@link #has} has confirmed to be here. */
    EncodedEntry entry(int partitionId, long logIndex) throws IOException {
        EntryOffsets entries = partitions.get(partitionId);
        if (entries == null) {
            throw new IllegalArgumentException("no entry of partition " + partitionId);
        }
        long offset = entries.fileOffset(logIndex);
        if (entrySearch.look(offset) != Verdict.VALID) {
            throw entrySearch.problemAt(offset);
        }
        if (entrySearch.frame().kind() == FrameKind.GONE) {
            return EncodedEntry.ofGone(entrySearch.frame().hole());
        }
        int length = entrySearch.frame().storedBytes();
        ByteBuffer bytes = ByteBuffer.allocate(length).order(ByteOrder.LITTLE_ENDIAN);
        entrySearch.frame().copyFrame(bytes);
        return new EncodedEntry(bytes.array());
    }

    @Override
    public void close() throws IOException {
        entrySearch.close();
    }
}
