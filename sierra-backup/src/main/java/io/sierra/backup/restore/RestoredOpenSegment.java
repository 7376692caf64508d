package io.sierra.backup.restore;

import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.protocol.event.Deadline;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.ValidFrameFinder;
import java.io.IOException;

/**
 * The last segment of a restored bucket, to which the server will append. The restore only pads its
 * file, and the first startup indexes it.
 */
record RestoredOpenSegment(Device device, SegmentId segment, SegmentCopy copy) {
    /** Pads the file, which would look truncated if it ended exactly after an entry. */
    void pad() throws IOException {
        if (copy.corruptions().isEmpty()) {
            try (DeviceFile file = device.open(segment.dataFile())) {
                file.setSize(copy.lengthBytes() + FrameEncoder.lengthOfEmptyFrame());
                file.sync();
            }
        }
    }

    boolean hasDeadlineRecords() throws IOException {
        try (FrameWalk frames =
                FrameWalk.upTo(
                        new ValidFrameFinder(segment, device.openForReading(segment.dataFile())),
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
