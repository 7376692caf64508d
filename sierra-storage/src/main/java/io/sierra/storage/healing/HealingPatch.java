package io.sierra.storage.healing;

import io.sierra.storage.bucket.HealableBucket;
import io.sierra.storage.healing.HealingStatus.Remedy;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FrameLayout;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The new contents of a segment's corrupt ranges. Fetched entries wait in a spool file, because a
 * whole segment may be missing, and are then written to a sparse file at their final offsets.
 */
final class HealingPatch {
    private static final int MAX_FILLER_BYTES = 256 << 10;

    /** In the spool, each entry is preceded by its indexed offset and its length. */
    private static final int RECORD_HEADER_BYTES = Long.BYTES + Integer.BYTES;

    private final HealableBucket bucket;
    private final SegmentCorruptionScan scan;
    private final boolean isSealed;
    private final Boundary boundary;
    private final DeviceFile spool;
    private final ReplacementEntryPlacer allocator;
    private final FrameEncoder encoder = new FrameEncoder();
    private final Set<String> features = new TreeSet<>();
    private long spoolEnd;
    private long capacityBytes;

    /** With a moved boundary: the free space of the first range, beside a checkpoint. */
    private long leadingBytes;

    private long entries;
    private boolean matchesIndex = true;

    /** An expired run that may still be merged with its predecessor. */
    private @Nullable PendingRun pendingRun;

    /**
     * Where an entry belongs.
     *
     * @param indexedOffset the entry's offset according to the index, or -1
     */
    record Bounds(long afterOffset, long beforeOffset, long indexedOffset) {}

    /** Where a segment with a corrupt checkpoint starts. */
    enum Boundary {
        /** After the entries that the index lists in earlier segments. */
        INDEXED,
        /**
         * As early as the first corrupt range allows. An index that was built after the corruption
         * does not show the original boundary.
         */
        MOVED
    }

    private record PendingRun(LostEntries run, Bounds bounds) {}

    HealingPatch(
            HealableBucket bucket,
            SegmentCorruptionScan scan,
            boolean isSealed,
            Boundary boundary,
            DeviceFile spool) {
        this.bucket = bucket;
        this.scan = scan;
        this.isSealed = isSealed;
        this.boundary = boundary;
        this.spool = spool;
        this.allocator = new ReplacementEntryPlacer(scan.corruptRanges());
        this.capacityBytes =
                allocator.ranges().stream()
                        .mapToLong(ReplacementEntryPlacer.Range::freeBytes)
                        .sum();
        if (boundary == Boundary.MOVED) {
            this.leadingBytes =
                    allocator.ranges().getFirst().freeBytes()
                            - FrameEncoder.lengthOfCheckpoint(bucket.partitionIds().size());
        }
    }

    /**
     * Adds an entry that precedes all intact entries of its partition in this segment. Returns
     * false if the entry must go to the previous segment instead.
     */
    boolean addLeading(EncodedEntry entry, Bounds bounds) throws IOException {
        if (boundary == Boundary.INDEXED) {
            add(entry, bounds);
            return true;
        }
        if (entry.lengthBytes() > leadingBytes) {
            return false;
        }
        leadingBytes -= entry.lengthBytes();
        add(entry, new Bounds(0, allocator.ranges().getFirst().end, bounds.indexedOffset));
        return true;
    }

    /**
     * Adds a fetched entry. The caller must finish one partition before the next, and add each
     * partition's entries from newest to oldest.
     */
    void add(EncodedEntry entry, Bounds bounds) throws IOException {
        entries += entry.lastLogIndex() - entry.logIndex() + 1;
        if (entry.kind() != FrameKind.GONE) {
            flushRun();
            spool(entry, bounds);
            return;
        }
        LostEntries run = withOnlyLastVersions(entry.decodeRange());
        if (pendingRun != null && canMerge(run, pendingRun.run)) {
            run =
                    run.withEnd(
                            pendingRun.run.lastLogIndex(),
                            pendingRun.run.endSequence(),
                            pendingRun.run.digest());
        } else {
            flushRun();
        }
        pendingRun = new PendingRun(run, bounds);
    }

    private LostEntries withOnlyLastVersions(LostEntries run) throws IOException {
        List<LostEntries.Versions> needed = new ArrayList<>();
        for (LostEntries.Versions version : run.versions()) {
            if (bucket.isLastStreamVersion(version)) {
                needed.add(version);
            }
        }
        return run.withVersions(needed);
    }

    /**
     * Returns true if two expired runs can become one. They must be adjacent, and have the same
     * term. Only a run's first entry may hold a stream's last version (rule X5), so the later run
     * must hold none.
     */
    private static boolean canMerge(LostEntries earlier, LostEntries later) {
        return earlier.partitionId() == later.partitionId()
                && earlier.lastLogIndex() + 1 == later.logIndex()
                && earlier.term() == later.term()
                && later.versions().isEmpty();
    }

    private void flushRun() throws IOException {
        if (pendingRun != null) {
            spool(EncodedEntry.ofExpiredRange(pendingRun.run), pendingRun.bounds);
            pendingRun = null;
        }
    }

    private void spool(EncodedEntry entry, Bounds bounds) throws IOException {
        if (isPaddable(entry)) {
            features.add(
                    entry.kind() == FrameKind.GONE || entry.reader().hasExpiredEvent()
                            ? FormatFeatures.EXPIRED
                            : FormatFeatures.ERASURES);
        }
        capacityBytes -= entry.lengthBytes();
        if (capacityBytes < 0) {
            throw new HealingException.DoesNotFit();
        }
        allocator.add(
                entry.partitionId(),
                entry.lengthBytes(),
                bounds.afterOffset,
                bounds.beforeOffset,
                bounds.indexedOffset < 0 ? offsetOfHeader(entry) : bounds.indexedOffset);
        try (Arena arena = Arena.ofConfined()) {
            ByteBuffer record =
                    arena.allocate((long) RECORD_HEADER_BYTES + entry.lengthBytes()).asByteBuffer();
            spool.write(
                    record.putLong(bounds.indexedOffset)
                            .putInt(entry.lengthBytes())
                            .put(entry.frame())
                            .flip(),
                    spoolEnd);
            spoolEnd += record.capacity();
        }
    }

    private long offsetOfHeader(EncodedEntry entry) {
        for (CorruptRange range : scan.corruptRanges().reversed()) {
            CorruptRange.Header header = range.entryHeader();
            if (header != null
                    && header.partitionId() == entry.partitionId()
                    && header.lastLogIndex() == entry.lastLogIndex()) {
                return range.start();
            }
        }
        return -1;
    }

    /**
     * Returns true if an entry may be padded. Erased and expired entries store their digest, so a
     * change of their length does not break the hash chain.
     */
    private static boolean isPaddable(EncodedEntry entry) {
        return entry.kind() == FrameKind.ERASED || entry.kind() == FrameKind.GONE;
    }

    /**
     * Writes the contents of all corrupt ranges: the entries, followed by fillers.
     *
     * @param checkpoint the replacement of a corrupt checkpoint, or null
     */
    void writeTo(DeviceFile target, @Nullable List<Position> checkpoint) throws IOException {
        flushRun();
        List<ReplacementEntryPlacer.Range> ranges = allocator.ranges();
        if (checkpoint != null) {
            ranges.getFirst().usedBytes += FrameEncoder.lengthOfCheckpoint(checkpoint.size());
        }
        if (!allocator.assign()) {
            throw new HealingException.DoesNotFit();
        }
        if (!isSealed
                && (!features.isEmpty()
                        || ranges.stream().anyMatch(range -> range.freeBytes() > 0))) {
            throw new HealingException(
                    Remedy.REPLACE_NODE,
                    "the corrupt range of the open segment may have held a vote or the end of a"
                            + " log");
        }
        // Each range is filled from its end, and shrinks until nothing is left.
        for (ReplacementEntryPlacer.Range range : ranges) {
            writeFillers(target, range);
        }
        writeEntries(target);
        if (checkpoint != null) {
            ReplacementEntryPlacer.Range first = ranges.getFirst();
            ByteBuffer frame = allocate(first.end - first.start);
            encoder.encodeCheckpoint(
                    frame,
                    stamp(first.start, 0),
                    checkpoint,
                    /* carriedBytes= */ 0,
                    frame.capacity());
            target.write(frame.flip(), first.start);
            first.end = first.start;
        }
        if (ranges.stream().anyMatch(range -> range.end != range.start)) {
            throw new HealingException.DoesNotFit();
        }
    }

    /** Leaves the free space alone if it is too short for a frame. An entry is padded instead. */
    private void writeFillers(DeviceFile target, ReplacementEntryPlacer.Range range)
            throws IOException {
        while (range.freeBytes() >= FrameReader.HEADER_BYTES) {
            ByteBuffer filler =
                    allocate(
                            range.freeBytes() > MAX_FILLER_BYTES
                                    ? MAX_FILLER_BYTES / 2
                                    : range.freeBytes());
            range.end -= filler.capacity();
            encoder.encodeFiller(filler, stamp(range.end, 0), filler.capacity());
            target.write(filler.flip().limit(FrameReader.HEADER_BYTES), range.end);
        }
    }

    private void writeEntries(DeviceFile target) throws IOException {
        ByteBuffer header = ByteBuffer.allocate(RECORD_HEADER_BYTES);
        long spoolOffset = 0;
        for (ReplacementEntryPlacer.Group group : allocator.groups()) {
            ReplacementEntryPlacer.Range range = allocator.ranges().get(group.firstRange);
            for (int i = 0; i < group.entries; i++) {
                spoolOffset += spool.read(header.clear(), spoolOffset);
                byte[] frame = new byte[header.getInt(Long.BYTES)];
                spoolOffset += spool.read(ByteBuffer.wrap(frame), spoolOffset);
                EncodedEntry entry = new EncodedEntry(frame);
                try (Arena arena = Arena.ofConfined()) {
                    writeEntry(target, range, entry, arena);
                }
                boolean isIndexed = entry.kind().hasEvents() || entry.kind() == FrameKind.LOST;
                matchesIndex &= !isIndexed || header.getLong(0) == range.end;
            }
        }
    }

    private void writeEntry(
            DeviceFile target, ReplacementEntryPlacer.Range range, EncodedEntry entry, Arena arena)
            throws IOException {
        ByteBuffer frame =
                arena.allocate(entry.lengthBytes() + (isPaddable(entry) ? range.freeBytes() : 0))
                        .asByteBuffer()
                        .order(ByteOrder.LITTLE_ENDIAN);
        frame.put(0, entry.frame());
        if (isPaddable(entry)) {
            frame.putInt(FrameLayout.LENGTH_OFFSET, frame.capacity());
        }
        range.end -= frame.capacity();
        range.usedBytes -= entry.lengthBytes();
        // In a sealed segment, the next checkpoint proves that the earlier entries are committed.
        // The open segment has no such proof, so its fetched entries get the watermark 0.
        encoder.updateStampAndChecksums(
                frame, 0, stamp(range.end, isSealed ? entry.firstSequence() : 0));
        target.write(frame, range.end);
    }

    private static ByteBuffer allocate(long lengthBytes) {
        return ByteBuffer.allocate(Math.toIntExact(lengthBytes)).order(ByteOrder.LITTLE_ENDIAN);
    }

    private FrameStamp stamp(long fileOffset, long watermark) {
        return new FrameStamp(scan.segment(), fileOffset, /* durableEnd= */ 0, watermark);
    }

    /** Returns how much of the corrupt ranges the entries leave unused. */
    long unusedBytes() {
        return capacityBytes;
    }

    long entries() {
        return entries;
    }

    /** Returns the store features that the fetched entries need. */
    Set<String> features() {
        return features;
    }

    /** Returns true if each written transaction or jump is at its indexed offset. */
    boolean matchesIndex() {
        return matchesIndex;
    }
}
