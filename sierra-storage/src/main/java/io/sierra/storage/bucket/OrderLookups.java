package io.sierra.storage.bucket;

import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.GoneRuns;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.FoundEvent;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.read.FrameCursor;
import io.sierra.storage.read.StreamKey;
import io.sierra.storage.segment.FrameReader;
import java.io.IOException;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Tells the {@link Eraser} what the indexes know about the events of orders. */
final class OrderLookups {
    private final BucketIndex index;
    private final IntFunction<@Nullable String> damage;

    /**
     * Look-ups in these indexes.
     *
     * @param damage reason why a partition is out of service, or null
     */
    OrderLookups(BucketIndex index, IntFunction<@Nullable String> damage) {
        this.index = index;
        this.damage = damage;
    }

    /** Adds the numbers of the segments that may have events of an order. */
    void addSegmentsOf(Erasure order, Set<Integer> segments, EraseObstacles obstacles)
            throws IOException {
        if (order.expiry() instanceof Expiry.Prefix) {
            int last = segmentOf(order.partitionId(), order.lastSequence());
            int first = Math.max(0, segmentOf(order.partitionId(), order.firstSequence()));
            IntStream.rangeClosed(first, last).forEach(segments::add);
        }
        for (Erasure part : order.byStream()) {
            StreamKey key = StreamKey.of(part.streamId(), part.partitionId());
            FoundEvent found = new FoundEvent();
            long wanted = part.lastVersion();
            while (wanted >= part.firstVersion()) {
                long version = index.lastStreamVersionUpTo(key.high(), key.low(), wanted, found);
                String loss = version < wanted ? damage.apply(part.partitionId()) : null;
                if (loss != null) {
                    obstacles.onMissing(order, wanted, loss);
                }
                if (version < part.firstVersion()) {
                    break;
                }
                segments.add(FrameLocation.segmentNumber(found.location()));
                wanted = found.firstInSegment() - 1;
            }
        }
    }

    /**
     * Whether the files have none of the events that an order trims; false if that is not known.
     * One look into each segment tells: an order is carried out for all of it at once.
     */
    boolean isCarriedOut(Erasure trim, FrameCursor cursor) {
        try {
            for (Erasure part : trim.byStream()) {
                StreamKey key = StreamKey.of(part.streamId(), part.partitionId());
                FoundEvent found = new FoundEvent();
                long version =
                        index.lastStreamVersionUpTo(
                                key.high(), key.low(), part.lastVersion(), found);
                while (version >= part.firstVersion()) {
                    if (hasEventOf(part, cursor.moveToUnlessGone(found.location()))) {
                        return false;
                    }
                    version =
                            index.lastStreamVersionUpTo(
                                    key.high(), key.low(), found.firstInSegment() - 1, found);
                }
            }
            return damage.apply(trim.partitionId()) == null;
        } catch (IOException _) {
            return false; // its batch tells what is wrong
        }
    }

    /** Whether a frame has an event of the order's stream that is not marked as expired. */
    private static boolean hasEventOf(Erasure order, @Nullable FrameReader frame) {
        if (frame == null) {
            return false;
        }
        frame.rewindEvents();
        while (frame.nextEvent()) {
            if (frame.hasStreamId(order.streamId().utf8())
                    && frame.streamVersion() <= order.lastVersion()
                    && !frame.isExpired()) {
                return true;
            }
        }
        return false;
    }

    /** Segment of the last sequence up to this one; -1 if there is none. */
    private int segmentOf(int partitionId, long sequence) throws IOException {
        FoundEvent found = new FoundEvent();
        return index.lastSequenceUpTo(partitionId, sequence, found) < 0
                ? -1
                : FrameLocation.segmentNumber(found.location());
    }

    /**
     * See {@link GoneRuns.LastVersions}. Only versions in tables count as later ones: a power loss
     * may take others back.
     */
    boolean isLastVersion(long keyHigh, long keyLow, long version) throws IOException {
        FoundEvent found = new FoundEvent();
        long later = index.lastStreamVersionUpTo(keyHigh, keyLow, version + 1, found);
        if (later <= version) {
            later = index.lastStreamVersionUpTo(keyHigh, keyLow, Long.MAX_VALUE, found);
        }
        return later <= version || !found.isSealed();
    }
}
