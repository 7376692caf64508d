package io.sierra.storage.compaction;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.RetainedCorruptRange;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.FoundEvent;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.write.BucketFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds the tombstones that compaction cannot complete, because the events to delete may lie in
 * corrupt parts of a segment. Compaction copies corrupt bytes unchanged, so they may still reveal
 * those events. Other tombstones proceed. Not thread-safe.
 */
final class BlockedTombstoneFinder {
    /** Largest corrupt range to search for stream ids. A larger range may hold any stream. */
    private static final int MAX_SEARCHED_BYTES = 64 << 10;

    private static final String REMEDY_ALONE =
            "Stop the server and run `sierradb repair` with --from TARGET or --accept-loss";
    private static final String REMEDY_IN_CLUSTER =
            "Run `sierradb cluster status` to see whether this node can heal the segment";

    private final BucketFiles files;
    private final BucketIndex index;
    private final List<Tombstone> batch;
    private final String remedy;
    private final Map<Tombstone, String> reasons = new HashMap<>();

    BlockedTombstoneFinder(
            BucketFiles files, BucketIndex index, List<Tombstone> batch, boolean isReplicated) {
        this.files = files;
        this.index = index;
        this.batch = batch;
        this.remedy = isReplicated ? REMEDY_IN_CLUSTER : REMEDY_ALONE;
    }

    /** Returns why the tombstone is blocked and how to fix that, or null if it is not blocked. */
    @Nullable String reasonOf(Tombstone erasure) {
        return reasons.get(erasure);
    }

    /** Blocks a tombstone because corruption has removed one of its events from the indexes. */
    void onMissing(Tombstone erasure, long version, String problem) {
        block(erasure, "version " + version, problem);
    }

    private void block(Tombstone erasure, String what, String problem) {
        String streams =
                erasure.expiry() instanceof Expiry.Prefix prefix
                        ? prefix.prefix() + "*"
                        : erasure.streamId().toString();
        reasons.putIfAbsent(
                erasure,
                "%s%s of stream '%s': %s. Compaction cannot remove events from a corrupt segment. %s (docs/operate/corruption.md)"
                        .formatted(
                                CompactionProgress.CORRUPTION_PREFIX,
                                what,
                                streams,
                                problem,
                                remedy));
    }

    /** Blocks the tombstones that cover an event in the corrupt parts of a segment. */
    void onCorruption(SegmentId segment, List<RetainedCorruptRange> corruption) throws IOException {
        for (Tombstone erasure : batch) {
            if (erasure.expiry() instanceof Expiry.Prefix) {
                corruption.stream()
                        .filter(part ->
                                part.partitionId() == RetainedCorruptRange.UNKNOWN
                                        || part.partitionId() == erasure.partitionId())
                        .forEach(part -> block(erasure, "a possible event", part.problem()));
            }
            for (Tombstone ofStream : erasure.splitByStream()) {
                if (!reasons.containsKey(erasure)) {
                    findEventIn(segment.segmentNumber(), corruption, ofStream, erasure);
                }
            }
        }
    }

    private void findEventIn(
            int segmentNumber,
            List<RetainedCorruptRange> corruption,
            Tombstone erasure,
            Tombstone tombstone)
            throws IOException {
        StreamKey key = StreamKey.of(erasure.streamId(), erasure.partitionId());
        FoundEvent found = new FoundEvent();
        long version =
                index.lastStreamVersionUpTo(key.high(), key.low(), erasure.lastVersion(), found);
        while (version >= erasure.firstVersion()) {
            boolean isInSegment = FrameLocation.segmentNumber(found.location()) == segmentNumber;
            for (RetainedCorruptRange part :
                    isInSegment ? corruption : List.<RetainedCorruptRange>of()) {
                if (part.covers(FrameLocation.fileOffset(found.location()))) {
                    block(tombstone, "version " + version, part.problem());
                    return;
                }
            }
            long before = (isInSegment ? version : found.firstNumberInSegment()) - 1;
            version = index.lastStreamVersionUpTo(key.high(), key.low(), before, found);
        }
    }

    /**
     * Blocks the tombstones whose events may have unindexed copies in the corrupt parts of a
     * segment, see {@link ObsoleteEntryFinder}.
     *
     * @param unsure partitions whose obsolete entries are not all known
     */
    void onCorruptionAmongObsoleteEntries(
            SegmentId segment, List<RetainedCorruptRange> corruption, Set<Integer> unsure)
            throws IOException {
        for (RetainedCorruptRange part : corruption) {
            boolean isUnattributed = part.partitionId() == RetainedCorruptRange.UNKNOWN;
            String bytes = isUnattributed ? bytesOf(segment, part) : "";
            for (Tombstone erasure : batch) {
                if (erasure.partitionId() == part.partitionId()
                        || unsure.contains(erasure.partitionId())
                        || bytes == null
                        || bytes.contains(new String(erasure.streamId().utf8(), ISO_8859_1))) {
                    block(erasure, "a possible copy of an event", part.problem());
                }
            }
        }
    }

    /** Returns the corrupt bytes as a Latin-1 string, or null if they cannot be searched. */
    private @Nullable String bytesOf(SegmentId segment, RetainedCorruptRange part)
            throws IOException {
        if (part.end() - part.start() > MAX_SEARCHED_BYTES) {
            return null;
        }
        ByteBuffer bytes = ByteBuffer.allocate((int) (part.end() - part.start()));
        try (DeviceFile file = files.device().openForReading(segment.dataFile())) {
            if (file.compressedSegment() != null) {
                return null; // an undecodable record, and the dictionary, may hold any stream
            }
            file.read(bytes, part.start());
        }
        return new String(bytes.array(), ISO_8859_1);
    }
}
