package io.sierra.storage.erase;

import io.sierra.storage.index.ThrottledFileWriter;
import io.sierra.storage.index.WritePace;
import io.sierra.storage.io.CompressedSegmentWriter;
import io.sierra.storage.io.CompressedSegmentWriter.Output;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.PackedSegmentFile;
import io.sierra.storage.io.PackedSegmentWriter;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameEraser;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.ValidFrameFinder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Rewrites a segment into a new file without the contents of erased events. All frames (stored log
 * entries) keep their offsets, so indexes and checkpoints stay valid.
 *
 * <p>Entries that are no longer part of their log, such as those that a later leader replaced, may
 * hold unindexed copies of erased events, so they become padding. Expired entries become
 * placeholders; see {@link GoneFramePlanner}.
 */
public final class SegmentEraser {
    private static final int ALIGNMENT_BYTES = 8;

    /** Shorter runs of zeros are not omitted, because each gap takes 8 bytes in the table. */
    private static final int LEAST_GAP_BYTES = 16;

    /** Maximum overhead per piece of a packed file: padding and two table entries. */
    private static final int PIECE_BYTES = 24;

    private static final int BATCH_BYTES = 256 << 10;
    private static final int HASH_FACTOR = 31;

    private final SegmentId segment;
    private final Predicate<FrameReader> isErased;
    private final LongPredicate isObsolete;
    private final FrameEraser eraser = new FrameEraser();
    private final FrameEncoder encoder = new FrameEncoder();
    private ByteBuffer batch = newBatch(BATCH_BYTES);

    private BooleanSupplier isUrgent = () -> true;
    private Predicate<FrameReader> isExpired = _ -> false;
    private @Nullable GoneFramePlanner runs;
    private boolean isPlanned;
    private Set<Integer> removedPartitions = Set.of();

    /** Corrupt ranges found so far, by offset; null if corruption throws instead. */
    private @Nullable Map<Long, RetainedCorruptRange> corruption;

    /** Hash of the written entries, for {@link #verify}. */
    private long expectedHash;

    /**
     * Prepares to rewrite a segment.
     *
     * @param isErased tests whether the reader's current event must be erased
     * @param isObsolete tests whether the entry at a file offset is no longer part of its log
     */
    public SegmentEraser(
            SegmentId segment, Predicate<FrameReader> isErased, LongPredicate isObsolete) {
        this.segment = segment;
        this.isErased = isErased;
        this.isObsolete = isObsolete;
    }

    /** Makes the rewrite copy corrupt frames unchanged, for a later repair, instead of failing. */
    public SegmentEraser withCorruptFramesRetained() {
        corruption = new TreeMap<>();
        return this;
    }

    /**
     * Makes the rewrite remove expired events.
     *
     * @param expired tests whether the reader's current event has expired
     * @param plan a new plan for this file; null to keep the frames and only mark their events
     */
    public SegmentEraser withExpiry(
            Predicate<FrameReader> expired, @Nullable GoneFramePlanner plan) {
        isExpired = expired;
        runs = plan;
        return this;
    }

    /** Makes the rewrite remove whole logs, which is valid only if applied to all segments. */
    public SegmentEraser withPartitionsRemoved(Set<Integer> partitionIds) {
        removedPartitions = partitionIds;
        return this;
    }

    /** Throttles reading and packing, except while {@code urgency} returns true. */
    public SegmentEraser withThrottlingUnless(BooleanSupplier urgency) {
        isUrgent = urgency;
        return this;
    }

    /** Returns the corrupt ranges found so far. Complete after a full pass over the segment. */
    public List<RetainedCorruptRange> corruptRanges() {
        return corruption == null ? List.of() : List.copyOf(corruption.values());
    }

    private static ByteBuffer newBatch(int lengthBytes) {
        return ByteBuffer.allocateDirect(lengthBytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    /**
     * Returns true if the segment has anything to remove. Also plans the runs of expired entries,
     * so call this before writing if there is a plan. Closes the source.
     *
     * @param dataEnd exclusive end of the segment's frames
     */
    public boolean needsRewrite(DeviceFile source, long dataEnd) throws IOException {
        GoneFramePlanner plan = isPlanned ? null : runs;
        boolean isNeeded = false;
        try (FrameWalk frames = pacedWalk(source, dataEnd)) {
            while ((plan != null || !isNeeded) && frames.next()) {
                if (corruptionAt(frames) == null) {
                    isNeeded |=
                            (plan != null && addTo(plan, frames.frame()))
                                    || (!isNeeded && changes(frames.frame()));
                } else if (plan != null) {
                    plan.addCorruption();
                }
            }
        }
        isPlanned = true;
        return isNeeded;
    }

    /** Adds a frame to the plan. Returns true if the frame has events and all have expired. */
    private boolean addTo(GoneFramePlanner plan, FrameReader frame) throws IOException {
        FrameKind kind = frame.kind();
        if (isObsoleteEntry(frame) || kind == FrameKind.FILLER || kind == FrameKind.DURABLE_END) {
            plan.addFreeSpace(frame);
        } else if (plan.isFor(frame.partitionId())
                && (kind == FrameKind.GONE || isAllExpired(frame, isExpired))) {
            plan.addExpired(frame);
            return kind != FrameKind.GONE;
        } else {
            plan.addKept(frame);
        }
        return false;
    }

    /**
     * Returns true if all events of the frame have expired, at least one through a matching
     * tombstone. A replica may receive events marked as expired before their delay has passed.
     */
    public static boolean isAllExpired(FrameReader frame, Predicate<FrameReader> isExpired) {
        boolean hasTombstone = false;
        frame.rewindEvents();
        while (frame.kind().hasEvents() && frame.nextEvent()) {
            if (isExpired.test(frame)) {
                hasTombstone = true;
            } else if (!frame.isExpired()) {
                return false;
            }
        }
        return hasTombstone;
    }

    /** Returns the corrupt range at the walk's position, or null if the frame is valid. */
    private @Nullable RetainedCorruptRange corruptionAt(FrameWalk frames) throws IOException {
        CorruptRange range = frames.corruptRange();
        if (range == null) {
            return null;
        }
        Map<Long, RetainedCorruptRange> passed = corruption;
        if (passed == null) {
            throw frames.frameFinder().corruptionErrorAt(range.start());
        }
        RetainedCorruptRange part = RetainedCorruptRange.of(range, frames.frameFinder());
        passed.put(part.start(), part);
        return part;
    }

    private FrameWalk pacedWalk(DeviceFile file, long dataEnd) {
        return FrameWalk.upTo(SegmentReadThrottle.newFrameFinder(segment, file, isUrgent), dataEnd);
    }

    private boolean changes(FrameReader frame) {
        return isObsoleteEntry(frame) || hasErased(frame);
    }

    private boolean isObsoleteEntry(FrameReader frame) {
        return frame.kind().isLogEntry()
                && (isObsolete.test(frame.fileOffset())
                        || removedPartitions.contains(frame.partitionId()));
    }

    private boolean hasErased(FrameReader frame) {
        boolean isFound = false;
        if (frame.kind().hasEvents()) {
            frame.rewindEvents();
            while (!isFound && frame.nextEvent()) {
                isFound =
                        (!frame.isErased() && isErased.test(frame))
                                || (!frame.isExpired() && isExpired.test(frame));
            }
        }
        return isFound;
    }

    /**
     * Writes and syncs the new file, and verifies the file by reading it back. Closes the source.
     * The caller renames the file, and syncs its directory. Packing is throttled by {@link
     * #withThrottlingUnless}.
     *
     * @param packs true for the layout of {@link #writePacked}, false for an unpacked file
     */
    public void rewrite(
            DeviceFile source,
            long dataEnd,
            long nowNanos,
            boolean packs,
            Device target,
            String path)
            throws IOException {
        if (packs) {
            Supplier<WritePace> pace =
                    () -> isUrgent.getAsBoolean() ? WritePace.PROMPT : WritePace.STEADY;
            writePacked(source, dataEnd, nowNanos, target, path, pace);
        } else {
            write(source, dataEnd, nowNanos, target, path);
        }
        // A device recognizes a packed file only by its final name.
        verify(PackedSegmentFile.wrapIfPacked(target.openForReading(path)), dataEnd);
    }

    /**
     * Writes and syncs a {@link PackedSegmentFile}, which omits the space of removed events. An
     * intact compressed source gives a compressed file instead. The file's name is not synced.
     * Closes the source.
     *
     * @param dataEnd exclusive end of the segment's frames
     * @param nowNanos time of the compaction, by which backups distinguish the old and new files
     * @param pace polled repeatedly
     * @throws IOException also if a frame is corrupt, unless {@link #withCorruptFramesRetained} was
     *     called
     */
    public void writePacked(
            DeviceFile source,
            long dataEnd,
            long nowNanos,
            Device target,
            String path,
            Supplier<WritePace> pace)
            throws IOException {
        target.delete(path);
        try (ValidFrameFinder search = searchIn(source);
                DeviceFile file = target.create(path)) {
            CompressedSegmentWriter.Contents contents =
                    output -> write(source, search, dataEnd, nowNanos, output);
            CompressedSegmentWriter compressed = survey(source, contents);
            ThrottledFileWriter pacing = new ThrottledFileWriter(file, pace);
            if (compressed != null) {
                var _ = compressed.write(intact(contents), pacing::write);
                file.sync();
                return;
            }
            PackedSegmentWriter writer = new PackedSegmentWriter(file);
            Output output =
                    (bytes, fileOffset) -> {
                        writer.write(bytes, fileOffset);
                        pacing.maybeThrottle(writer.writtenBytes());
                    };
            contents.writeTo(output);
            // Recovery would treat a file that ends with an entry as truncated.
            writer.finish(dataEnd + FrameEncoder.lengthOfEmptyFrame());
            file.sync();
        }
    }

    /** Returns an upper bound for the output size of {@link #writePacked}. Closes the source. */
    public long maxPackedBytes(DeviceFile source, long dataEnd) throws IOException {
        try (ValidFrameFinder search = searchIn(source)) {
            // Any time but zero gives the checkpoint its final size.
            CompressedSegmentWriter.Contents contents =
                    output -> write(source, search, dataEnd, /* nowNanos= */ 1, output);
            CompressedSegmentWriter compressed = survey(source, contents);
            if (compressed != null) {
                return compressed.write(intact(contents), (_, _) -> {});
            }
            long[] length = {0};
            contents.writeTo((bytes, _) -> length[0] += bytes.remaining() + PIECE_BYTES);
            return length[0] + 2 * SegmentHeader.LENGTH_BYTES;
        }
    }

    private ValidFrameFinder searchIn(DeviceFile source) {
        return source.compressedSegment() == null
                ? new ValidFrameFinder(segment, source)
                : SegmentReadThrottle.newFrameFinder(segment, source, isUrgent);
    }

    /**
     * Returns a writer whose dictionary is trained on the surviving events alone, or null if the
     * source is not compressed or is corrupt.
     */
    private @Nullable CompressedSegmentWriter survey(
            DeviceFile source, CompressedSegmentWriter.Contents contents) throws IOException {
        if (source.compressedSegment() == null) {
            return null;
        }
        CompressedSegmentWriter writer = new CompressedSegmentWriter(segment.checksumSeed());
        try {
            writer.sampleContents(intact(contents));
            return writer;
        } catch (CorruptSegmentException _) {
            return null; // the uncompressed rewrite copies or reports the corruption
        }
    }

    /** Returns contents that throw instead of passing corrupt bytes on. */
    private CompressedSegmentWriter.Contents intact(CompressedSegmentWriter.Contents contents) {
        return output ->
                contents.writeTo((bytes, fileOffset) -> {
                    if (corruption != null && !corruption.isEmpty()) {
                        throw new CorruptSegmentException(corruptRanges().getFirst().problem());
                    }
                    output.write(bytes, fileOffset);
                });
    }

    /** Writes an unpacked file, which has zeros in place of removed events and may be sparse. */
    public void write(DeviceFile source, long dataEnd, long nowNanos, Device target, String path)
            throws IOException {
        target.delete(path);
        try (ValidFrameFinder search = searchIn(source);
                DeviceFile file = target.create(path)) {
            write(source, search, dataEnd, nowNanos, file::write);
            file.setSize(dataEnd);
            file.sync();
        }
    }

    /** Writes the new contents in ascending order. Gaps between two writes consist of zeros. */
    private void write(
            DeviceFile source, ValidFrameFinder search, long dataEnd, long nowNanos, Output output)
            throws IOException {
        if (runs != null && !isPlanned) {
            throw new IllegalStateException(
                    "the runs of expired events must be planned before the segment is written");
        }
        expectedHash = 1;
        if (runs != null) {
            runs.rewind();
        }
        FrameWalk frames = FrameWalk.upTo(search, dataEnd);
        FrameReader frame = frames.frame();
        batch.clear().limit(SegmentHeader.LENGTH_BYTES);
        source.read(batch, 0);
        batch.limit(batch.capacity());
        long start = 0;
        while (frames.next()) {
            RetainedCorruptRange corrupted = corruptionAt(frames);
            if (corrupted != null) {
                output.write(batch.flip(), start);
                copy(source, corrupted, output);
                start = corrupted.end();
                continue;
            }
            long at = frame.fileOffset();
            int planned = runs == null ? -1 : runs.lengthAt(frame);
            if (planned == 0) {
                continue;
            }
            int length = planned > 0 ? planned : frame.storedBytes();
            if (batch.remaining() < length) {
                output.write(batch.flip(), start);
                start = at;
                batch = batch.capacity() < length ? newBatch(length) : batch.clear();
            }
            int contentEnd =
                    runs != null && planned > 0
                            ? putHole(frame, runs.runAt(frame), length)
                            : put(frame, nowNanos);
            if (at + length - start - contentEnd >= LEAST_GAP_BYTES) {
                batch.limit(contentEnd).position(0);
                output.write(batch, start);
                start = at + length;
                batch.clear();
            } else {
                batch.put(new byte[(int) (at + length - start) - batch.position()]);
            }
        }
        output.write(batch.flip(), start);
    }

    /** Copies corrupt bytes unchanged, and leaves the batch empty. */
    private void copy(DeviceFile source, RetainedCorruptRange corrupted, Output output)
            throws IOException {
        expectedHash = hash(expectedHash, corrupted);
        for (long at = corrupted.start(); at < corrupted.end(); at += batch.capacity()) {
            batch.clear().limit((int) Math.min(batch.capacity(), corrupted.end() - at));
            source.read(batch, at);
            output.write(batch.flip(), at);
        }
        batch.clear();
    }

    /** Adds a frame or its replacement to the batch. Returns the end of its contents there. */
    private int put(FrameReader frame, long nowNanos) {
        int length = Math.toIntExact(frame.lengthBytes());
        if (isObsoleteEntry(frame) || frame.kind() == FrameKind.FILLER) {
            return putHole(frame, /* run= */ null, length);
        }
        if (frame.kind() == FrameKind.GONE) {
            return putHole(frame, frame.decodeRange(), length);
        }
        FrameStamp stamp = stampOf(frame);
        expectedHash = hash(expectedHash, frame);
        if (hasErased(frame) || frame.kind() == FrameKind.ERASED) {
            return aligned(eraser.writeErased(frame, isErased, isExpired, length, batch, stamp));
        }
        if (!removedPartitions.isEmpty()
                && (frame.kind() == FrameKind.CHECKPOINT || frame.kind() == FrameKind.REPLICAS)) {
            eraser.writeWithoutPartitions(frame, removedPartitions, nowNanos, batch, stamp);
        } else if (frame.kind() == FrameKind.CHECKPOINT) {
            eraser.writeCheckpoint(frame, nowNanos, batch, stamp);
        } else {
            frame.copyFrame(batch);
        }
        return batch.position();
    }

    /** Like {@link #put}, but adds a {@code GONE} frame, or a filler if {@code run} is null. */
    private int putHole(FrameReader frame, @Nullable LostEntries run, int lengthBytes) {
        int start = batch.position();
        if (run == null) {
            encoder.encodeFiller(batch, stampOf(frame), lengthBytes);
            return start + FrameReader.HEADER_BYTES;
        }
        expectedHash = hash(expectedHash, frame.fileOffset(), run.digest());
        encoder.encodeGapMarker(FrameKind.GONE, batch, stampOf(frame), run, lengthBytes);
        return start + (int) run.lengthBytes();
    }

    private FrameStamp stampOf(FrameReader frame) {
        return new FrameStamp(
                segment, frame.fileOffset(), frame.durableEndOffset(), frame.watermark());
    }

    private static int aligned(int offset) {
        return Math.ceilDiv(offset, ALIGNMENT_BYTES) * ALIGNMENT_BYTES;
    }

    /**
     * Reads the new file back.
     *
     * @throws IOException if its entries differ from the written entries, or it has new corruption
     */
    public void verify(DeviceFile written, long dataEnd) throws IOException {
        if (hashOf(written, dataEnd) != expectedHash) {
            throw new IOException(
                    written.name()
                            + " failed verification: the data read back differs from the data"
                            + " written");
        }
    }

    /** Hashes all entries and corrupt ranges with their offsets. Closes the file. */
    private long hashOf(DeviceFile file, long dataEnd) throws IOException {
        long hash = 1;
        try (FrameWalk frames = pacedWalk(file, dataEnd)) {
            while (frames.next()) {
                CorruptRange range = frames.corruptRange();
                RetainedCorruptRange copied =
                        range == null || corruption == null ? null : corruption.get(range.start());
                if (range != null && copied == null) {
                    throw frames.frameFinder().corruptionErrorAt(range.start());
                }
                hash = copied == null ? hash(hash, frames.frame()) : hash(hash, copied);
                if (copied != null) {
                    frames.startingAt(copied.end());
                }
            }
        }
        return hash;
    }

    private static long hash(long before, RetainedCorruptRange corrupted) {
        return hash(before, corrupted.start(), corrupted.end());
    }

    private static long hash(long before, FrameReader frame) {
        return frame.kind().isLogEntry()
                ? hash(before, frame.fileOffset(), frame.digest())
                : before;
    }

    private static long hash(long before, long fileOffset, long contents) {
        return (before * HASH_FACTOR + fileOffset) * HASH_FACTOR + contents;
    }
}
