package io.sierra.storage.bucket;

import io.sierra.storage.index.IndexRecovery;
import io.sierra.storage.index.OpenIndex;
import io.sierra.storage.index.RecoveryBookmarkFiles;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileWindow;
import io.sierra.storage.log.LogWalk;
import io.sierra.storage.log.PartitionLog;
import io.sierra.storage.log.UncommittedEntry;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.LogEndReason;
import io.sierra.storage.segment.RecoveryBookmark;
import io.sierra.storage.segment.ReplicaState;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.ValidFrameFinder;
import io.sierra.storage.write.BucketFiles;
import io.sierra.storage.write.BucketWriter;
import io.sierra.storage.write.SegmentWriter;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers a bucket's last segment at startup. It replays the segment from the last saved resume
 * point ({@link RecoveryBookmark}), distinguishes corruption from a write that a crash interrupted
 * (see {@link LogEndReason}), and makes the surviving frames durable. A partition that has or may
 * have lost entries (see {@link LogWalk}) goes offline.
 */
final class LastSegmentRecovery implements LogWalk.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(LastSegmentRecovery.class);

    private static final int COPY_BYTES = 1 << 20;

    private final BucketFiles files;
    private final SegmentId segment;

    private final String fileName;

    private final Map<Integer, PartitionLog> logs;
    private final IndexRecovery indexes;
    private final CorruptionRecord corruptionRecord;
    private final List<String> findings;
    private final LogWalk walk = new LogWalk(List.of(), this);

    /** The index of the segment part that is being read. */
    private OpenIndex index;

    /** Largest {@code durableEnd} in a valid frame of the last segment. */
    private long notedDurableEnd;

    /** Offset of the last loss of acknowledged data, or -1. */
    private long lastCorruption = -1;

    /** True if the bucket is replicated; a lost frame may then have held an election vote. */
    private boolean isReplicated;

    /** Exclusive end of the last valid log entry in the last segment. */
    private long entriesEnd;

    /** Exclusive end of the last valid frame in the last segment. */
    private long framesEnd;

    private @Nullable ByteBuffer unsyncedTail;

    /** True if the index may be split at a bookmark, which would hide earlier corruption. */
    private boolean maySplitIndex = true;

    /** Describes the first corrupt range whose contents are unknown. */
    private @Nullable String firstDoubt;

    /**
     * Prepares to replay a segment into the given logs and indexes.
     *
     * @param findings receives a message for each problem
     */
    LastSegmentRecovery(
            BucketFiles files,
            SegmentId segment,
            Map<Integer, PartitionLog> logs,
            IndexRecovery indexes,
            CorruptionRecord corruptionRecord,
            List<String> findings) {
        this.files = files;
        this.segment = segment;
        this.fileName = files.device().describe(segment.dataFile());
        this.logs = logs;
        this.indexes = indexes;
        this.index = indexes.createOpenSegmentIndex();
        this.corruptionRecord = corruptionRecord;
        this.findings = findings;
    }

    /** Returns the in-memory index of the events that no index file covers. */
    OpenIndex index() {
        return index;
    }

    /** Returns true if the frames record that every entry was durable. */
    boolean isEndNoted() {
        return entriesEnd <= notedDurableEnd;
    }

    /** Returns the log's last bytes if a full disk kept them from being made durable, or null. */
    @Nullable ByteBuffer unsyncedTail() {
        return unsyncedTail;
    }

    /** Reads the last segment and returns the offset at which its writer continues. */
    long recover(LastSegmentFinder lastSegment) throws IOException {
        if (!lastSegment.hasHeader(segment)) {
            String loss = lastSegment.describeLoss(segment);
            onCorruption(CorruptRange.ofSegmentHeader(segment, loss));
            failAll(loss);
            return files.segmentSizeBytes();
        }
        long end;
        DeviceFile file = files.device().open(segment.dataFile());
        try (ValidFrameFinder search = ValidFrameFinder.forImmutableFile(segment, file)) {
            search.markKnownLoss(corruptionRecord.firstUnreadableOffset(segment.segmentNumber()));
            String bucketDirectory = SegmentId.bucketDirectory(segment.bucketId());
            long provenEnd =
                    new RecoveryBookmarkFiles(
                                    files.device(), bucketDirectory, segment.segmentNumber())
                            .durableEndOffset();
            search.markDurableUpTo(provenEnd);
            boolean readsBeforeBookmark = index.part().startOffset() < provenEnd;
            checkHead(search);
            end = readFrames(search);
            persistUnreadableOffset(search);
            if (readsBeforeBookmark) {
                persistCorruption();
            }
            long start = Math.max(notedDurableEnd, SegmentHeader.LENGTH_BYTES);
            if (!isEndNoted()) {
                long contentEnd = Math.min(search.contentEndOffset(), file.size());
                rewrite(file, search.window(), start, Math.min(end, contentEnd), COPY_BYTES);
            } else if (start < end && end == framesEnd) {
                rewriteTail(file, search.window(), start, end);
            }
            if (lastCorruption >= 0 && !isEndNoted() && !search.isZeroFrom(end)) {
                file.sync();
                end = noteDurableEnd(file, end);
            }
            zeroTail(file, search, end);
            file.sync();
        }
        // The segment's creator may have been killed before the name was durable.
        files.device().syncDirectory(segment.directory());
        indexes.writePendingBookmarks();
        return end;
    }

    /** Persists corruption that the next startup could skip by starting at a later bookmark. */
    private void persistCorruption() throws IOException {
        for (PartitionLog log : logs.values()) {
            String corruption = log.offlineReason();
            if (corruption != null) {
                corruptionRecord.add(log.partitionId(), corruption);
            }
        }
        if (!corruptionRecord.saveIfPossible()) {
            indexes.deleteUnflushedBookmarks();
        }
    }

    /**
     * Persists corruption that only a read error distinguishes from a torn tail. Recovery on a copy
     * of the disk would get no read error, and would truncate the log.
     */
    private void persistUnreadableOffset(ValidFrameFinder search) throws IOException {
        boolean isUnread =
                lastCorruption >= 0
                        && lastCorruption >= notedDurableEnd // else a later frame proves the loss
                        && (search.isLossKnownAt(lastCorruption)
                                || search.window().readErrorIn(lastCorruption, Long.MAX_VALUE)
                                        != null);
        corruptionRecord.setUnread(
                isUnread
                        ? new CorruptionRecord.Unread(segment.segmentNumber(), lastCorruption)
                        : null);
        corruptionRecord.saveIfPossible();
    }

    /**
     * Writes and syncs a durable-end marker. The frames about to be truncated may be the only proof
     * that earlier corruption is not a torn tail.
     *
     * @return the end of the log after the marker
     */
    private long noteDurableEnd(DeviceFile file, long end) throws IOException {
        int length = (int) FrameEncoder.lengthOfEmptyFrame();
        ByteBuffer bytes = ByteBuffer.allocateDirect(length).order(ByteOrder.LITTLE_ENDIAN);
        new FrameEncoder().encodeDurableEndMarker(bytes, new FrameStamp(segment, end, end, 0));
        file.write(bytes.flip(), end);
        file.sync();
        notedDurableEnd = end;
        return end + length;
    }

    /**
     * Rewrites, unchanged, the bytes that no frame proves to be durable. They may exist only in the
     * page cache, and after a failed sync the kernel treats them as clean, so that another sync
     * alone would do nothing. Unreadable blocks are left alone.
     */
    private static void rewrite(
            DeviceFile file, FileWindow window, long start, long end, int stepBytes)
            throws IOException {
        long next;
        for (long offset = start; offset < end; offset = next) {
            next = Math.min(end, (offset / stepBytes + 1) * stepBytes);
            boolean isInFile = window.tryLoad(offset, next - offset);
            if (window.readErrorIn(offset, next) == null) { // only known after cover()
                if (!isInFile) {
                    throw new EOFException("%s ends before %d".formatted(file.name(), next));
                }
                long first = offset - window.startOffset();
                file.write(window.bytes().asSlice(first, next - offset).asByteBuffer(), offset);
            } else if (stepBytes > FileWindow.BLOCK_BYTES) {
                rewrite(file, window, offset, next, FileWindow.BLOCK_BYTES);
            }
        }
    }

    /**
     * Rewrites the frames after the last entry, such as the durable-end marker itself, which later
     * frames will claim to be durable. A full copy-on-write disk must not prevent startup, so a
     * failed write is left to the {@link SegmentWriter}.
     */
    private void rewriteTail(DeviceFile file, FileWindow window, long start, long end)
            throws IOException {
        try {
            rewrite(file, window, start, end, COPY_BYTES);
        } catch (IOException e) {
            LOG.warn("{}: failed to rewrite the end of the log: {}", fileName, e.toString());
            ByteBuffer tail = ByteBuffer.allocateDirect(Math.toIntExact(end - start));
            file.read(tail, start);
            unsyncedTail = tail.flip();
        }
    }

    private void checkHead(ValidFrameFinder search) throws IOException {
        try {
            SegmentHeader.read(files.device(), segment, files.storeId());
            if (search.checkpoint() == null) {
                throw search.corruptCheckpointError();
            }
        } catch (CorruptSegmentException e) {
            failAll(String.valueOf(e.getMessage()));
        }
    }

    private void failAll(String problem) {
        logs.values().forEach(log -> log.failWithUnknownEnd(problem));
    }

    /** Applies all entries and returns the offset at which the log continues. */
    private long readFrames(ValidFrameFinder search) throws IOException {
        logs.values().forEach(log -> log.registerWith(walk));
        FrameWalk frames = FrameWalk.ofNewestSegment(search);
        RecoveryBookmark from = index.part().from();
        if (from != null) {
            from.replicas().forEach(this::restore);
            notedDurableEnd = from.fileOffset();
            walk.resumeAt(from, frames);
        }
        walk.replayAll(frames);
        logs.values().forEach(this::endLog);
        if (frames.hasTornTail()) {
            reportTornTail(
                    frames.fileOffset(),
                    search.window().readErrorIn(frames.fileOffset(), Long.MAX_VALUE));
        }
        // If the end is unknown, treat the segment as full: never append or truncate.
        return frames.hasUnknownLogEnd()
                ? Math.max(files.segmentSizeBytes(), search.lengthBytes())
                : frames.fileOffset();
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
    public void onFrame(FrameReader frame) {
        splitLongIndex(frame.fileOffset());
        notedDurableEnd = Math.max(notedDurableEnd, frame.durableEndOffset());
        framesEnd = frame.fileOffset() + frame.storedBytes();
        if (frame.kind().isLogEntry()) {
            entriesEnd = framesEnd;
        } else if (frame.kind() == FrameKind.CHECKPOINT) {
            isReplicated = frame.carriedOverBytes() > 0;
        } else if (frame.kind() == FrameKind.REPLICAS) {
            frame.replicaStates().forEach(this::restore);
        }
    }

    private void restore(ReplicaState state) {
        isReplicated = true;
        PartitionLog log = logs.get(state.partitionId());
        if (log != null) {
            log.restore(state);
        }
    }

    /** Ends the index part when it holds more events than a running bucket keeps in memory. */
    private void splitLongIndex(long offset) {
        if (maySplitIndex
                && index.eventAndGapCount()
                        > (long) BucketWriter.MAX_INDEXES * files.lengths().maxEvents()) {
            maySplitIndex = lastCorruption < 0 && logs.keySet().stream().allMatch(walk::isIntact);
            if (maySplitIndex) {
                logs.values().forEach(PartitionLog::publishWatermark);
                index =
                        indexes.splitAtBookmark(
                                index,
                                () -> PartitionLog.createRecoveryBookmark(offset, logs.values()));
            }
        }
    }

    @Override
    public void onEntry(FrameReader entry) {
        Objects.requireNonNull(logs.get(entry.partitionId())).onEntryReplayed(entry);
    }

    @Override
    public void onCommitted(int partitionId, UncommittedEntry entry) {
        entry.addTo(index, partitionId);
    }

    @Override
    public void onCorruption(CorruptRange corruption) {
        lastCorruption = corruption.start();
        LOG.error("corruption detected: {}", corruption.problem());
        findings.add("corruption detected: " + corruption.problem());
        if (firstDoubt == null && corruption.entryHeader() == null) {
            firstDoubt = corruption.problem();
        }
    }

    private void endLog(PartitionLog log) {
        log.publishWatermark();
        String loss = walk.lossReasonOf(log.partitionId());
        if (loss != null) {
            log.failWithUnknownEnd(loss);
        }
        if (isReplicated && firstDoubt != null) {
            log.failWithUnknownEnd(firstDoubt); // a lost promise leaves no gap in the log
        }
        walk.suspectRangesOf(log.partitionId())
                .forEach(doubt -> log.failWithUnknownEnd(doubt.problem()));
    }

    /** Reports a torn tail, which will be overwritten with zeros. */
    private void reportTornTail(long offset, @Nullable String unreadable) {
        String finding =
                unreadable == null
                        ? "%s: truncated an incomplete write at offset %d that was never synced"
                                .formatted(fileName, offset)
                        : unreadable + "; no events were stored at that offset";
        LOG.warn(finding);
        findings.add(finding);
    }

    /**
     * Zeroes stale bytes after the end of the log, which could otherwise appear valid after later
     * appends. Existing zeros are skipped: they may be a hole, which a full disk cannot fill.
     *
     * <p>If startup fails before the sync, the next startup may see zeros that are only in the
     * cache. That is safe, because the allocator syncs zeros ahead of the writer, and stale bytes
     * beyond that are again a torn tail.
     */
    private static void zeroTail(DeviceFile file, ValidFrameFinder search, long end)
            throws IOException {
        ByteBuffer zeros = ByteBuffer.allocateDirect(FileWindow.BLOCK_BYTES);
        long length = file.size();
        long offset = search.skipZeros(end);
        while (offset >= 0) {
            long blockEnd = (offset / FileWindow.BLOCK_BYTES + 1) * FileWindow.BLOCK_BYTES;
            zeros.clear().limit((int) (Math.min(blockEnd, length) - offset));
            file.write(zeros, offset);
            offset = search.skipZeros(blockEnd);
        }
    }
}
