package io.sierra.storage.healing;

import io.sierra.storage.bucket.HealableBucket;
import io.sierra.storage.healing.HealingStatus.Remedy;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the log entries of one partition that a corrupt segment lacks, by following the hash chain
 * backward, and fetches them from other replicas.
 *
 * <p>The direction matters. In the frames {@code 5, corrupt, 7}, the corrupt range may hold a
 * replacement of entry 5 (rule D4) as well as entry 6. Only the digest in entry 6 shows whether the
 * intact entry 5 belongs to the log.
 */
final class HashChainTracer {
    private final HealableBucket bucket;
    private final RandomAccessFrameReader frames;
    private final SegmentCorruptionScan scan;

    /** If the checkpoint is corrupt: the previous segments back to an intact checkpoint. */
    private final List<RandomAccessFrameReader> predecessors;

    private final int partitionId;

    /** For each fragment on the chain, its last index on the chain. */
    private final Map<HashChainFragment, Long> kept = new HashMap<>();

    /**
     * The position at which the next entry to find must end. In the file, that entry lies before
     * {@link #offset}.
     */
    private Position position;

    private long offset;
    private boolean hasFetched;
    private boolean startsInCorruptRange;

    HashChainTracer(
            HealableBucket bucket,
            RandomAccessFrameReader frames,
            List<RandomAccessFrameReader> predecessors,
            Position end) {
        this.bucket = bucket;
        this.frames = frames;
        this.scan = frames.scan();
        this.predecessors = predecessors;
        this.partitionId = end.partitionId();
        this.position = end;
        this.offset = scan.dataEnd();
    }

    /**
     * Passes the intact entries. Returns true at the segment's start, and false at a missing entry.
     */
    boolean followIntactEntries() throws IOException {
        Position start = scan.startOf(partitionId);
        while (position.lastLogIndex() > start.lastLogIndex()) {
            HashChainFragment fragment = findIntact(frames, offset);
            if (fragment == null) {
                return continuesPredecessor();
            }
            // The last fragment may continue beyond the next segment's checkpoint. Those entries
            // were uncommitted, and were carried over to the next segment. They were not replaced,
            // so they are kept.
            kept.put(
                    fragment,
                    offset == scan.dataEnd() && !hasFetched
                            ? fragment.end().lastLogIndex()
                            : position.lastLogIndex());
            position = fragment.start();
            offset = fragment.firstOffset();
        }
        if (!HashChainFragment.isSame(position, start)) {
            throw new HealingException(
                    Remedy.REPLACE_NODE,
                    "the log of partition %d does not continue the segment's checkpoint"
                            .formatted(partitionId));
        }
        return true;
    }

    /**
     * Returns the fragment with an intact copy of the entry that ends at {@link #position}, or
     * null. An entry can be stored twice. If the index points to a later copy that is corrupt, the
     * result is null, so that healing restores the indexed copy.
     */
    private @Nullable HashChainFragment findIntact(RandomAccessFrameReader in, long beforeOffset)
            throws IOException {
        HashChainFragment fragment = in.find(position, beforeOffset);
        if (fragment == null || !in.read(fragment, position.lastLogIndex()).kind().hasEvents()) {
            return fragment;
        }
        long location = indexedLocation(position.nextSequence() - 1);
        boolean isIndexedInCorruptRange =
                FrameLocation.segmentNumber(location) == scan.number()
                        && scan.isCorruptAt(FrameLocation.fileOffset(location));
        long found =
                FrameLocation.pack(in.scan().number(), fragment.offsetOf(position.lastLogIndex()));
        return isIndexedInCorruptRange && found < location ? null : fragment;
    }

    private boolean continuesPredecessor() throws IOException {
        for (RandomAccessFrameReader earlier : predecessors) {
            HashChainFragment fragment = findIntact(earlier, Long.MAX_VALUE);
            Position known =
                    fragment == null
                            ? earlier.scan().startOf(partitionId)
                            : HashChainFragment.positionAfter(
                                    earlier.read(fragment, position.lastLogIndex()));
            if (HashChainFragment.isSame(known, position)) {
                position = known; // has the exact term
                return true;
            }
        }
        return false;
    }

    /** Follows the rest of the chain, and adds the missing entries to a patch. */
    void fetchMissingEntries(MissingLogEntryFetcher fetcher, HealingPatch patch)
            throws IOException {
        while (!followIntactEntries()) {
            HashChainFragment previous = previousFragment();
            EncodedEntry entry =
                    withoutIntactPart(fetcher.fetch(position, estimateGapStart(previous)));
            FrameReader frame = entry.reader();
            boolean isAdded = !belongsToPredecessor(frame) && tryAdd(patch, entry, previous);
            if (!isAdded) {
                position = HashChainFragment.positionAfter(frame);
                startsInCorruptRange = true;
                return;
            }
            position = Position.before(frame);
            hasFetched = true;
        }
    }

    /** Returns false if the patch leaves the entry to the previous segment. */
    private boolean tryAdd(
            HealingPatch patch, EncodedEntry entry, @Nullable HashChainFragment previous)
            throws IOException {
        FrameReader frame = entry.reader();
        long location =
                frame.endSequence() > frame.firstSequence()
                        ? indexedLocation(frame.firstSequence())
                        : FrameLocation.NONE;
        long indexedOffset =
                FrameLocation.segmentNumber(location) == scan.number()
                        ? FrameLocation.fileOffset(location)
                        : -1;
        if (previous == null) {
            return patch.addLeading(entry, new HealingPatch.Bounds(0, offset, indexedOffset));
        }
        patch.add(entry, new HealingPatch.Bounds(previous.firstOffset(), offset, indexedOffset));
        return true;
    }

    /**
     * Returns the last fragment that starts at a lower log index than the missing entry, or null.
     * The missing entry must be placed after that fragment.
     */
    private @Nullable HashChainFragment previousFragment() {
        for (HashChainFragment fragment : scan.fragmentsOf(partitionId).reversed()) {
            if (fragment.firstOffset() < offset
                    && fragment.start().lastLogIndex() + 1 < position.lastLogIndex()) {
                return fragment;
            }
        }
        return null;
    }

    private Position estimateGapStart(@Nullable HashChainFragment previous) {
        if (previous == null) {
            return scan.startOf(partitionId);
        }
        return previous.end().lastLogIndex() < position.lastLogIndex()
                ? previous.end()
                : previous.start();
    }

    /**
     * Removes the entries that this replica still has from the start of a fetched expired run. For
     * example, if the run covers entries 5 to 9, and 5 and 6 are intact here, the result covers 7
     * to 9.
     */
    private EncodedEntry withoutIntactPart(EncodedEntry entry) throws IOException {
        if (entry.logIndex() == entry.lastLogIndex()) {
            return entry;
        }
        LostEntries run = entry.decodeRange();
        Position intact = frames.lastWithin(run, offset);
        for (int i = 0; intact == null && i < predecessors.size(); i++) {
            intact = predecessors.get(i).lastWithin(run, Long.MAX_VALUE);
        }
        return intact == null
                ? entry
                : EncodedEntry.ofExpiredRange(
                        run.suffixFrom(
                                intact.lastLogIndex() + 1, intact.nextSequence(), intact.digest()));
    }

    /**
     * Returns true if a fetched entry belongs to an earlier segment. If corruption covers both the
     * end of one segment and the checkpoint of the next, only the index shows where the boundary
     * was. See {@link HealingPatch.Boundary#MOVED} for an index that does not.
     *
     * <p>The index does not list an entry without events. Such an entry goes to the earlier segment
     * only if that segment's file is missing, because only then is there certainly space for it.
     */
    private boolean belongsToPredecessor(FrameReader entry) throws IOException {
        if (predecessors.isEmpty()) {
            return false;
        }
        boolean hasSequences = entry.endSequence() > entry.firstSequence();
        if (!hasSequences && !predecessors.getFirst().scan().isMissing()) {
            return false;
        }
        long location = indexedLocation(entry.endSequence() - 1);
        return entry.endSequence() == 0
                || (location != FrameLocation.NONE
                        && FrameLocation.segmentNumber(location) < scan.number());
    }

    private long indexedLocation(long sequence) throws IOException {
        long[] location = new long[1];
        return bucket.index().locateSequences(partitionId, sequence, location, 1) == 1
                ? location[0]
                : FrameLocation.NONE;
    }

    /** Returns the partition's position at the segment's start, once the chain is whole. */
    Position start() {
        return position;
    }

    /** Returns true if the entry before {@link #start} is corrupt too. */
    boolean startsInCorruptRange() {
        return startsInCorruptRange;
    }

    /** Returns the offsets of the intact entries that were replaced, once the chain is whole. */
    LongStream replacedOffsets() {
        return scan.fragmentsOf(partitionId).stream()
                .flatMapToLong(fragment ->
                        LongStream.of(
                                fragment.offsetsAfter(
                                        kept.getOrDefault(
                                                fragment, fragment.start().lastLogIndex()))));
    }
}
