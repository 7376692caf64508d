package io.sierra.storage.stats;

import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.storage.catalogue.CatalogueTotals;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Counts the events of a bucket that clients can see, as {@code ECOUNT} does, but directly from the
 * files: the stream catalogue, and the segments that it does not cover yet.
 */
final class VisibleEventCounter {
    private final CatalogueTotals totals;
    private final Map<Integer, Tail> tails = new HashMap<>();

    /**
     * The counts of a partition after the catalogue. A frame can repeat or replace uncommitted
     * frames, so the counts before each of those are kept, by first sequence.
     */
    private static final class Tail {
        final NavigableMap<Long, Counts> before = new TreeMap<>();
        Counts counts = new Counts(0, 0);

        Counts upTo(long endSequence) {
            var next = before.ceilingEntry(endSequence);
            return next == null ? counts : next.getValue();
        }
    }

    private record Counts(long events, long hiddenStreams) {}

    VisibleEventCounter(StoreFiles store, int bucketId, List<SegmentFile> segments)
            throws IOException {
        totals = CatalogueTotals.read(store.device(), store.metadata().storeId(), bucketId);
        for (SegmentFile segment : segments) {
            if (segment.id().segmentNumber() >= totals.endSegment() && segment.hasFrames()) {
                try (FrameWalk frames = store.walkFrames(segment, _ -> {})) {
                    while (frames.next()) {
                        if (frames.corruptRange() == null && frames.frame().kind().hasEvents()) {
                            add(frames.frame());
                        }
                    }
                }
            }
        }
    }

    private void add(FrameReader frame) {
        long first = frame.firstSequence();
        if (first < totals.endSequence(frame.partitionId())) {
            return;
        }
        Tail tail = tails.computeIfAbsent(frame.partitionId(), _ -> new Tail());
        Counts start = tail.upTo(first);
        tail.before.tailMap(first).clear();
        tail.before.headMap(frame.watermark()).clear();
        tail.before.put(first, start);
        long events = start.events;
        long hiddenStreams = start.hiddenStreams;
        frame.rewindEvents();
        while (frame.nextEvent()) {
            if (!frame.isExpired()) {
                boolean isHidden =
                        SystemStreamKind.Reader.SUBSCRIPTION.omits(frame.streamId().toString());
                events += isHidden ? 0 : 1;
                hiddenStreams += isHidden && frame.streamVersion() == 0 ? 1 : 0;
            }
        }
        tail.counts = new Counts(events, hiddenStreams);
    }

    long of(int partitionId, long endSequence) {
        Tail tail = tails.get(partitionId);
        return totals.eventCount(partitionId) + (tail == null ? 0 : tail.upTo(endSequence).events);
    }

    long hiddenStreams() {
        return totals.hiddenStreamCount()
                + tails.values().stream().mapToLong(tail -> tail.counts.hiddenStreams).sum();
    }
}
