package io.sierra.storage.erase;

import io.sierra.storage.index.PacedWriting;
import io.sierra.storage.index.WritePace;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.PackedFile;
import io.sierra.storage.io.PackedWriter;
import io.sierra.storage.segment.DamagedRange;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameEraser;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes a segment into a new file, without what is erased. All frames stay at their offsets, so
 * every index and every checkpoint stays right.
 *
 * <p>Frames that are no part of their log any more may hold copies of erased events, which nobody
 * finds by an index. They become fillers. Expired entries become {@link GoneRuns}.
 */
public final class SegmentEraser {
    private static final int ALIGNMENT_BYTES = 8;

    /** Fewer zeros than this are not left out: each gap takes 8 bytes of the table. */
    private static final int LEAST_GAP_BYTES = 16;

    /**
     * Most bytes that a piece of a packed file takes besides its contents: padding, and two table
     * entries.
     */
    private static final int PIECE_BYTES = 24;

    private static final int BATCH_BYTES = 256 << 10;
    private static final int HASH_FACTOR = 31;

    private final SegmentId segment;
    private final Predicate<FrameReader> isErased;
    private final LongPredicate isDead;
    private final FrameEraser eraser = new FrameEraser();
    private final FrameEncoder encoder = new FrameEncoder();
    private ByteBuffer batch = newBatch(BATCH_BYTES);

    private BooleanSupplier isUrgent = () -> true;
    private Predicate<FrameReader> isExpired = _ -> false;
    private @Nullable GoneRuns runs;
    private boolean isPlanned;

    /** Damage that was met, by its offset; null if damage is an error. */
    private @Nullable Map<Long, DamagedPart> damage;

    /** Hash of the entries that were written. */
    private long expected;

    /**
     * Prepares a file without these events.
     *
     * @param isErased tells an event to erase, at which the reader stands
     * @param isDead tells, by its offset, an entry that is no part of its log
     */
    public SegmentEraser(SegmentId segment, Predicate<FrameReader> isErased, LongPredicate isDead) {
        this.segment = segment;
        this.isErased = isErased;
        this.isDead = isDead;
    }

    /** Copies damaged frames as they are from now on, instead of failing: a repair finds them. */
    public SegmentEraser passingDamage() {
        damage = new TreeMap<>();
        return this;
    }

    /**
     * Takes events away altogether from now on.
     *
     * @param expired tells such an event, at which the reader stands
     * @param plan for this file alone; null if their frames are to stay, with the events marked as
     *     expired
     */
    public SegmentEraser expiring(Predicate<FrameReader> expired, @Nullable GoneRuns plan) {
        isExpired = expired;
        runs = plan;
        return this;
    }

    /** Rests while it only reads from now on, unless that is urgent. */
    public SegmentEraser restingUnless(BooleanSupplier urgency) {
        isUrgent = urgency;
        return this;
    }

    /** Damage that was passed so far; all of it once the file is written, or is not needed. */
    public List<DamagedPart> damage() {
        return damage == null ? List.of() : List.copyOf(damage.values());
    }

    private static ByteBuffer newBatch(int lengthBytes) {
        return ByteBuffer.allocateDirect(lengthBytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    /**
     * Whether there is anything to erase. Has to be asked first if there are to be runs.
     *
     * @param source the segment's file, which is closed
     * @param dataEnd exclusive end of its frames
     */
    public boolean isNeeded(DeviceFile source, long dataEnd) throws IOException {
        GoneRuns plan = isPlanned ? null : runs;
        boolean isNeeded = false;
        try (FrameWalk frames = pacedWalk(source, dataEnd)) {
            while ((plan != null || !isNeeded) && frames.next()) {
                if (damageAt(frames) == null) {
                    isNeeded |=
                            (plan != null && addTo(plan, frames.frame()))
                                    || (!isNeeded && changes(frames.frame()));
                } else if (plan != null) {
                    plan.addDamage();
                }
            }
        }
        isPlanned = true;
        return isNeeded;
    }

    /** Returns whether the frame has events, which all go. */
    private boolean addTo(GoneRuns plan, FrameReader frame) throws IOException {
        FrameKind kind = frame.kind();
        if (isDeadEntry(frame) || kind == FrameKind.FILLER || kind == FrameKind.DURABLE_END) {
            plan.addRoom(frame);
        } else if (plan.isFor(frame.partitionId())
                && (kind == FrameKind.GONE || isAllExpired(frame))) {
            plan.addExpired(frame);
            return kind != FrameKind.GONE;
        } else {
            plan.addKept(frame);
        }
        return false;
    }

    /** Marks alone do not count: a replica may get them before the order is old enough. */
    private boolean isAllExpired(FrameReader frame) {
        boolean isOrdered = false;
        frame.rewindEvents();
        while (frame.kind().hasEvents() && frame.nextEvent()) {
            if (isExpired.test(frame)) {
                isOrdered = true;
            } else if (!frame.isExpired()) {
                return false;
            }
        }
        return isOrdered;
    }

    /** The damage that a walk has just met; null if it stands at a frame. */
    private @Nullable DamagedPart damageAt(FrameWalk frames) throws IOException {
        DamagedRange met = frames.damage();
        if (met == null) {
            return null;
        }
        Map<Long, DamagedPart> passed = damage;
        if (passed == null) {
            throw frames.search().problemAt(met.start());
        }
        DamagedPart part = DamagedPart.of(met, frames.search());
        passed.put(part.start(), part);
        return part;
    }

    private FrameWalk pacedWalk(DeviceFile file, long dataEnd) {
        return FrameWalk.upTo(PacedReading.search(segment, file, isUrgent), dataEnd);
    }

    private boolean changes(FrameReader frame) {
        return isDeadEntry(frame) || hasErased(frame);
    }

    private boolean isDeadEntry(FrameReader frame) {
        return frame.kind().isLogEntry() && isDead.test(frame.fileOffset());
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

    /** Takes the contents of the new file, from front to back. */
    private interface Output {
        /** Writes bytes; everything between two calls is zero. */
        void write(ByteBuffer bytes, long fileOffset) throws IOException;
    }

    /**
     * Writes a new file from which the room of erased events is left out, see {@link PackedFile}.
     * It is durable then, but for its name. Nothing of it counts before that.
     *
     * @param source the segment's file, which is closed
     * @param dataEnd exclusive end of its frames
     * @param nowNanos time of the erasure, by which backups tell the files apart
     * @param pace asked for again and again
     * @throws IOException also if a frame is damaged, and that is not passed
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
        try (DeviceFile file = target.create(path)) {
            PackedWriter writer = new PackedWriter(file);
            PacedWriting pacing = new PacedWriting(file, pace);
            Output output =
                    (bytes, fileOffset) -> {
                        writer.write(bytes, fileOffset);
                        pacing.keepPace(writer.writtenBytes());
                    };
            write(source, dataEnd, nowNanos, output);
            // A file that ended with an entry would be taken for one that was cut off.
            writer.finish(dataEnd + FrameEncoder.lengthOfEmpty());
            file.sync();
        }
    }

    /**
     * Returns an upper bound for the length of the file that {@link #writePacked} would write.
     * Closes the source.
     */
    public long packedBytes(DeviceFile source, long dataEnd) throws IOException {
        long[] length = {0};
        write(
                source,
                dataEnd,
                /* nowNanos= */ 0,
                (bytes, _) -> length[0] += bytes.remaining() + PIECE_BYTES);
        return length[0] + 2 * SegmentHeader.LENGTH_BYTES;
    }

    /** Writes a new file with all of its zeros, of which the file system may leave some out. */
    public void write(DeviceFile source, long dataEnd, long nowNanos, Device target, String path)
            throws IOException {
        target.delete(path);
        try (DeviceFile file = target.create(path)) {
            write(source, dataEnd, nowNanos, file::write);
            file.setSize(dataEnd);
            file.sync();
        }
    }

    private void write(DeviceFile source, long dataEnd, long nowNanos, Output output)
            throws IOException {
        if (runs != null && !isPlanned) {
            throw new IllegalStateException("the runs are not planned");
        }
        expected = 1;
        try (FrameWalk frames = FrameWalk.upTo(new FrameSearch(segment, source), dataEnd)) {
            FrameReader frame = frames.frame();
            batch.clear().limit(SegmentHeader.LENGTH_BYTES);
            source.read(batch, 0);
            batch.limit(batch.capacity());
            long start = 0;
            while (frames.next()) {
                DamagedPart damaged = damageAt(frames);
                if (damaged != null) {
                    output.write(batch.flip(), start);
                    copy(source, damaged, output);
                    start = damaged.end();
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
    }

    /** Copies damaged bytes, and leaves the batch empty. */
    private void copy(DeviceFile source, DamagedPart damaged, Output output) throws IOException {
        expected = hash(expected, damaged);
        for (long at = damaged.start(); at < damaged.end(); at += batch.capacity()) {
            batch.clear().limit((int) Math.min(batch.capacity(), damaged.end() - at));
            source.read(batch, at);
            output.write(batch.flip(), at);
        }
        batch.clear();
    }

    /** Puts a frame, or what takes its place; returns where its contents end in the batch. */
    private int put(FrameReader frame, long nowNanos) {
        int length = Math.toIntExact(frame.lengthBytes());
        if (isDeadEntry(frame) || frame.kind() == FrameKind.FILLER) {
            return putHole(frame, /* run= */ null, length);
        }
        if (frame.kind() == FrameKind.GONE) {
            return putHole(frame, frame.hole(), length);
        }
        FrameStamp stamp = stampOf(frame);
        expected = hash(expected, frame);
        if (hasErased(frame) || frame.kind() == FrameKind.ERASED) {
            return aligned(eraser.putWithout(frame, isErased, isExpired, length, batch, stamp));
        }
        if (frame.kind() == FrameKind.CHECKPOINT) {
            eraser.putCheckpoint(frame, nowNanos, batch, stamp);
        } else {
            frame.copyFrame(batch);
        }
        return batch.position();
    }

    /** The same for a gone frame, or a filler if there is no run, in the place of a frame. */
    private int putHole(FrameReader frame, @Nullable LostEntries run, int lengthBytes) {
        int start = batch.position();
        if (run == null) {
            encoder.encodeFiller(batch, stampOf(frame), lengthBytes);
            return start + FrameReader.HEADER_BYTES;
        }
        expected = hash(expected, frame.fileOffset(), run.digest());
        encoder.encodeGone(batch, stampOf(frame), run, lengthBytes);
        return start + (int) run.lengthBytes();
    }

    private FrameStamp stampOf(FrameReader frame) {
        return new FrameStamp(segment, frame.fileOffset(), frame.durableEnd(), frame.watermark());
    }

    private static int aligned(int offset) {
        return Math.ceilDiv(offset, ALIGNMENT_BYTES) * ALIGNMENT_BYTES;
    }

    /**
     * Reads the new file.
     *
     * @throws IOException if it has other entries than were written, or something is damaged
     */
    public void verify(DeviceFile written, long dataEnd) throws IOException {
        if (hashOf(written, dataEnd) != expected) {
            throw new IOException(
                    written.name()
                            + " failed verification: the data read back differs from the data"
                            + " written");
        }
    }

    /** Hash of all entries and damaged parts with their places; closes the file. */
    private long hashOf(DeviceFile file, long dataEnd) throws IOException {
        long hash = 1;
        try (FrameWalk frames = pacedWalk(file, dataEnd)) {
            while (frames.next()) {
                DamagedRange met = frames.damage();
                DamagedPart copied = met == null || damage == null ? null : damage.get(met.start());
                if (met != null && copied == null) {
                    throw frames.search().problemAt(met.start());
                }
                hash = copied == null ? hash(hash, frames.frame()) : hash(hash, copied);
                if (copied != null) {
                    frames.from(copied.end());
                }
            }
        }
        return hash;
    }

    private static long hash(long before, DamagedPart damaged) {
        return hash(before, damaged.start(), damaged.end());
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
