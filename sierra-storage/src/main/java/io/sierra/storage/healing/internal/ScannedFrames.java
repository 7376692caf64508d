package io.sierra.storage.healing.internal;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileWindow;
import io.sierra.storage.io.internal.FrameLayout;
import io.sierra.storage.segment.Checkpoint.Position;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.DamagedRange;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.LostEntries;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads single frames of a scanned segment. Opens the file at the first read. */
final class ScannedFrames implements AutoCloseable {
    private final Device device;
    private final SegmentScan scan;
    private @Nullable FrameSearch search;

    ScannedFrames(Device device, SegmentScan scan) {
        this.device = device;
        this.scan = scan;
    }

    SegmentScan scan() {
        return scan;
    }

    /** Returns the frame that covers an index. Throws if the frame has changed since the scan. */
    FrameReader read(ChainFragment fragment, long logIndex) throws IOException {
        long offset = fragment.offsetOf(logIndex);
        FrameReader frame = search().frame();
        if (search().lookExactly(offset) != FrameReader.Verdict.VALID
                || !frame.kind().isLogEntry()
                || frame.partitionId() != fragment.start().partitionId()
                || logIndex < frame.logIndex()
                || logIndex > frame.lastLogIndex()) {
            throw new CorruptSegmentException(
                    "%s has changed at offset %d".formatted(frame.file(), offset));
        }
        return frame;
    }

    /**
     * Returns the last fragment before an offset in which an entry ends at the position, or null.
     */
    @Nullable ChainFragment find(Position position, long beforeOffset) throws IOException {
        long index = position.lastLogIndex();
        for (ChainFragment fragment : scan.fragmentsOf(position.partitionId()).reversed()) {
            if (fragment.firstOffset() < beforeOffset
                    && fragment.has(index)
                    && ChainFragment.isSame(
                            ChainFragment.positionAfter(read(fragment, index)), position)) {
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
        for (ChainFragment fragment : scan.fragmentsOf(run.partitionId()).reversed()) {
            long index = Math.min(fragment.end().lastLogIndex(), run.lastLogIndex() - 1);
            while (fragment.firstOffset() < beforeOffset
                    && index >= run.logIndex()
                    && fragment.has(index)) {
                FrameReader entry = read(fragment, index);
                if (entry.term() == run.term() && entry.lastLogIndex() == index) {
                    return ChainFragment.positionAfter(entry);
                }
                index = entry.logIndex() - 1;
            }
        }
        List<Position> checkpoint = scan.checkpoint();
        Position start =
                checkpoint == null ? null : ChainFragment.positionIn(checkpoint, run.partitionId());
        return start != null
                        && start.lastLogIndex() >= run.logIndex()
                        && start.lastLogIndex() < run.lastLogIndex()
                ? start
                : null;
    }

    /** Returns true if an entry has the intact header and the body checksum of a corrupt frame. */
    boolean isOriginalOf(DamagedRange corrupt, EncodedEntry entry) throws IOException {
        if (search().look(corrupt.start()) == FrameReader.Verdict.NO_FRAME) {
            return false;
        }
        FrameReader header = search().frame();
        ByteBuffer copy = ByteBuffer.wrap(entry.frame().clone()).order(ByteOrder.LITTLE_ENDIAN);
        new FrameEncoder()
                .restamp(
                        copy,
                        0,
                        new FrameStamp(
                                scan.segment(),
                                corrupt.start(),
                                header.durableEnd(),
                                header.watermark()));
        return copy.getInt(FrameLayout.HEADER_CHECKSUM_OFFSET) == header.storedHeaderChecksum()
                && copy.getInt(FrameLayout.BODY_CHECKSUM_OFFSET) == header.storedBodyChecksum();
    }

    private FrameSearch search() throws IOException {
        if (search == null) {
            DeviceFile file = device.openForReading(scan.segment().dataFile());
            search =
                    new FrameSearch(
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
