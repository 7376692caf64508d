package io.sierra.storage.read;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.erase.Erasures;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.FoundEvent;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.index.Prefetch;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.MappedPages;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.read.internal.TombstoneIndex;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads of one bucket: from the indexes to the frames. May be used from any thread. */
public final class BucketReader {
    private static final Logger LOG = LoggerFactory.getLogger(BucketReader.class);

    private final DataFileCache files;
    private final BucketIndex index;
    private final Erasures erasures;
    private final IntFunction<@Nullable String> damage;
    private final LongConsumer onDamagedFrame;
    private final SegmentTimes times = new SegmentTimes();
    @Published private volatile StreamLister lister = StreamLister.NONE;
    @Published private volatile ArchivedFrames archived = ArchivedFrames.NONE;

    /**
     * A reader of the bucket with these indexes.
     *
     * @param segments of the bucket, by number
     * @param erasures that its reads follow
     * @param damage reason why a partition is out of service, or null
     * @param onDamagedFrame takes the {@link io.sierra.storage.index.FrameLocation} of a damaged
     *     frame that a read has met; from any thread
     */
    public BucketReader(
            Device device,
            MappingCache mappings,
            IntFunction<SegmentId> segments,
            BucketIndex index,
            Erasures erasures,
            IntFunction<@Nullable String> damage,
            LongConsumer onDamagedFrame) {
        this.files = new DataFileCache(device, mappings, segments);
        this.index = index;
        this.erasures = erasures;
        this.damage = damage;
        this.onDamagedFrame = onDamagedFrame;
    }

    /** Time ranges of the events in its segments. */
    public SegmentTimes times() {
        return times;
    }

    /** Sets the lister of streams. */
    public void listBy(StreamLister newLister) {
        lister = newLister;
    }

    /** Orders that its reads follow. */
    public Erasures erasures() {
        return erasures;
    }

    /**
     * Whether the files have a version of a stream before a sequence, and not as expired: orders do
     * not count. False also if only an archive could tell, or damage is in the way.
     */
    public boolean isStoredBefore(
            FrameCursor cursor, int partitionId, StreamId streamId, long version, long endSequence)
            throws IOException {
        FoundEvent found = new FoundEvent();
        if (version < 0
                || lastVersionUpTo(StreamKey.of(streamId, partitionId), version, found) != version
                || archived.areIn(FrameLocation.segmentNumber(found.location()))) {
            return false;
        }
        try {
            FrameReader frame = cursor.moveToUnlessGone(found.location());
            if (frame == null) {
                return false;
            }
            frame.rewindEvents();
            return nextEventIs(frame, streamId, version)
                    && !frame.isExpired()
                    && frame.partitionSequence() < endSequence;
        } catch (CorruptSegmentException _) {
            return false;
        }
    }

    /** Lists streams of this bucket. */
    StreamLister lister() {
        return lister;
    }

    /** A cursor over this bucket's frames. */
    public FrameCursor cursor() {
        return new FrameCursor(files, erasures, onDamagedFrame, archived, /* isOfWriter= */ false);
    }

    /** Sets the frames that are in an archive. */
    public void avoid(ArchivedFrames frames) {
        archived = frames;
    }

    /** A cursor for the bucket's thread: a move fails rather than wait for an archive. */
    public FrameCursor cursorOfWriter() {
        return new FrameCursor(files, erasures, onDamagedFrame, archived, /* isOfWriter= */ true);
    }

    /**
     * Partition key of a stream whose last event is in an archive, without a look there.
     *
     * @param found place of that event
     * @return null if the event is not archived, or only its frame tells
     */
    public @Nullable PartitionKey archivedKeyOf(
            StreamId streamId, int partitionId, long lastVersion, FoundEvent found)
            throws IOException {
        return archived.areIn(FrameLocation.segmentNumber(found.location()))
                ? lister.partitionKeyOf(streamId, partitionId, lastVersion)
                : null;
    }

    /**
     * Loads the data that look-ups need into the processor's caches, and the frames that they lead
     * to. Errors are left to the reads themselves: this never fails.
     */
    public void prefetch(Prefetch wanted) {
        try {
            MappedPages.read(() -> {
                fetch(wanted);
                return null;
            });
        } catch (IOException e) {
            LOG.debug("a prefetch failed", e);
            wanted.clear(); // the results may be nonsense
        } catch (RuntimeException e) {
            LOG.warn("a prefetch failed; the read that follows will report the cause", e);
            wanted.clear();
        }
    }

    private void fetch(Prefetch wanted) throws IOException {
        try (FramePrefetcher frames = new FramePrefetcher(files, wanted.places())) {
            index.prefetch(wanted);
            for (int n = 0; n < wanted.count(); n++) {
                if (wanted.needsFrame(n)
                        && !archived.areIn(FrameLocation.segmentNumber(wanted.location(n)))) {
                    frames.add(wanted.location(n));
                }
            }
            frames.touch();
        }
    }

    /**
     * Finds an event by its id.
     *
     * @param wanted tells which of the events with this id, one in each partition, is meant
     * @param cursor left at the event if it was found
     */
    public boolean find(EventId id, Wanted wanted, FrameCursor cursor) throws IOException {
        return index.findEvent(
                id.mostSignificantBits(),
                id.leastSignificantBits(),
                location -> isEvent(cursor.moveToUnlessGone(location), id, wanted));
    }

    /**
     * The same.
     *
     * @param hint about this id: the place that it knows is looked at first
     */
    public boolean find(EventId id, ReadHint hint, Wanted wanted, FrameCursor cursor)
            throws IOException {
        return (hint.leadsToFrame()
                        && isEvent(cursor.moveToUnlessGone(hint.location()), id, wanted))
                || find(id, wanted, cursor);
    }

    /** Chooses among events of the same id. */
    @FunctionalInterface
    public interface Wanted {
        /** Whether the event that stands here is meant. */
        boolean test(int partitionId, long partitionSequence);
    }

    private static boolean isEvent(@Nullable FrameReader frame, EventId id, Wanted wanted) {
        if (frame == null) {
            return false;
        }
        frame.rewindEvents();
        while (frame.nextEvent()) {
            if (frame.eventIdMostSignificantBits() == id.mostSignificantBits()
                    && frame.eventIdLeastSignificantBits() == id.leastSignificantBits()) {
                return wanted.test(frame.partitionId(), frame.partitionSequence());
            }
        }
        return false;
    }

    /**
     * The largest version of a stream up to this one that the indexes know, or -1. Its event may be
     * lost.
     *
     * @param found takes what is known of it
     */
    public long lastVersionUpTo(StreamKey stream, long version, FoundEvent found)
            throws IOException {
        return index.lastStreamVersionUpTo(stream.high(), stream.low(), version, found);
    }

    /**
     * The last version of a stream that the indexes know, or -1. Its event may be lost.
     *
     * @param hint about this stream, which is not looked up then
     * @param found takes what is known of it
     */
    public long lastVersion(StreamKey stream, ReadHint hint, FoundEvent found) throws IOException {
        if (!hint.known()) {
            return lastVersionUpTo(stream, Long.MAX_VALUE, found);
        }
        found.set(hint.location(), hint.hasDefaultPartitionKey(), hint.isSealed());
        return hint.number();
    }

    /**
     * Moves the cursor to the last event of a stream up to a version.
     *
     * @param version that {@link #lastVersionUpTo} has found
     * @param found its result; afterwards that of the returned version
     * @return version of that event, or -1 if there is none, or it is gone; less than was asked for
     *     if that one is lost
     */
    public long moveToLast(
            FrameCursor cursor, StreamId streamId, StreamKey stream, long version, FoundEvent found)
            throws IOException {
        long last = version;
        while (last >= 0) {
            FrameReader frame = cursor.moveToUnlessGone(found.location());
            if (frame == null || frame.kind() == FrameKind.GONE) {
                return -1;
            }
            if (moveToVersion(frame, streamId, last)) {
                break;
            }
            last = lastVersionUpTo(stream, firstLost(frame, stream, last) - 1, found);
        }
        return last;
    }

    /** Whether a version of a stream has expired; false if it is not confirmed. */
    public boolean hasExpired(FrameCursor cursor, int partitionId, StreamId streamId, long version)
            throws IOException {
        FoundEvent found = new FoundEvent();
        return lastVersionUpTo(StreamKey.of(streamId, partitionId), version, found) == version
                && cursor.isExpiredAt(found.location(), streamId, version);
    }

    /**
     * Returns the last sequence of the transaction that holds a version, or -1 if compaction has
     * removed it.
     */
    public long sequenceOf(int partitionId, StreamId streamId, long version) throws IOException {
        FoundEvent found = new FoundEvent();
        if (lastVersionUpTo(StreamKey.of(streamId, partitionId), version, found) != version) {
            return -1;
        }
        try (FrameCursor cursor = cursor()) {
            FrameReader frame = cursor.moveToUnlessGone(found.location());
            return frame == null || !frame.kind().hasEvents() ? -1 : frame.endSequence() - 1;
        }
    }

    /** The tombstones of this bucket, by stream. */
    public TombstoneIndex tombstones() {
        return new TombstoneIndex(index);
    }

    /** First of the lost versions around this one, as their frame tells. */
    private static long firstLost(FrameReader frame, StreamKey stream, long version) {
        for (LostEntries.Versions lost : frame.lostVersions()) {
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
        StreamScanner.Stream stream =
                new StreamScanner.Stream(partitionId, streamId, partitionKey, watermark);
        try (FrameCursor cursor = cursor().asOf(watermark)) {
            ScanRange there =
                    range.isBackwards()
                            ? range.upTo(
                                    lastVersionUpTo(stream.key(), range.last(), new FoundEvent()))
                            : range;
            return visit(
                    new StreamScanner(index, times, damage, cursor, stream, there, count),
                    count,
                    visitor);
        }
    }

    /** See {@link EventReader#scanPartition(int, ScanRange, long, long, EventVisitor)}. */
    public long scanPartition(
            int partitionId, ScanRange range, long count, long watermark, EventVisitor visitor)
            throws IOException {
        try (FrameCursor cursor = cursor().asOf(watermark)) {
            ScanRange there = range.upTo(watermark - 1);
            return visit(
                    new PartitionScanner(index, times, cursor, partitionId, there, count),
                    count,
                    visitor);
        }
    }

    /** See {@link EventReader#expiredRange}. */
    ExpiredRange expiredRange(int partitionId, long first, long end) throws IOException {
        try (FrameCursor cursor = cursor()) {
            return ExpiredRange.read(index, cursor, partitionId, first, end);
        }
    }

    /** Returns where there is more, or {@link ScanRange#NO_MORE}. */
    private static long visit(EventScanner walk, long count, EventVisitor visitor) throws IOException {
        long left = count;
        long passed = 0;
        long unseen = walk.isSelective() ? ScanRange.MAX_LOOKED_AT : Long.MAX_VALUE;
        while (walk.isInRange()) {
            if (unseen <= 0 || (left == 0 && !walk.looksAhead())) {
                return walk.number();
            }
            if (walk.look()) {
                unseen -= walk.cost();
                if (left == 0) {
                    return walk.number();
                }
                if (walk.isSelected()) {
                    left = visitor.onEvent(walk.cursor) ? left - 1 : 0;
                }
                walk.advance();
            } else {
                unseen--;
                if (++passed > ScanRange.MAX_LOOKED_AT) {
                    SharedThreads.requireNone(); // an order may hide millions, each to be read
                }
            }
        }
        return ScanRange.NO_MORE;
    }

    /** Moves to an event; false if it is lost for good. */
    private boolean moveToVersion(FrameReader frame, StreamId streamId, long streamVersion)
            throws IOException {
        if (frame.kind() == FrameKind.LOST) {
            return false;
        }
        if (nextEventIs(frame, streamId, streamVersion)) {
            return true;
        }
        frame.rewindEvents();
        if (nextEventIs(frame, streamId, streamVersion)) {
            return true;
        }
        throw new IOException(
                "%s: the index points to offset %d for version %d of stream %s, but the event is not at that offset"
                        .formatted(
                                files.of(frame.segment().segmentNumber()).description(),
                                frame.fileOffset(),
                                streamVersion,
                                streamId));
    }

    private static boolean nextEventIs(FrameReader frame, StreamId streamId, long streamVersion) {
        while (frame.nextEvent()) {
            if (frame.streamVersion() == streamVersion && frame.hasStreamId(streamId.utf8())) {
                return true;
            }
        }
        return false;
    }

    /**
     * @deprecated Use the constructor with {@link Erasures}. This reader returns erased events
     *     until their segment has been compacted.
     */
    @Deprecated
    public BucketReader(
            Device device,
            MappingCache mappings,
            IntFunction<SegmentId> segments,
            BucketIndex index,
            IntFunction<@Nullable String> damage,
            LongConsumer onDamagedFrame) {
        this(device, mappings, segments, index, Erasures.NONE, damage, onDamagedFrame);
    }

    /**
     * @deprecated Use {@link #scanPartition(int, ScanRange, long, long, EventVisitor)}.
     */
    @Deprecated
    public boolean scanPartition(
            int partitionId,
            long firstSequence,
            long lastSequence,
            long count,
            long watermark,
            EventVisitor visitor)
            throws IOException {
        ScanRange range = new ScanRange(firstSequence, lastSequence, /* isBackwards= */ false);
        return scanPartition(partitionId, range, count, watermark, visitor) != ScanRange.NO_MORE;
    }
}
