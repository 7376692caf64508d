package io.sierra.storage.bucket;

import io.sierra.storage.index.Bookmarks;
import io.sierra.storage.index.IndexRecovery;
import io.sierra.storage.index.OpenIndex;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileWindow;
import io.sierra.storage.segment.Bookmark;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameReader.Verdict;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.Interruption;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the last segment of a bucket from its last {@link Bookmark} on, tells corruption from a
 * truncated tail, see {@link Interruption}, and makes everything that is left durable.
 *
 * <p>Corruption with a readable header concerns the partition in it. Without one it concerns each
 * partition of the bucket, unless a later entry proves, by its chain, that no entry of that
 * partition was there.
 */
final class LastSegmentRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(LastSegmentRecovery.class);

    private static final int COPY_BYTES = 1 << 20;

    /** Stands for a partition whose id cannot be read. */
    private static final int NO_PARTITION = -1;

    private final BucketFiles files;
    private final SegmentId segment;

    /** Name of the segment's file, for people. */
    private final String fileName;

    private final Map<Integer, PartitionLog> logs;
    private final IndexRecovery indexes;
    private final DamageNotes notes;
    private final List<String> findings;
    private final List<Gap> gaps = new ArrayList<>();

    /** Index of the part that is being read. */
    private OpenIndex index;

    /** Largest {@code durableEnd} in a valid frame of the last segment. */
    private long notedDurableEnd;

    /** Offset of the last loss of acknowledged data, or -1. */
    private long lastCorruption = -1;

    /** Whether the bucket has replicas elsewhere, to which it may have promised something. */
    private boolean isReplicated;

    /** Exclusive end of the last valid log entry in the last segment. */
    private long entriesEnd;

    /** Damage without a readable header, from {@code start} to the next valid frame. */
    private record Gap(long start, String problem) {}

    /**
     * Recovery of a segment.
     *
     * @param logs of the bucket's partitions, which get its entries
     * @param indexes of the bucket, which get its events
     * @param notes of the bucket
     * @param findings for what is wrong, in words for people
     */
    LastSegmentRecovery(
            BucketFiles files,
            SegmentId segment,
            Map<Integer, PartitionLog> logs,
            IndexRecovery indexes,
            DamageNotes notes,
            List<String> findings) {
        this.files = files;
        this.segment = segment;
        this.fileName = files.device().describe(segment.dataFile());
        this.logs = logs;
        this.indexes = indexes;
        this.index = indexes.beginOpenPart();
        this.notes = notes;
        this.findings = findings;
    }

    /** Index of the events that are in no table. */
    OpenIndex index() {
        return index;
    }

    /** Whether frames prove that every entry was durable. */
    boolean isEndNoted() {
        return entriesEnd <= notedDurableEnd;
    }

    /** Reads the last segment and returns the offset at which its writer continues. */
    long recover(LastSegment lastSegment) throws IOException {
        if (!lastSegment.hasHeader(segment)) {
            noteCorruption(0, NO_PARTITION, lastSegment.describeLoss(segment));
            gaps.forEach(gap -> logs.values().forEach(log -> log.fail(gap.problem())));
            return files.segmentSizeBytes();
        }
        long end;
        DeviceFile file = files.device().open(segment.dataFile());
        try (FrameSearch search = FrameSearch.inQuietFile(segment, file)) {
            search.expectLossFrom(notes.unreadOffset(segment.segmentNumber()));
            String bucketDirectory = SegmentId.bucketDirectory(segment.bucketId());
            long provenEnd =
                    new Bookmarks(files.device(), bucketDirectory, segment.segmentNumber())
                            .provenEnd();
            search.expectFramesUpTo(provenEnd);
            boolean readsBeforeBookmark = index.part().startOffset() < provenEnd;
            checkHead(search, file);
            LogReplay replay = new LogReplay(fileName, logs);
            end = readFrames(search, replay);
            failUnproven(replay);
            noteUnread(search);
            if (readsBeforeBookmark) {
                keepDamage();
            }
            if (!isEndNoted()) {
                long start = Math.max(notedDurableEnd, SegmentHeader.LENGTH_BYTES);
                long contentEnd = Math.min(search.contentEnd(), file.size());
                rewrite(file, search.window(), start, Math.min(end, contentEnd), COPY_BYTES);
            }
            if (lastCorruption >= 0 && !isEndNoted() && !search.isZeroFrom(end)) {
                file.sync();
                end = noteDurableEnd(file, end);
            }
            cut(file, search, end);
            file.sync();
        }
        // The segment's creator may have been killed before the name was durable.
        files.device().syncDirectory(segment.directory());
        indexes.onDurable();
        return end;
    }

    /** Notes damage that the next start may not come across: it may go on at a later bookmark. */
    private void keepDamage() throws IOException {
        for (PartitionLog log : logs.values()) {
            String damage = log.damage();
            if (damage != null) {
                notes.add(log.partitionId(), damage);
            }
        }
        if (!notes.saveIfPossible()) {
            indexes.forgetLaterParts();
        }
    }

    /**
     * Notes corruption that only a read error tells from a truncated tail: a start on a copy of the
     * disk would take it for one.
     */
    private void noteUnread(FrameSearch search) throws IOException {
        boolean isUnread =
                lastCorruption >= 0
                        && lastCorruption >= notedDurableEnd // else a frame tells it
                        && (search.isLossKnownAt(lastCorruption)
                                || search.window().problemIn(lastCorruption, Long.MAX_VALUE)
                                        != null);
        notes.setUnread(
                isUnread ? new DamageNotes.Unread(segment.segmentNumber(), lastCorruption) : null);
        notes.saveIfPossible();
    }

    /**
     * Makes a frame durable that notes the durable end of the log. The frames to be cut note it
     * too, and may be all that tells corruption before them from a truncated tail.
     *
     * @return end of the log after that frame
     */
    private long noteDurableEnd(DeviceFile file, long end) throws IOException {
        int length = (int) FrameEncoder.lengthOfEmpty();
        ByteBuffer bytes = ByteBuffer.allocateDirect(length).order(ByteOrder.LITTLE_ENDIAN);
        new FrameEncoder().encodeDurableEnd(bytes, new FrameStamp(segment, end, end, 0));
        file.write(bytes.flip(), end);
        file.sync();
        notedDurableEnd = end;
        return end + length;
    }

    /**
     * Writes once more, unchanged, the bytes that no frame proves to be durable. A killed process
     * has left them in the page cache, and after a failed sync the system takes them for written:
     * another sync alone would do nothing. Blocks that cannot be read stay as they are.
     */
    private static void rewrite(
            DeviceFile file, FileWindow window, long start, long end, int stepBytes)
            throws IOException {
        long next;
        for (long offset = start; offset < end; offset = next) {
            next = Math.min(end, (offset / stepBytes + 1) * stepBytes);
            boolean isThere = window.cover(offset, next - offset);
            if (window.problemIn(offset, next) == null) { // known once it was read
                if (!isThere) {
                    throw new EOFException("%s ends before %d".formatted(file.name(), next));
                }
                long first = offset - window.start();
                file.write(window.bytes().asSlice(first, next - offset).asByteBuffer(), offset);
            } else if (stepBytes > FileWindow.BLOCK_BYTES) {
                rewrite(file, window, offset, next, FileWindow.BLOCK_BYTES);
            }
        }
    }

    private void checkHead(FrameSearch search, DeviceFile file) throws IOException {
        try {
            if (!SegmentHeader.read(file, segment).isOfStore(files.storeId())) {
                throw new CorruptSegmentException(
                        file.name(), 0, "store id", files.storeId(), "that of another store");
            }
            if (search.look(SegmentHeader.LENGTH_BYTES) != Verdict.VALID) {
                throw search.problemAt(SegmentHeader.LENGTH_BYTES);
            }
            if (search.frame().kind() != FrameKind.CHECKPOINT) {
                throw new CorruptSegmentException(
                        file.name(),
                        SegmentHeader.LENGTH_BYTES,
                        "first frame",
                        FrameKind.CHECKPOINT,
                        search.frame().kind());
            }
        } catch (CorruptSegmentException e) {
            logs.values().forEach(log -> log.fail(String.valueOf(e.getMessage())));
        }
    }

    /** Applies all entries and returns the offset at which the log continues. */
    private long readFrames(FrameSearch search, LogReplay replay) throws IOException {
        FrameReader frame = search.frame();
        long length = search.lengthBytes();
        Bookmark from = index.part().from();
        long offset = from == null ? SegmentHeader.LENGTH_BYTES : goTo(from, search, replay);
        long largestDurableEnd = -1;
        while (true) {
            Verdict verdict = search.look(offset);
            if (verdict == Verdict.VALID) {
                cutLongIndex(offset);
                apply(frame, replay);
                offset = frame.nextFileOffset();
                if (frame.isEntryAtEndOf(length)) {
                    return loseRest(offset, frame.cutOff(offset), length);
                }
                continue;
            }
            boolean isOfPartition = verdict == Verdict.DAMAGED_BODY && frame.kind().isLogEntry();
            int partitionId = isOfPartition ? frame.partitionId() : NO_PARTITION;
            long after = search.after(verdict);
            long next = search.nextValid(after);
            if (next >= 0 && largestDurableEnd < 0) {
                largestDurableEnd = search.largestDurableEnd(next); // the same for all later ones
            }
            switch (search.interruptionAt(offset, verdict, next, largestDurableEnd)) {
                case CORRUPTION -> {
                    // After a damaged body there may be more damage, of another partition.
                    long damageEnd = verdict == Verdict.DAMAGED_BODY ? after : next;
                    String problem =
                            String.valueOf(search.problemAt(offset, damageEnd).getMessage());
                    noteCorruption(offset, partitionId, problem);
                    offset = damageEnd;
                }
                case TORN_TAIL -> {
                    noteTail(offset, search.window().problemIn(offset, Long.MAX_VALUE));
                    return offset;
                }
                case END -> {
                    // A segment that has begun has a checkpoint, so it cannot end before that.
                    return offset > SegmentHeader.LENGTH_BYTES
                            ? offset
                            : loseRest(offset, search.problemAt(offset), length);
                }
                case ROT_TO_THE_END -> {
                    return loseRest(offset, search.problemAt(offset), length);
                }
            }
        }
    }

    /** Returns the offset from which on the frames are read. */
    private long goTo(Bookmark bookmark, FrameSearch search, LogReplay replay) throws IOException {
        replay.restore(bookmark);
        isReplicated = !bookmark.replicas().isEmpty();
        notedDurableEnd = bookmark.fileOffset();
        for (long offset : bookmark.unconfirmed()) {
            if (search.look(offset) != Verdict.VALID) {
                throw search.problemAt(offset); // it was a moment ago
            }
            apply(search.frame(), replay);
        }
        return bookmark.fileOffset();
    }

    /** Keeps no more events in memory than a bucket that is running. */
    private void cutLongIndex(long offset) {
        if (index.eventCount() > (long) BucketWriter.MAX_INDEXES * files.lengths().maxEvents()
                && lastCorruption < 0
                && logs.values().stream().allMatch(log -> log.damage() == null)) {
            index = indexes.cut(index, () -> LogReplay.bookmark(offset, logs.values()));
        }
    }

    /** Notes corruption of unknown length; returns an end at which nothing is added or cut. */
    private long loseRest(long offset, CorruptSegmentException problem, long lengthBytes) {
        noteCorruption(offset, NO_PARTITION, String.valueOf(problem.getMessage()));
        return Math.max(files.segmentSizeBytes(), lengthBytes);
    }

    private void apply(FrameReader frame, LogReplay replay) {
        notedDurableEnd = Math.max(notedDurableEnd, frame.durableEnd());
        switch (frame.kind()) {
            case CHECKPOINT -> {
                isReplicated = frame.carriedBytes() > 0;
                frame.checkpoint()
                        .forEach(position -> {
                            PartitionLog log = logs.get(position.partitionId());
                            if (log != null && log.lastLogIndex() == 0) {
                                log.restore(position);
                            }
                        });
            }
            case EVENTS, ERASED, TERM_START, LOST, CONFIGURATION -> {
                entriesEnd = frame.nextFileOffset();
                long confirmedEnd = frame.watermark();
                PartitionLog log = replay.apply(frame);
                if (log != null) {
                    if (frame.kind() == FrameKind.CONFIGURATION) {
                        log.configurations().add(frame.logIndex(), frame.body());
                    }
                    // Keeps the unconfirmed suffix short however long the segment is.
                    log.confirmBelow(confirmedEnd, entry -> entry.addTo(index, log.partitionId()));
                }
            }
            case REPLICAS -> {
                isReplicated = true;
                frame.replicas()
                        .forEach(state -> {
                            PartitionLog log = logs.get(state.partitionId());
                            if (log != null) {
                                log.restore(state, entry -> entry.addTo(index, log.partitionId()));
                            }
                        });
            }
            case DURABLE_END, FILLER -> {}
        }
    }

    /** Notes a truncated tail, which will be overwritten with zeros. */
    private void noteTail(long offset, @Nullable String unreadable) {
        String finding =
                unreadable == null
                        ? "%s: cut an unfinished write at offset %d that was never synced"
                                .formatted(fileName, offset)
                        : unreadable + "; nothing was stored there";
        LOG.warn(finding);
        findings.add(finding);
    }

    private void noteCorruption(long offset, int partitionId, String problem) {
        lastCorruption = offset;
        LOG.error("damaged: {}", problem);
        findings.add("damaged: " + problem);
        PartitionLog log = logs.get(partitionId);
        if (log != null) {
            log.fail(problem);
        } else {
            gaps.add(new Gap(offset, problem));
        }
    }

    private void failUnproven(LogReplay replay) {
        for (Gap gap : gaps) {
            for (PartitionLog log : logs.values()) {
                // A promise may be lost, of which no later entry tells.
                if (isReplicated || replay.lastOffset(log.partitionId()) < gap.start()) {
                    log.fail(gap.problem());
                }
            }
        }
    }

    /**
     * Writes zeros over old bytes after the end of the log, which would come back to life after a
     * later frame. Zeros stay as they are: they may be a hole, which a full disk cannot fill.
     *
     * <p>If a start fails between the zeros and their sync, the next one finds zeros in the cache
     * that the disk may not have. That is safe since the allocator writes and syncs zeros wherever
     * the writer goes, and old bytes beyond are a truncated tail again.
     */
    private static void cut(DeviceFile file, FrameSearch search, long end) throws IOException {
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
