package io.sierra.storage.read;

import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.FoundEvent;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.io.MappedPageGuard;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import java.io.IOException;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Scans the events of a stream that are below a watermark. */
final class StreamScanner extends EventScanner {
    /** The stream to scan, with the watermark of its partition. */
    record ScanTarget(int partitionId, StreamId id, PartitionKey partitionKey, long watermark) {
        StreamKey key() {
            return StreamKey.of(id, partitionId);
        }
    }

    private static final int MIN_SEQUENTIAL_EVENTS = 64;

    private final BucketIndex index;
    private final IntFunction<@Nullable String> offlineReason;
    private final ScanTarget stream;
    private final StreamKey key;
    private final StreamTimeRangeCache.@Nullable Search timeSearch;

    /** The last version not found in the index. It is retried once, as indexing may lag. */
    private long lastMissing = END;

    /** Creates a scanner; {@code offlineReason} returns why a partition is offline, or null. */
    StreamScanner(
            BucketIndex index,
            SegmentTimeRanges times,
            StreamTimeRangeCache streamTimes,
            IntFunction<@Nullable String> offlineReason,
            FrameCursor cursor,
            ScanTarget stream,
            ScanRange range,
            long count) {
        super(cursor, times, range, count, /* endsEarly= */ true);
        this.index = index;
        this.offlineReason = offlineReason;
        this.stream = stream;
        this.key = stream.key();
        EventSelection selection = range.selection();
        boolean isByTime = selection.fromMillis() > 0 || selection.toMillis() < Long.MAX_VALUE;
        this.timeSearch =
                isByTime ? streamTimes.new Search(key, selector(), range.isBackwards()) : null;
    }

    @Override
    long skipUnselected(long wanted) {
        return timeSearch == null ? wanted : timeSearch.skip(wanted);
    }

    @Override
    void locate(long first, long[] found, int count) throws IOException {
        var _ = index.locateStreamVersions(key.high(), key.low(), first, found, count);
    }

    /** True for a long stream with at least one event on each page. */
    @Override
    boolean isSequential(long[] batch, int count) {
        long first = batch[0];
        long last = batch[count - 1];
        return count >= MIN_SEQUENTIAL_EVENTS
                && FrameLocation.segmentNumber(first) == FrameLocation.segmentNumber(last)
                && Math.abs(FrameLocation.fileOffset(last) - FrameLocation.fileOffset(first))
                        <= (long) count * MappedPageGuard.PAGE_BYTES;
    }

    @Override
    long moveTo(long location, long wanted) throws IOException {
        FrameReader frame = cursor.moveToHeader(location);
        if (frame == null || frame.kind() == FrameKind.GONE) {
            return skipExpired(wanted);
        }
        long next = isBackwards() ? wanted - 1 : wanted + 1;
        if (frame.kind() == FrameKind.LOST) {
            return next;
        }

        cursor.moveToIndexedVersion(stream.id(), wanted, isBackwards());
        if (cursor.isExpired()) {
            return skipExpired(wanted);
        }
        if (!frame.hasPartitionKey(stream.partitionKey())) {
            // A stream has one key, but in a system stream the server's events may follow a
            // client's.
            boolean mayFollow =
                    !isBackwards() && SystemStreams.isOwnKey(stream.id(), stream.partitionKey());
            return mayFollow ? next : END;
        }
        if (frame.partitionSequence() < stream.watermark()) {
            if (timeSearch != null) {
                timeSearch.onEvent(wanted, frame.timestampNanos());
            }
            return wanted;
        }
        return isBackwards() ? next : END;
    }

    /** Returns the next unexpired version. Expired versions form a prefix, so bisection works. */
    private long skipExpired(long version) throws IOException {
        if (isBackwards()) {
            return END;
        }
        if (offlineReason.apply(stream.partitionId()) != null) {
            return version + 1; // offline: a missing version must raise an error
        }
        FoundEvent found = new FoundEvent();
        long expired = version;
        long firstLive = index.lastStreamVersion(key.high(), key.low()) + 1;
        while (firstLive - expired > 1) {
            long middle = (expired + firstLive) >>> 1;
            long indexed = lastUpTo(middle, found);
            if (indexed <= expired || cursor.isExpiredAt(found.location(), stream.id(), indexed)) {
                expired = middle;
            } else {
                firstLive = indexed;
            }
        }
        return expired + 1;
    }

    @Override
    long lastUpTo(long wanted, FoundEvent found) throws IOException {
        return index.lastStreamVersionUpTo(key.high(), key.low(), wanted, found);
    }

    /**
     * Ends the scan after the last version, or skips permanently lost versions.
     *
     * @throws PartitionFailedException if the partition is offline, so the loss is not accepted
     */
    @Override
    long skipMissing(long missing) throws IOException {
        if (!isBackwards() && index.lastStreamVersion(key.high(), key.low()) < missing) {
            return END;
        }
        String found = offlineReason.apply(stream.partitionId());
        if (found != null) {
            throw new PartitionFailedException(stream.partitionId(), found, null);
        }
        long next =
                isBackwards()
                        ? lastUpTo(missing, new FoundEvent())
                        : index.firstStreamVersionFrom(key.high(), key.low(), missing);
        if (next == missing && missing == lastMissing) {
            throw new IOException(
                    "the index has no version %d of stream %s, so it is incomplete or corrupt: stop the server and run 'sierradb reindex'"
                            .formatted(missing, stream.id()));
        }
        lastMissing = missing;
        return next;
    }
}
