package io.sierra.storage.segment;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileWindow;
import io.sierra.storage.io.PackedSegmentFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Verifies the header and the frames of a segment file. */
public final class SegmentVerifier {
    /** Maximum number of corrupt ranges reported for one file. */
    private static final int MAX_REPORTED_PROBLEMS = 20;

    private SegmentVerifier() {}

    /** Describes any corruption in a segment up to {@code lengthBytes}, under {@code name}. */
    public static List<String> verify(
            Device device, String path, SegmentId segment, String name, long lengthBytes)
            throws IOException {
        List<String> corruptions = new ArrayList<>();
        checkHeader(device, path, segment, name).ifPresent(corruptions::add);
        checkFrames(
                new ValidFrameFinder(segment, name, new FileWindow(open(device, path))),
                lengthBytes,
                corruptions);
        return corruptions;
    }

    /**
     * Like {@link #verify}, for a segment at its usual path. Bypasses the page cache if possible.
     */
    public static List<String> verifyOnDisk(Device device, SegmentId segment, long lengthBytes)
            throws IOException {
        String path = segment.dataFile();
        List<String> corruptions = new ArrayList<>();
        checkHeader(device, path, segment, path).ifPresent(corruptions::add);
        checkFrames(
                new ValidFrameFinder(
                        segment, path, new FileWindow(device.openUncachedForReading(path))),
                lengthBytes,
                corruptions);
        return corruptions;
    }

    private static void checkFrames(
            ValidFrameFinder search, long lengthBytes, List<String> corruptions)
            throws IOException {
        try (FrameWalk frames = FrameWalk.upTo(search, lengthBytes)) {
            while (corruptions.size() < MAX_REPORTED_PROBLEMS && frames.next()) {
                CorruptRange corruption = frames.corruptRange();
                if (corruption != null) {
                    corruptions.add(corruption.problem());
                }
            }
        }
    }

    /** Opens a segment file that may be packed even though it has a temporary name. */
    private static DeviceFile open(Device device, String path) throws IOException {
        return PackedSegmentFile.wrapIfPacked(device.openForReading(path));
    }

    private static Optional<String> checkHeader(
            Device device, String path, SegmentId segment, String name) throws IOException {
        try (DeviceFile file = open(device, path)) {
            ByteBuffer head = ByteBuffer.allocate(SegmentHeader.LENGTH_BYTES);
            file.read(head, 0);
            SegmentHeader.decode(head, segment, name);
            return Optional.empty();
        } catch (CorruptSegmentException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }
}
