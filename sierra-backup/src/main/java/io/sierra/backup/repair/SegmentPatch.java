package io.sierra.backup.repair;

import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.BackupTarget;
import io.sierra.storage.check.StoreCheckFinding.Loss;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;

/**
 * Replacement bytes for the file offsets {@code start} to {@code end} (exclusive) of a segment.
 *
 * @param events the events that the bytes restore, by partition
 * @param givenUp the events that LOST frames in the bytes stand for, accepted before the backup
 */
record SegmentPatch(
        long start, long end, Bytes bytes, Source source, List<Loss> events, List<Loss> givenUp) {
    sealed interface Source {
        /** Bytes taken from a backup or derived from the log; {@code name} is for the report. */
        record Copy(String name) implements Source {}

        /** Bytes that the repair generates because no copy has the data. */
        enum Generated implements Source {
            /** Frames that replace discarded data, and are listed in the report. */
            GIVEN_UP,

            /** A filler over an intact entry that is not provably in the log; also listed. */
            GIVEN_UP_READABLE,
            /** Bookkeeping, such as a header or a filler, which the report omits. */
            MARK,
            /** A marker that the rest of the log is unknown. */
            UNKNOWN_END
        }
    }

    interface Bytes {
        /** Fills {@code target} with the bytes that start at this offset of the segment. */
        void read(ByteBuffer target, long fileOffset) throws IOException;
    }

    SegmentPatch {
        events = List.copyOf(events);
        givenUp = List.copyOf(givenUp);
    }

    SegmentPatch(long start, long end, Bytes bytes, Source source) {
        this(start, end, bytes, source, List.of(), List.of());
    }

    /** Creates a patch that writes a whole buffer at the offset {@code start}. */
    static SegmentPatch of(ByteBuffer bytes, long start, Source source) {
        return new SegmentPatch(
                start,
                start + bytes.capacity(),
                (target, offset) ->
                        target.put(bytes.slice((int) (offset - start), target.remaining())),
                source);
    }

    static SegmentPatch zeros(long start, long end, Source source) {
        return new SegmentPatch(
                start, end, (target, _) -> target.put(new byte[target.remaining()]), source);
    }

    /** Creates the patches that end a file's log at {@code end}, and mark the rest as unknown. */
    static List<SegmentPatch> unknownEnd(SegmentId segment, long end, long lengthBytes) {
        ByteBuffer mark =
                ByteBuffer.allocate(FrameReader.HEADER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
        new FrameEncoder().encodeUnknownEndMarker(mark, new FrameStamp(segment, end, end, 0));
        return List.of(
                zeros(end, Math.max(end, lengthBytes), Source.Generated.UNKNOWN_END),
                of(mark, end, Source.Generated.UNKNOWN_END));
    }

    static String describeUnknownEnd(BackupTarget target, SegmentCopy copy) {
        return "%s ends at offset %d: any later data is not in the given backups"
                .formatted(target.describe(copy), copy.lengthBytes());
    }

    static Bytes bytesOf(BackupTarget target, SegmentCopy copy) {
        return (bytes, offset) -> {
            try (DeviceFile file = target.open(copy)) {
                file.read(bytes, offset);
            }
            if (bytes.hasRemaining()) {
                throw new IOException(copy.file() + " was truncated during the repair");
            }
        };
    }

    /** Returns true if the patch records an accepted loss, whether new or from its backup. */
    boolean isOfAcceptedLoss() {
        return (source instanceof Source.Generated && source != Source.Generated.UNKNOWN_END)
                || !givenUp.isEmpty();
    }

    boolean overlaps(long from, long to) {
        return start < to && from < end;
    }
}
