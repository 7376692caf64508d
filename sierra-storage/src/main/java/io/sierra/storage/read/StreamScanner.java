package io.sierra.storage.read;

import io.sierra.protocol.id.OwnStreams;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.FoundEvent;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import java.io.IOException;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Goes through the events of a stream that are below a watermark. */
final class StreamScanner extends EventScanner {
    /**
     * A stream as a read knows it.
     *
     * @param watermark of the partition
     */
    record Stream(int partitionId, StreamId id, PartitionKey partitionKey, long watermark) {
        StreamKey key() {
            return StreamKey.of(id, partitionId);
        }
    }

    private final BucketIndex index;
    private final IntFunction<@Nullable String> damage;
    private final Stream stream;
    private final StreamKey key;

    /** Version that was missing, and may have come since. */
    private long late = END;

    /**
     * A walk through a range of versions.
     *
     * @param damage reason why a partition is out of service, or null
     */
    StreamScanner(
            BucketIndex index,
            SegmentTimes times,
            IntFunction<@Nullable String> damage,
            FrameCursor cursor,
            Stream stream,
            ScanRange range,
            long count) {
        super(cursor, times, range, count, /* endsEarly= */ true);
        this.index = index;
        this.damage = damage;
        this.stream = stream;
        this.key = stream.key();
    }

    @Override
    void locate(long first, long[] found, int count) throws IOException {
        var _ = index.locateStreamVersions(key.high(), key.low(), first, found, count);
    }

    @Override
    long moveTo(long place, long wanted) throws IOException {
        FrameReader frame = cursor.moveToUnlessGone(place);
        if (frame == null || frame.kind() == FrameKind.GONE) {
            return behindExpired(wanted);
        }
        long next = isBackwards() ? wanted - 1 : wanted + 1;
        if (frame.kind() == FrameKind.LOST) {
            return next;
        }

        if (!moveToVersion(frame, wanted)) {
            throw new IOException(
                    "%s: the index points to offset %d for version %d of stream %s, but the event is not at that offset"
                            .formatted(
                                    cursor.description(), frame.fileOffset(), wanted, stream.id()));
        }
        if (cursor.isExpired()) {
            return behindExpired(wanted);
        }
        if (!frame.hasPartitionKey(stream.partitionKey())) {
            // All events of a stream have one key, but the server's own may follow stray ones.
            boolean mayFollow =
                    !isBackwards() && OwnStreams.isOwnKey(stream.id(), stream.partitionKey());
            return mayFollow ? next : END;
        }
        if (frame.partitionSequence() < stream.watermark()) {
            return wanted;
        }
        return isBackwards() ? next : END;
    }

    /** Version to go on at. All before an expired one have expired, so bisection finds the next. */
    private long behindExpired(long version) throws IOException {
        if (isBackwards()) {
            return END;
        }
        if (damage.apply(stream.partitionId()) != null) {
            return version + 1; // missing versions must not be passed
        }
        FoundEvent found = new FoundEvent();
        long expired = version;
        long left = index.lastStreamVersion(key.high(), key.low()) + 1;
        while (left - expired > 1) {
            long middle = (expired + left) >>> 1;
            long there = lastUpTo(middle, found);
            if (there <= expired || cursor.isExpiredAt(found.location(), stream.id(), there)) {
                expired = middle;
            } else {
                left = there;
            }
        }
        return expired + 1;
    }

    /** Searches the whole frame, starting at the event that was found last. */
    private boolean moveToVersion(FrameReader frame, long version) {
        int count = frame.eventCount();
        int step = isBackwards() ? -1 : 1;
        int event = frame.eventIndex();
        for (int i = 0; i < count; i++) {
            event += step;
            if (event < 0) {
                event = count - 1;
            } else if (event == count) {
                event = 0;
            }
            frame.moveToEvent(event);
            if (frame.streamVersion() == version && frame.hasStreamId(stream.id().utf8())) {
                return true;
            }
        }
        return false;
    }

    @Override
    long lastUpTo(long wanted, FoundEvent found) throws IOException {
        return index.lastStreamVersionUpTo(key.high(), key.low(), wanted, found);
    }

    /**
     * Ends the walk after the last version, and passes versions that are lost for good.
     *
     * @throws PartitionFailedException if that loss is not accepted
     */
    @Override
    long behindMissing(long missing) throws IOException {
        if (!isBackwards() && index.lastStreamVersion(key.high(), key.low()) < missing) {
            return END;
        }
        String found = damage.apply(stream.partitionId());
        if (found != null) {
            throw new PartitionFailedException(stream.partitionId(), found, null);
        }
        long next =
                isBackwards()
                        ? lastUpTo(missing, new FoundEvent())
                        : index.firstStreamVersionFrom(key.high(), key.low(), missing);
        if (next == missing && missing == late) {
            throw new IOException(
                    "the index has no version %d of stream %s".formatted(missing, stream.id()));
        }
        late = missing;
        return next;
    }
}
