package io.sierra.storage.bucket;

import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.io.UnreachableException;
import io.sierra.storage.segment.EncodedEntry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds entries by log index, which no index file knows, for replicas that lack them. Checkpoints
 * tell in which segment an entry is, and one pass over that segment locates all of its entries.
 *
 * <p>That pass would hold the bucket's thread up for seconds. So callers ask whether an entry
 * {@link #isAtHand}, and the thread goes on with the {@link #search} between its other work. There
 * is one search at a time: several could push each other out of memory for ever.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class StoredEntries implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StoredEntries.class);

    /** Limit of segments: replicas that lag far are at different places. */
    private static final int MAX_SEGMENTS = 16;

    /** Limit of their heap; one with a million entries takes 2 to 3 MB. */
    private static final long MAX_HEAP_BYTES = 14 << 20;

    /** Most that one step of a search reads: more than a round of appends adds. */
    private static final long MAX_STEP_BYTES = 4 << 20;

    /** Steps for a full segment, at least, so that short segments are searched like long ones. */
    private static final int MIN_STEPS = 8;

    private final int bucketId;
    private final BucketFiles files;
    private final ArchiveReads archive;
    private final long stepBytes;

    /** Segments by number, the most recently used at the end. */
    private final Map<Integer, SegmentEntries> segments =
            new LinkedHashMap<>(MAX_SEGMENTS, 0.75f, /* accessOrder= */ true);

    private @Nullable SegmentEntries searched;

    /** Pass over an archived segment, on another thread; null if there is none. */
    private @Nullable Fetch fetch;

    /** Whether the log has said that the archive is away. */
    private boolean hasWarned;

    private record Fetch(
            int partitionId, long logIndex, CompletableFuture<SegmentEntries> result) {}

    StoredEntries(int bucketId, BucketFiles files, ArchiveReads archive) {
        this.bucketId = bucketId;
        this.files = files;
        this.archive = archive;
        this.stepBytes = Math.min(MAX_STEP_BYTES, files.segmentSizeBytes() / MIN_STEPS);
    }

    /**
     * Whether {@link #read} needs no long pass for this entry, be it to fail. If it would, a search
     * begins unless one is under way.
     */
    boolean isAtHand(int partitionId, long logIndex, int lastSegment, long writtenEnd) {
        try {
            SegmentEntries segment = knownSegmentWith(partitionId, logIndex, lastSegment);
            if (segment == null) {
                if (searched != null) {
                    return false;
                }
                if (mayBeArchived(partitionId, logIndex)) {
                    return isFetched(partitionId, logIndex);
                }
                segment = findSegmentWith(partitionId, logIndex, lastSegment);
            }
            if (segment.isNear(endOf(segment, writtenEnd), stepBytes)) {
                return true;
            }
            searched = searched == null ? segment : searched;
            return false;
        } catch (UnreachableException _) {
            return false;
        } catch (IOException e) {
            LOG.debug("entry {} of partition {} is not found", logIndex, partitionId, e);
            return true;
        }
    }

    private boolean mayBeArchived(int partitionId, long logIndex) throws IOException {
        int end = archive.end();
        return end > 0 && logIndex < SegmentEntries.firstIndex(files, bucketId, end, partitionId);
    }

    /**
     * Has another thread make the pass. The caller asks again, for as long as the archive is away.
     */
    private boolean isFetched(int partitionId, long logIndex) throws IOException {
        Fetch last = fetch;
        if (last == null) {
            int end = archive.end();
            fetch =
                    new Fetch(
                            partitionId,
                            logIndex,
                            archive.submit(() -> readArchived(partitionId, logIndex, end)));
            return false;
        }
        if (!last.result.isDone()) {
            return false;
        }
        fetch = null;
        boolean isForThis = last.partitionId == partitionId && last.logIndex == logIndex;
        if (last.result.isCompletedExceptionally()) {
            if (!(last.result.exceptionNow() instanceof UnreachableException away)) {
                return isForThis; // the read tells why
            }
            if (!hasWarned) {
                LOG.warn(
                        "bucket {}: cannot read the entries that a replica needs: {}",
                        bucketId,
                        away.getMessage());
            }
            hasWarned = true;
            return false;
        }
        hasWarned = false;
        SegmentEntries segment = last.result.resultNow();
        add(segment);
        readUpTo(segment, Long.MAX_VALUE); // reads nothing, and makes room for it
        return isForThis || segment.has(partitionId, logIndex);
    }

    /** Uses nothing of the bucket's thread. */
    private SegmentEntries readArchived(int partitionId, long logIndex, int end)
            throws IOException {
        int number = numberOfSegmentWith(partitionId, logIndex, 0, end - 1);
        SegmentEntries segment = new SegmentEntries(files, bucketId, number, /* isSealed= */ true);
        try {
            segment.readUpTo(Long.MAX_VALUE);
            return segment;
        } catch (IOException e) {
            segment.close();
            throw e;
        }
    }

    boolean isSearching() {
        return searched != null;
    }

    /** Makes a step of the search that is under way. */
    void search(int lastSegment, long writtenEnd) {
        SegmentEntries segment = searched;
        searched = null;
        if (segment == null || !isCurrent(segment, lastSegment)) {
            return;
        }
        long end = endOf(segment, writtenEnd);
        try {
            readUpTo(segment, segment.readEnd() + Math.min(stepBytes, end - segment.readEnd()));
            searched = segment.isNear(end, /* lengthBytes= */ 0) ? null : segment;
        } catch (IOException e) {
            LOG.debug("the search in segment {} ends; a read will tell", segment.number(), e);
        }
    }

    private static long endOf(SegmentEntries segment, long writtenEnd) {
        return segment.isSealed() ? Long.MAX_VALUE : writtenEnd;
    }

    /** Reads on, and gives up other segments for the heap that this takes. */
    private void readUpTo(SegmentEntries segment, long end) throws IOException {
        segments.put(segment.number(), segment); // used last
        segment.readUpTo(end);
        while (segments.size() > 1 && heapBytes() > MAX_HEAP_BYTES) {
            forget(segments.values().iterator().next());
        }
    }

    private long heapBytes() {
        return segments.values().stream().mapToLong(SegmentEntries::heapBytes).sum();
    }

    /**
     * Entries from an index on, as far as one segment has them.
     *
     * @param lastSegment number of the segment that is written to
     * @param writtenEnd end of the frames in it
     * @throws UnreachableException if the archive has gone since they were {@link #isAtHand}
     */
    List<EncodedEntry> read(
            int partitionId, long logIndex, int maxBytes, int lastSegment, long writtenEnd)
            throws IOException {
        SegmentEntries segment = knownSegmentWith(partitionId, logIndex, lastSegment);
        if (segment == null) {
            segment = findSegmentWith(partitionId, logIndex, lastSegment);
            return read(segment, partitionId, logIndex, maxBytes, writtenEnd);
        }
        try {
            return read(segment, partitionId, logIndex, maxBytes, writtenEnd);
        } catch (IOException e) {
            if (!archive.areIn(segment.number())) {
                throw e;
            }
            // Files of a lost mount fail even when it is back. A new pass tells damage from that.
            forget(segment);
            throw new UnreachableException(String.valueOf(e.getMessage()));
        }
    }

    private List<EncodedEntry> read(
            SegmentEntries segment, int partitionId, long logIndex, int maxBytes, long writtenEnd)
            throws IOException {
        readUpTo(segment, endOf(segment, writtenEnd));
        List<EncodedEntry> entries = new ArrayList<>();
        long bytes = 0;
        long index = logIndex;
        while (segment.has(partitionId, index)) {
            EncodedEntry entry = segment.entry(partitionId, index);
            bytes += entry.lengthBytes();
            if (!entries.isEmpty() && bytes > maxBytes) {
                break;
            }
            entries.add(entry);
            index = entry.lastLogIndex() + 1;
        }
        return entries;
    }

    private @Nullable SegmentEntries knownSegmentWith(
            int partitionId, long logIndex, int lastSegment) throws IOException {
        for (SegmentEntries segment : segments.values()) {
            if (isCurrent(segment, lastSegment) && segment.has(partitionId, logIndex)) {
                return segment(segment.number(), lastSegment);
            }
        }
        return null;
    }

    private SegmentEntries findSegmentWith(int partitionId, long logIndex, int lastSegment)
            throws IOException {
        int first = mayBeArchived(partitionId, logIndex) ? 0 : archive.end();
        return segment(numberOfSegmentWith(partitionId, logIndex, first, lastSegment), lastSegment);
    }

    private int numberOfSegmentWith(int partitionId, long logIndex, int first, int last)
            throws IOException {
        int low = first;
        int high = last;
        while (low < high) { // the last one whose checkpoint is before the entry
            int middle = (low + high + 1) >>> 1;
            if (SegmentEntries.firstIndex(files, bucketId, middle, partitionId) <= logIndex) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /**
     * Whether the known entries of a segment are up to date. When it ends, unconfirmed entries move
     * to the next one.
     */
    private static boolean isCurrent(SegmentEntries segment, int lastSegment) {
        return segment.isSealed() == segment.number() < lastSegment;
    }

    private SegmentEntries segment(int number, int lastSegment) throws IOException {
        SegmentEntries known = segments.get(number);
        if (known != null && isCurrent(known, lastSegment)) {
            return known;
        }

        SegmentEntries opened =
                new SegmentEntries(files, bucketId, number, /* isSealed= */ number < lastSegment);
        add(opened);
        return opened;
    }

    private void add(SegmentEntries segment) throws IOException {
        SegmentEntries known = segments.get(segment.number());
        if (known != null) {
            forget(known); // it may have ended since
        }
        segments.put(segment.number(), segment);
        if (segments.size() > MAX_SEGMENTS) {
            forget(segments.values().iterator().next());
        }
    }

    private void forget(SegmentEntries segment) throws IOException {
        segments.remove(segment.number());
        if (segment.equals(searched)) {
            searched = null;
        }
        segment.close();
    }

    @Override
    public void close() throws IOException {
        searched = null;
        if (fetch != null) {
            var _ = fetch.result.thenAccept(StoredEntries::closeUnread);
            fetch = null;
        }
        for (SegmentEntries segment : segments.values()) {
            segment.close();
        }
        segments.clear();
    }

    private static void closeUnread(SegmentEntries segment) {
        try {
            segment.close();
        } catch (IOException e) {
            LOG.debug("segment {} is not closed", segment.number(), e);
        }
    }
}
