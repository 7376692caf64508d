package io.sierra.storage.check;

import io.sierra.storage.check.SegmentFile.Kind;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.write.SyncedLogPosition;
import java.io.IOException;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Decides up to which offset the scrub (the background corruption check) reads a segment. A server
 * reads its open segment up to the synced end, and so notices even the loss of the last frames.
 * Another process must find the end in the file, as {@code verify} does.
 *
 * @param durableEnds returns a bucket's current durable end; null outside the server
 */
record ScrubEndOffsetResolver(
        StoreFiles files, @Nullable IntFunction<SyncedLogPosition> durableEnds) {

    /** Returns the part to read now, for a segment that may have been listed hours ago. */
    SegmentFile of(SegmentFile listed) throws IOException {
        if (durableEnds == null || listed.hasSuccessor()) {
            return listed;
        }
        SegmentId id = listed.id();
        SyncedLogPosition durable = durableEnds.apply(id.bucketId());
        if (id.segmentNumber() < durable.segmentNumber()) {
            return with(listed, Kind.SEALED, files.dataEndOffset(id));
        }
        if (id.segmentNumber() > durable.segmentNumber()) {
            return with(listed, Kind.NOT_BEGUN, SegmentFile.UNKNOWN_END);
        }
        return files.device().exists(id.dataFile())
                ? with(listed, Kind.OPEN, durable.fileOffset())
                : with(listed, Kind.MISSING, SegmentFile.UNKNOWN_END);
    }

    /** Returns true if the writer may have added frames after the part that {@link #of} chose. */
    static boolean endsAtDurableEnd(SegmentFile part) {
        return part.kind() == Kind.OPEN && part.dataEnd() != SegmentFile.UNKNOWN_END;
    }

    private static SegmentFile with(SegmentFile segment, Kind kind, long dataEnd) {
        return new SegmentFile(
                segment.id(), kind, dataEnd, segment.lengthBytes(), segment.indexFiles());
    }
}
