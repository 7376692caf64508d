package io.sierra.storage.testing;

import static org.assertj.core.api.Assertions.fail;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.io.Device;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Compares the frames of a freshly opened store with a {@link StoreModel}, bypassing the indexes.
 * Each acknowledged transaction must occur exactly once and in order, and only expired events may
 * be marked or removed. Partitions that corruption affects are skipped.
 */
public final class FrameAuditor {
    private final FrameScanner frames;
    private final StoreModel model;
    private final Map<Integer, List<StoredEvent>> found = new HashMap<>();

    public FrameAuditor(Device device, StoreModel model) throws IOException {
        this.frames = new FrameScanner(device);
        this.model = model;
    }

    public void check(int bucketCount, int partitionCount) throws IOException {
        for (int bucketId = 0; bucketId < bucketCount; bucketId++) {
            for (SegmentId segment : frames.segments(bucketId)) {
                frames.visit(segment, this::collect);
            }
        }
        for (int id = 0; id < partitionCount; id++) {
            if (!model.isConcerned(id)) {
                compare(id, found.getOrDefault(id, List.of()), model.eventsIn(id));
            }
        }
    }

    private void collect(FrameReader frame) {
        if (!frame.kind().isLogEntry()) {
            return;
        }
        List<StoredEvent> events =
                found.computeIfAbsent(frame.partitionId(), _ -> new ArrayList<>());
        int partitionId = frame.partitionId();
        if (frame.kind() == FrameKind.GONE && !model.isConcerned(partitionId)) {
            for (long sequence = frame.firstSequence();
                    sequence < frame.endSequence();
                    sequence++) {
                requireExpired(partitionId, sequence);
                events.add(model.eventsIn(partitionId).get((int) sequence).withoutContent());
            }
        }
        while (frame.nextEvent()) {
            if (frame.isExpired() && !model.isConcerned(partitionId)) {
                requireExpired(partitionId, frame.partitionSequence());
            }
            events.add(eventAt(frame));
        }
    }

    private void requireExpired(int partitionId, long sequence) {
        if (!model.isExpired(partitionId, sequence)) {
            fail("sequence %d of partition %d is gone without an order", sequence, partitionId);
        }
    }

    /** Returns the reader's current event, without its content. */
    public static StoredEvent eventAt(FrameReader frame) {
        return new StoredEvent(
                new EventId(
                        frame.eventIdMostSignificantBits(), frame.eventIdLeastSignificantBits()),
                frame.partitionKey(),
                frame.partitionId(),
                frame.partitionSequence(),
                StreamId.ofUtf8(frame.streamIdBytes()).toString(),
                frame.streamVersion(),
                frame.timestampNanos(),
                "",
                "",
                "");
    }

    private static void compare(
            int partitionId, List<StoredEvent> inFrames, List<StoredEvent> expected) {
        for (int i = 0; i < Math.min(inFrames.size(), expected.size()); i++) {
            if (!ModelChecker.matches(inFrames.get(i), expected.get(i).withoutContent())) {
                fail("frames hold %s where %s should be", inFrames.get(i), expected.get(i));
            }
        }
        if (inFrames.size() != expected.size()) {
            fail(
                    "frames of partition %d hold %d events, not %d",
                    partitionId, inFrames.size(), expected.size());
        }
    }
}
