package io.sierra.storage.healing;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileWindow;
import io.sierra.storage.io.FrameLayout;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.ValidFrameFinder;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/**
 * Reads individual frames of a segment at the offsets that a {@link SegmentCorruptionScan} has
 * found. Opens the file at the first read.
 */
final class RandomAccessFrameReader implements AutoCloseable {
    private final Device device;
    private final SegmentCorruptionScan scan;
    private @Nullable ValidFrameFinder search;

    RandomAccessFrameReader(Device device, SegmentCorruptionScan scan) {
        this.device = device;
        this.scan = scan;
    }

    SegmentCorruptionScan scan() {
        return scan;
    }

    /** Returns the frame that covers an index. Throws if the frame has changed since the scan. */
    FrameReader read(HashChainFragment fragment, long logIndex) throws IOException {
        long offset = fragment.offsetOf(logIndex);
        FrameReader frame = search().frame();
        if (search().validateWithoutReadAhead(offset) != FrameReader.Verdict.VALID
                || !frame.kind().isLogEntry()
                || frame.partitionId() != fragment.start().partitionId()
                || logIndex < frame.logIndex()
                || logIndex > frame.lastLogIndex()) {
            throw new CorruptSegmentException(
                    "%s has changed at offset %d".formatted(frame.fileName(), offset));
        }
        return frame;
    }

    /**
     * Returns the last fragment before an offset in which an entry ends at the position, or null.
     */
    @Nullable HashChainFragment find(Position position, long beforeOffset) throws IOException {
        long index = position.lastLogIndex();
        for (HashChainFragment fragment : scan.fragmentsOf(position.partitionId()).reversed()) {
            if (fragment.firstOffset() < beforeOffset
                    && fragment.has(index)
                    && HashChainFragment.isSame(
                            HashChainFragment.positionAfter(read(fragment, index)), position)) {
                return fragment;
            }
        }
        return null;
    }

    /**
     * Returns the position after the last intact entry that lies within an expired run, or null.
     * Two entries with equal index and term are the same entry.
     */
    @Nullable Position lastWithin(LostEntries run, long beforeOffset) throws IOException {
        for (HashChainFragment fragment : scan.fragmentsOf(run.partitionId()).reversed()) {
            long index = Math.min(fragment.end().lastLogIndex(), run.lastLogIndex() - 1);
            while (fragment.firstOffset() < beforeOffset
                    && index >= run.logIndex()
                    && fragment.has(index)) {
                FrameReader entry = read(fragment, index);
                if (entry.term() == run.term() && entry.lastLogIndex() == index) {
                    return HashChainFragment.positionAfter(entry);
                }
                index = entry.logIndex() - 1;
            }
        }
        Position start = scan.startOf(run.partitionId());
        return start.lastLogIndex() >= run.logIndex() && start.lastLogIndex() < run.lastLogIndex()
                ? start
                : null;
    }

    /** Returns true if an entry has the intact header and the body checksum of a corrupt frame. */
    boolean isOriginalOf(CorruptRange corrupt, EncodedEntry entry) throws IOException {
        if (search().validateAt(corrupt.start()) == FrameReader.Verdict.NO_FRAME) {
            return false;
        }
        FrameReader header = search().frame();

        FrameStamp stamp =
                new FrameStamp(
                        scan.segment(),
                        corrupt.start(),
                        header.durableEndOffset(),
                        header.watermark());
        try (Arena arena = Arena.ofConfined()) {
            ByteBuffer copy =
                    arena.allocate(entry.lengthBytes())
                            .asByteBuffer()
                            .order(ByteOrder.LITTLE_ENDIAN);
            new FrameEncoder().updateStampAndChecksums(copy.put(0, entry.frame()), 0, stamp);
            return copy.getInt(FrameLayout.HEADER_CHECKSUM_OFFSET) == header.storedHeaderChecksum()
                    && copy.getInt(FrameLayout.BODY_CHECKSUM_OFFSET) == header.storedBodyChecksum();
        }
    }

    private ValidFrameFinder search() throws IOException {
        if (search == null) {
            DeviceFile file = device.openForReading(scan.segment().dataFile());
            search =
                    new ValidFrameFinder(
                            scan.segment(),
                            file.name(),
                            new FileWindow(file, _ -> {}, FileWindow.BLOCK_BYTES));
        }
        return search;
    }

    @Override
    public void close() throws IOException {
        if (search != null) {
            search.close();
        }
    }
}
