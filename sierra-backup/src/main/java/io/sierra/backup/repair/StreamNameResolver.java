package io.sierra.backup.repair;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.LongConsumer;

/** Resolves the stream keys in indexes to stream ids, by scanning the surviving events. */
final class StreamNameResolver {
    private final Map<StreamKey, String> names = new HashMap<>();

    StreamNameResolver(
            StoreFiles store, int bucketId, Collection<StreamKey> keys, LongConsumer bytesRead)
            throws IOException {
        Set<StreamKey> left = new HashSet<>(keys);
        for (SegmentFile segment : store.segments(bucketId)) {
            if (segment.hasFrames() && !left.isEmpty()) {
                find(store, segment, left, bytesRead);
            }
        }
    }

    private void find(
            StoreFiles store, SegmentFile segment, Set<StreamKey> left, LongConsumer bytesRead)
            throws IOException {
        try (FrameWalk frames = store.walkFrames(segment, bytesRead)) {
            while (!left.isEmpty() && frames.nextValid()) {
                if (frames.frame().kind().hasEvents()) {
                    find(frames.frame(), left);
                }
            }
        }
    }

    private void find(FrameReader frame, Set<StreamKey> left) {
        while (!left.isEmpty() && frame.nextEvent()) {
            StreamId stream = frame.streamId();
            StreamKey key = StreamKey.of(stream, frame.partitionId());
            if (left.remove(key)) {
                names.put(key, "'" + stream + "'");
            }
        }
    }

    /** Returns the stream id in quotes, or a description with the key if the id is unknown. */
    String nameOf(StreamKey key) {
        return names.getOrDefault(
                key, "with unknown name, key %016x%016x,".formatted(key.high(), key.low()));
    }
}
