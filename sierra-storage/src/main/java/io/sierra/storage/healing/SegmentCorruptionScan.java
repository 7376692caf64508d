package io.sierra.storage.healing;

import io.sierra.storage.bucket.HealableBucket;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileWindow;
import io.sierra.storage.io.FrameLayout;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.ValidFrameFinder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The result of scanning a segment for corruption: its corrupt byte ranges, and the intact log
 * entries of each partition. Takes two bytes of heap per entry.
 */
final class SegmentCorruptionScan {
    /** After this many corrupt ranges, the rest of the segment counts as corrupt. */
    private static final int MAX_RANGES = 4_096;

    private final SegmentId segment;
    private final List<CorruptRange> corruption = new ArrayList<>();
    private final Map<Integer, List<HashChainFragment>> fragments = new HashMap<>();
    private @Nullable SegmentHeader header;
    private @Nullable List<Position> checkpoint;
    private @Nullable String problem;
    private long dataEnd;
    private long lostNumbers;
    private boolean hasLoss;
    private boolean isMissing;

    private SegmentCorruptionScan(SegmentId segment) {
        this.segment = segment;
    }

    /**
     * Scans a segment.
     *
     * @param dataEnd the end of the frames, or {@link FrameWalk#UNKNOWN_END}
     */
    static SegmentCorruptionScan of(
            HealableBucket bucket, int number, long dataEnd, boolean bypassesCache)
            throws IOException {
        SegmentCorruptionScan scan = new SegmentCorruptionScan(bucket.segmentId(number));
        Device device = bucket.device();
        String path = scan.segment.dataFile();
        if (bucket.isSegmentMissing(number)) {
            scan.isMissing = true;
            scan.dataEnd = dataEnd;
            scan.addCorruption(
                    SegmentHeader.LENGTH_BYTES, dataEnd, device.describe(path) + " is missing");
            return scan;
        }
        DeviceFile file =
                bypassesCache ? device.openUncachedForReading(path) : device.openForReading(path);
        try (ValidFrameFinder search = new ValidFrameFinder(scan.segment, file)) {
            scan.readHeader(search, bucket.files().storeId());
            scan.readFrames(FrameWalk.upTo(search, dataEnd), dataEnd);
        }
        return scan;
    }

    /** Scans a segment up to the end that its successor or its writer knows, if any. */
    static SegmentCorruptionScan of(HealableBucket bucket, int number) throws IOException {
        HealableBucket.OpenSegment open = bucket.openSegment();
        long dataEnd = open.dataEnd();
        if (number < open.number()) {
            SegmentHeader next = bucket.headerOf(number + 1);
            dataEnd = next == null ? FrameWalk.UNKNOWN_END : next.previousDataEnd();
        }
        return of(bucket, number, dataEnd, /* bypassesCache= */ false);
    }

    private void readHeader(ValidFrameFinder search, UUID storeId) throws IOException {
        FileWindow window = search.window();
        String file = search.frame().fileName();
        try {
            if (!window.tryLoad(0, SegmentHeader.LENGTH_BYTES)) {
                throw new CorruptSegmentException(file + ": the header is truncated");
            }
            SegmentHeader found =
                    SegmentHeader.decode(window.bytes().asByteBuffer(), segment, file);
            if (!found.belongsToStore(storeId)) {
                throw new CorruptSegmentException(file + " belongs to another store");
            }
            header = found;
        } catch (CorruptSegmentException e) {
            String unreadable = window.readErrorIn(0, SegmentHeader.LENGTH_BYTES);
            problem = unreadable == null ? e.getMessage() : unreadable;
        }
    }

    private void readFrames(FrameWalk frames, long knownEnd) throws IOException {
        Map<Integer, HashChainFragment> current = new HashMap<>();
        while (corruption.size() < MAX_RANGES && frames.next()) {
            CorruptRange range = frames.corruptRange();
            if (range != null) {
                addCorruption(range);
                current.clear();
            } else if (frames.frame().kind() == FrameKind.CHECKPOINT) {
                checkpoint = frames.frame().checkpoint();
            } else if (frames.frame().kind().isLogEntry()) {
                addEntry(frames.frame(), current);
            }
        }
        dataEnd = Math.max(knownEnd, frames.fileOffset());
        if (corruption.size() == MAX_RANGES && knownEnd == FrameWalk.UNKNOWN_END) {
            dataEnd = FrameLayout.align(frames.frameFinder().lengthBytes());
        }
        if (frames.fileOffset() < dataEnd) {
            addCorruption(frames.fileOffset(), dataEnd, corruption.getLast().problem());
        }
    }

    private void addEntry(FrameReader entry, Map<Integer, HashChainFragment> current) {
        HashChainFragment fragment = current.get(entry.partitionId());
        if (fragment != null && fragment.isContinuedBy(entry)) {
            fragment.add(entry);
        } else {
            fragment = new HashChainFragment(entry);
            current.put(entry.partitionId(), fragment);
            fragments.computeIfAbsent(entry.partitionId(), _ -> new ArrayList<>()).add(fragment);
        }
        if (entry.kind() == FrameKind.LOST) {
            lostNumbers += entry.decodeRange().lostCount();
            hasLoss |= entry.isAcceptedLoss();
        }
    }

    private void addCorruption(long start, long end, String description) {
        addCorruption(new CorruptRange(number(), start, end, description, /* header= */ null));
    }

    private void addCorruption(CorruptRange range) {
        corruption.add(range);
        problem = problem == null ? range.problem() : problem;
    }

    SegmentId segment() {
        return segment;
    }

    int number() {
        return segment.segmentNumber();
    }

    /** Describes the first corruption; null if the header and all frames are intact. */
    @Nullable String problem() {
        return problem;
    }

    /** Returns the corrupt ranges after the header, in file order. */
    List<CorruptRange> corruptRanges() {
        return corruption;
    }

    boolean isCorruptAt(long fileOffset) {
        return corruption.stream()
                .anyMatch(range -> range.start() <= fileOffset && fileOffset < range.end());
    }

    /** Returns a partition's fragments in file order. */
    List<HashChainFragment> fragmentsOf(int partitionId) {
        return fragments.getOrDefault(partitionId, List.of());
    }

    @Nullable SegmentHeader header() {
        return header;
    }

    @Nullable List<Position> checkpoint() {
        return checkpoint;
    }

    /** Returns a partition's position in the checkpoint, or that of an empty log if it is lost. */
    Position startOf(int partitionId) {
        return HashChainFragment.positionIn(
                checkpoint == null ? List.of() : checkpoint, partitionId);
    }

    long dataEnd() {
        return dataEnd;
    }

    /** See {@link SegmentHeader#lostNumbers}. */
    long lostNumbers() {
        return lostNumbers;
    }

    /** Returns true if an intact frame records an accepted data loss. */
    boolean hasLoss() {
        return hasLoss;
    }

    boolean isMissing() {
        return isMissing;
    }
}
