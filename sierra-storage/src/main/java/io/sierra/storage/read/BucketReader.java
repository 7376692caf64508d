package io.sierra.storage.read;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.erase.TombstoneSet;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.FoundEvent;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.index.IndexPrefetchBatch;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.MappedPageGuard;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.LostEventRange;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.SequenceJump;
import io.sierra.storage.selection.IndexQuery;
import io.sierra.storage.selection.SelectionIndex;
import java.io.IOException;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the events of one bucket, by following its indexes to the frames. Thread-safe. */
public final class BucketReader {
    private static final Logger LOG = LoggerFactory.getLogger(BucketReader.class);

    private final Device device;
    private final DataFileCache files;
    private final BucketIndex index;
    private final TombstoneSet erasures;
    private final IntFunction<@Nullable String> offlineReason;
    private final LongConsumer onCorruptFrame;
    private final SegmentTimeRanges times = new SegmentTimeRanges();
    private final StreamTimeRangeCache streamTimes = new StreamTimeRangeCache();
    private final ReadCache cache;
    private final TombstoneRangeCache tombstoneRanges;
    @Published private volatile StreamLister lister = StreamLister.NONE;
    @Published private volatile ArchivedFrameAvailability archived = ArchivedFrameAvailability.NONE;
    @Published private volatile LongSupplier trimHorizon = () -> Long.MAX_VALUE;

    /**
     * Creates a reader.
     *
     * @param erasures the tombstones that reads apply
     * @param offlineReason returns the reason why a partition is offline, or null
     * @param onCorruptFrame called on any thread with the {@link FrameLocation} of a corrupt frame
     */
    public BucketReader(
            Device device,
            MappingCache mappings,
            IntFunction<SegmentId> segments,
            BucketIndex index,
            TombstoneSet erasures,
            IntFunction<@Nullable String> offlineReason,
            LongConsumer onCorruptFrame) {
        this.device = device;
        this.files = new DataFileCache(device, mappings, segments);
        this.index = index;
        this.erasures = erasures;
        this.cache = new ReadCache(erasures);
        this.tombstoneRanges = new TombstoneRangeCache(index, this::cursor);
        this.offlineReason = offlineReason;
        this.onCorruptFrame = onCorruptFrame;
    }

    /** Returns the event time range of each sealed segment. */
    public SegmentTimeRanges segmentTimeRanges() {
        return times;
    }

    public ReadCache cache() {
        return cache;
    }

    public void setStreamLister(StreamLister newLister) {
        lister = newLister;
    }

    /**
     * Sets the source of {@link EventReader#trimHorizonMillis}. Call before the reader is shared.
     */
    public void setTrimHorizon(LongSupplier millis) {
        trimHorizon = millis;
    }

    long trimHorizonMillis() {
        return trimHorizon.getAsLong();
    }

    /** Returns the tombstones that reads apply. */
    public TombstoneSet pendingTombstones() {
        return erasures;
    }

    /**
     * Returns true if the event with this stream version is still on disk and precedes {@code
     * endSequence}, ignoring tombstones. Returns false if its frame is corrupt or in cold storage.
     */
    public boolean isStoredBefore(
            FrameCursor cursor, int partitionId, StreamId streamId, long version, long endSequence)
            throws IOException {
        FoundEvent found = new FoundEvent();
        if (version < 0
                || lastVersionUpTo(StreamKey.of(streamId, partitionId), version, found) != version
                || archived.isArchived(FrameLocation.segmentNumber(found.location()))) {
            return false;
        }
        try {
            FrameReader frame = cursor.moveToHeader(found.location());
            return frame != null
                    && cursor.moveToVersion(streamId, version, /* isBackwards= */ false)
                    && !frame.isExpired()
                    && frame.partitionSequence() < endSequence;
        } catch (CorruptSegmentException _) {
            return false;
        }
    }

    StreamLister lister() {
        return lister;
    }

    public FrameCursor cursor() {
        return new FrameCursor(files, erasures, onCorruptFrame, archived, /* isWriter= */ false);
    }

    /**
     * Reports a {@link FrameLocation} that could not be read without a cursor, and may be corrupt.
     */
    public void reportUnreadable(long location) {
        onCorruptFrame.accept(location);
    }

    /** Tells this reader which frames are in cold storage. */
    public void setArchivedFrames(ArchivedFrameAvailability frames) {
        archived = frames;
    }

    public boolean isArchived(int segment) {
        return archived.isArchived(segment);
    }

    /** Opens a cursor for the bucket thread, which throws instead of waiting for cold storage. */
    public FrameCursor cursorForWriterThread() {
        return new FrameCursor(files, erasures, onCorruptFrame, archived, /* isWriter= */ true);
    }

    /**
     * Returns the partition key of a stream whose last event, {@code found}, is in cold storage.
     * Uses only the catalogue; returns null if the event is local or the catalogue lacks the key.
     */
    public @Nullable PartitionKey partitionKeyOfArchivedStream(
            StreamId streamId, int partitionId, long lastVersion, FoundEvent found)
            throws IOException {
        return archived.isArchived(FrameLocation.segmentNumber(found.location()))
                ? lister.partitionKeyOf(streamId, partitionId, lastVersion)
                : null;
    }

    /** See {@link BucketIndex#canHoldEvent}. */
    public boolean canHoldEvent(EventId id) {
        return index.canHoldEvent(id.mostSignificantBits());
    }

    /** Loads index data and frames concurrently. Leaves errors to the actual reads. */
    public void prefetch(IndexPrefetchBatch wanted) {
        try {
            MappedPageGuard.read(() -> {
                fetch(wanted);
                return null;
            });
        } catch (IOException e) {
            LOG.debug("a prefetch failed", e);
            wanted.clear(); // the results may be garbage
        } catch (RuntimeException e) {
            LOG.warn("a prefetch failed; the read that follows will report the cause", e);
            wanted.clear();
        }
    }

    private void fetch(IndexPrefetchBatch wanted) throws IOException {
        try (FramePrefetcher frames = new FramePrefetcher(files, wanted.prefetchRanges())) {
            index.prefetch(wanted);
            for (int n = 0; n < wanted.count(); n++) {
                if (wanted.needsFrameRead(n)
                        && !archived.isArchived(FrameLocation.segmentNumber(wanted.location(n)))) {
                    frames.add(wanted.location(n));
                }
            }
            frames.load();
        }
    }

    /**
     * Finds an event by id and leaves the cursor on it; returns false if there is none. An id may
     * occur once per partition, so {@code wanted} selects among the matches.
     */
    public boolean find(EventId id, Wanted wanted, FrameCursor cursor) throws IOException {
        return index.findEvent(
                id.mostSignificantBits(),
                id.leastSignificantBits(),
                location -> isEvent(cursor, location, id, wanted));
    }

    /** Finds an event by id, checking the location in a prefetch hint first. */
    public boolean find(EventId id, PrefetchedLookup hint, Wanted wanted, FrameCursor cursor)
            throws IOException {
        return (hint.leadsToFrame() && isEvent(cursor, hint.location(), id, wanted))
                || find(id, wanted, cursor);
    }

    /** Selects among events that have the same id. */
    @FunctionalInterface
    public interface Wanted {
        /** Returns true to accept the event at this position. */
        boolean test(int partitionId, long partitionSequence);
    }

    private static boolean isEvent(FrameCursor cursor, long location, EventId id, Wanted wanted)
            throws IOException {
        return cursor.moveToHeader(location) != null
                && cursor.moveToId(id)
                && wanted.test(cursor.partitionId(), cursor.partitionSequence());
    }

    /**
     * Returns the highest indexed version at or below {@code version}, or -1, and stores its
     * details in {@code found}. The event itself may be lost.
     */
    public long lastVersionUpTo(StreamKey stream, long version, FoundEvent found)
            throws IOException {
        return index.lastStreamVersionUpTo(stream.high(), stream.low(), version, found);
    }

    /**
     * Returns a stream's last indexed version, or -1, and stores its details in {@code found}. The
     * event itself may be lost. A prefetch hint for this stream saves the lookup.
     */
    public long lastVersion(StreamKey stream, PrefetchedLookup hint, FoundEvent found)
            throws IOException {
        if (!hint.known()) {
            return lastVersionUpTo(stream, Long.MAX_VALUE, found);
        }
        found.set(hint.location(), hint.hasDefaultPartitionKey(), hint.isSealed());
        return hint.number();
    }

    /**
     * Moves the cursor to the last surviving event at or below a version, skipping lost events.
     *
     * @param version the result of {@link #lastVersionUpTo}
     * @param found the details of {@code version}; updated to those of the returned version
     * @return the version of that event, or -1 if there is none or it was compacted away
     */
    public long moveToLastSurvivingEvent(
            FrameCursor cursor, StreamId streamId, StreamKey stream, long version, FoundEvent found)
            throws IOException {
        long last = version;
        while (last >= 0) {
            FrameReader frame = cursor.moveToHeader(found.location());
            if (frame == null || frame.kind() == FrameKind.GONE) {
                return -1;
            }
            if (frame.kind() != FrameKind.LOST) {
                cursor.moveToIndexedVersion(streamId, last, /* isBackwards= */ false);
                break;
            }
            last = lastVersionUpTo(stream, firstLost(frame, stream, last) - 1, found);
        }
        return last;
    }

    /** Returns true if a stream version has expired; false if it is live or not committed. */
    public boolean hasExpired(FrameCursor cursor, int partitionId, StreamId streamId, long version)
            throws IOException {
        FoundEvent found = new FoundEvent();
        return lastVersionUpTo(StreamKey.of(streamId, partitionId), version, found) == version
                && cursor.isExpiredAt(found.location(), streamId, version);
    }

    /** Returns the last sequence of a version's transaction, or -1 if it was compacted away. */
    public long sequenceOf(int partitionId, StreamId streamId, long version) throws IOException {
        FoundEvent found = new FoundEvent();
        if (lastVersionUpTo(StreamKey.of(streamId, partitionId), version, found) != version) {
            return -1;
        }
        try (FrameCursor cursor = cursor()) {
            FrameReader frame = cursor.moveToHeader(found.location());
            return frame == null || !frame.kind().hasEvents() ? -1 : frame.endSequence() - 1;
        }
    }

    public TombstoneIndex tombstoneIndex() {
        return new TombstoneIndex(index);
    }

    /** Returns the first version of the lost range that contains {@code version}. */
    private static long firstLost(FrameReader frame, StreamKey stream, long version) {
        for (LostEntries.Versions lost : frame.lostStreamVersions()) {
            if (lost.keyHigh() == stream.high()
                    && lost.keyLow() == stream.low()
                    && lost.firstVersion() <= version
                    && version < lost.firstVersion() + lost.count()) {
                return lost.firstVersion();
            }
        }
        return version;
    }

    /**
     * See {@link EventReader#scanStream(StreamId, PartitionKey, ScanRange, long, long,
     * EventVisitor)}.
     */
    public long scanStream(
            int partitionId,
            StreamId streamId,
            PartitionKey partitionKey,
            ScanRange range,
            long count,
            long watermark,
            EventVisitor visitor)
            throws IOException {
        StreamScanner.ScanTarget stream =
                new StreamScanner.ScanTarget(partitionId, streamId, partitionKey, watermark);
        try (FrameCursor cursor = cursor().asOf(watermark).since(range.startMillis())) {
            ScanRange bounded =
                    range.isBackwards()
                            ? range.upTo(
                                    lastVersionUpTo(stream.key(), range.last(), new FoundEvent()))
                            : range;
            // A lookup of the first event would fail to fill the cache, and delay the next attempt.
            ReadCacheLoader fill =
                    count == 1
                            ? null
                            : cache.loaderForScan(
                                    partitionId, streamId, partitionKey, range, watermark);
            EventScanner scanner =
                    new StreamScanner(
                            index,
                            times,
                            streamTimes,
                            offlineReason,
                            cursor,
                            stream,
                            bounded,
                            count);
            if (fill == null) {
                return ScanPageReader.visit(scanner, count, ScanSkipPolicy.NONE, visitor);
            }
            long next =
                    ScanPageReader.visit(
                            scanner, count, ScanSkipPolicy.NONE, fill.wrapVisitor(cursor, visitor));
            fill.endScan(lastIndexedVersion(stream.key()));
            return next;
        }
    }

    public long lastIndexedVersion(StreamKey stream) throws IOException {
        return index.lastStreamVersion(stream.high(), stream.low());
    }

    /**
     * See {@link EventReader#scanPartition(int, ScanRange, long, long, ScanSkipPolicy,
     * EventVisitor)}.
     */
    public long scanPartition(
            int partitionId,
            ScanRange range,
            long count,
            long watermark,
            ScanSkipPolicy skips,
            EventVisitor visitor)
            throws IOException {
        try (FrameCursor cursor = cursor().asOf(watermark).since(range.startMillis())) {
            PartitionScanner scanner =
                    scannerOf(cursor, partitionId, range.upTo(watermark - 1), count);
            return ScanPageReader.visit(indexed(scanner, count, skips), count, skips, visitor);
        }
    }

    PartitionScanner scannerOf(FrameCursor cursor, int partitionId, ScanRange range, long count) {
        return new PartitionScanner(
                index, times, cursor, partitionId, offlineReason, lister, range, count);
    }

    /** Makes a scan use the selection index, if its range or its policy selects events. */
    PartitionScanner indexed(PartitionScanner scanner, long count, ScanSkipPolicy skips) {
        List<byte[]> names = scanner.range.selection().names();
        IndexQuery query = skips.query().withNames(names);
        SelectionIndex selections = query.matchesAll() ? null : scanner.selections();
        if (selections == null) {
            return scanner;
        }
        SelectionIndexScanner.Context context =
                new SelectionIndexScanner.Context(
                        selections, tombstoneRanges, archived, this::prefetch);
        return new SelectionIndexScanner(scanner, context, query, count, skips);
    }

    ExpiredRange expiredRange(int partitionId, long first, long end) throws IOException {
        try (FrameCursor cursor = cursor()) {
            return ExpiredRange.read(
                    index, cursor, partitionId, isOffline(partitionId), first, end);
        }
    }

    ExpiredRange findLoss(int partitionId, long first, long end) throws IOException {
        try (FrameCursor cursor = cursor()) {
            ScanRange range = ScanRange.ascending(first, end - 1);
            PartitionScanner scanner = scannerOf(cursor, partitionId, range, end - first);
            ScanSkipPolicy skips = ScanSkipPolicy.of(IndexQuery.UNINDEXED);
            return LostEventSearch.run(indexed(scanner, end - first, skips), device);
        }
    }

    /** Takes a watermark that was obtained before this call. */
    @Nullable LostEventRange lostRange(int partitionId, long sequence, long watermark)
            throws IOException {
        FoundEvent found = new FoundEvent();
        long first = index.lastSequenceUpTo(partitionId, sequence, found);
        if (first < 0) {
            return null;
        }
        long next = index.firstSequenceFrom(partitionId, first + 1);
        SequenceJump jump = new SequenceJump(first, next < 0 ? watermark : next);
        if (sequence < jump.endSequence() && isIndexed(jump, partitionId)) {
            return new LostEventRange(
                    first, jump.endSequence(), List.of(jump.markerVersions(partitionId)));
        }
        try (FrameCursor cursor = cursor()) {
            FrameReader frame = cursor.moveToUnlessCompacted(found.location());
            return frame != null && frame.kind() == FrameKind.LOST && sequence < frame.endSequence()
                    ? new LostEventRange(
                            frame.firstSequence(), frame.endSequence(), frame.lostStreamVersions())
                    : null;
        }
    }

    public SequenceJumps jumps(int partitionId, long watermark) throws IOException {
        return SequenceJumps.find(watermark, at -> lostRange(partitionId, at, watermark));
    }

    /** Recognizes a jump without its frame, which may be in cold storage. */
    private boolean isIndexed(SequenceJump jump, int partitionId) throws IOException {
        LostEntries.Versions marker = jump.markerVersions(partitionId);
        return index.firstStreamVersionFrom(marker.keyHigh(), marker.keyLow(), 0) >= 0;
    }

    private BooleanSupplier isOffline(int partitionId) {
        return () -> offlineReason.apply(partitionId) != null;
    }
}
