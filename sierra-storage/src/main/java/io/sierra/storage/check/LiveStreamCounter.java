package io.sierra.storage.check;

import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.ValidFrameFinder;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Counts the streams whose last event has not expired. Reads the frames in batches and in file
 * order, because opening a segment for each expired stream takes milliseconds. Not thread-safe.
 */
final class LiveStreamCounter {
    /** Bounds the heap. */
    private static final int BATCH_STREAMS = 8_192;

    private final StoreFiles files;
    private final int bucketId;

    /** The streams of the current batch, by segment number and by the offset of their frame. */
    private final Map<Integer, Map<Long, List<LastEvent>>> batch = new TreeMap<>();

    private int batchSize;
    private long count;

    private record LastEvent(StreamKey stream, long version) {
        boolean isLiveIn(FrameReader frame) {
            for (frame.rewindEvents(); frame.nextEvent(); ) {
                if (frame.streamVersion() == version
                        && !frame.isExpired()
                        && StreamKey.of(frame.streamId(), frame.partitionId()).equals(stream)) {
                    return true;
                }
            }
            return false;
        }
    }

    LiveStreamCounter(StoreFiles files, int bucketId) {
        this.files = files;
        this.bucketId = bucketId;
    }

    /** Adds a stream whose last event cannot have expired. */
    void addLive() {
        count++;
    }

    /** Adds a stream, given its last version and the {@link FrameLocation} of that version. */
    void addIfLive(StreamKey stream, long version, long location) throws IOException {
        batch.computeIfAbsent(FrameLocation.segmentNumber(location), _ -> new TreeMap<>())
                .computeIfAbsent(FrameLocation.fileOffset(location), _ -> new ArrayList<>())
                .add(new LastEvent(stream, version));
        if (++batchSize == BATCH_STREAMS) {
            readBatch();
        }
    }

    /** Returns the number of live streams. A stream that ends in a corrupt frame is omitted. */
    long count() throws IOException {
        readBatch();
        return count;
    }

    private void readBatch() throws IOException {
        for (Map.Entry<Integer, Map<Long, List<LastEvent>>> segment : batch.entrySet()) {
            read(segment.getKey(), segment.getValue());
        }
        batch.clear();
        batchSize = 0;
    }

    private void read(int segment, Map<Long, List<LastEvent>> frames) throws IOException {
        try (ValidFrameFinder search = files.openFrameFinder(files.segmentId(bucketId, segment))) {
            for (Map.Entry<Long, List<LastEvent>> frame : frames.entrySet()) {
                if (search.validateAt(frame.getKey()) == FrameReader.Verdict.VALID) {
                    for (LastEvent event : frame.getValue()) {
                        count += event.isLiveIn(search.frame()) ? 1 : 0;
                    }
                }
            }
        } catch (NoSuchFileException _) {
            // The missing segment is reported separately.
        }
    }
}
