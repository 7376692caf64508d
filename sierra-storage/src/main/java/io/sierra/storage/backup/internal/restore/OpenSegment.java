package io.sierra.storage.backup.internal.restore;

import io.sierra.protocol.event.internal.Deadline;
import io.sierra.storage.backup.BackupManifest.SegmentCopy;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;

/** The last segment of a restored bucket, which startup indexes. */
record OpenSegment(Device device, SegmentId segment, SegmentCopy copy) {
    /** Pads the file, which would look truncated if it ended exactly after an entry. */
    void pad() throws IOException {
        if (copy.damages().isEmpty()) {
            try (DeviceFile file = device.open(segment.dataFile())) {
                file.setSize(copy.lengthBytes() + FrameEncoder.lengthOfEmpty());
                file.sync();
            }
        }
    }

    boolean hasDeadlineRecords() throws IOException {
        try (FrameWalk frames =
                FrameWalk.upTo(
                        new FrameSearch(segment, device.openForReading(segment.dataFile())),
                        copy.lengthBytes())) {
            while (frames.nextValid()) {
                if (hasDeadlineRecord(frames.frame())) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean hasDeadlineRecord(FrameReader frame) {
        while (frame.kind().hasEvents() && frame.nextEvent()) {
            if (!frame.isExpired() && Deadline.isRecordStream(frame.streamId())) {
                return true;
            }
        }
        return false;
    }
}
