package io.sierra.storage.index;

import io.sierra.storage.index.IndexComparingDevice.DifferenceException;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Verifies a bucket's index files against their expected contents. It needs no {@link BucketIndex},
 * and can run while a server uses the files. Not thread-safe.
 */
public final class IndexCheck {
    private final Device device;
    private final String bucketDirectory;

    /** Creates a check for a bucket, whose directory holds {@code segments/} and {@code runs/}. */
    public IndexCheck(Device device, String bucketDirectory) {
        this.device = device;
        this.bucketDirectory = bucketDirectory;
    }

    /**
     * A defect in an index file.
     *
     * @param fileOffset position of the defect; 0 if the file is missing or misplaced
     * @param missing true if the file does not exist
     */
    public record Problem(String path, long fileOffset, String text, boolean missing) {}

    /** Result of {@link #add} for an event that has the next version of its stream. */
    public static final long FITS = -1;

    /**
     * Adds an event to an index, even if earlier versions are missing without a recorded loss.
     *
     * @return {@link #FITS}, or else the expected stream version; a duplicate version is not added
     */
    public static long add(OpenIndex index, IndexInputSink.Event event) {
        int partitionId = event.partitionId();
        long version = index.streams().lastNumber(event.streamKeyHigh(), event.streamKeyLow());
        boolean isDuplicate = version >= 0 && event.streamVersion() <= version;
        if (isDuplicate) {
            return version + 1;
        }
        boolean followsGap =
                version >= 0
                        && event.streamVersion() != version + 1
                        && !index.hasLostEvents(partitionId);
        long sequence =
                index.partitions().lastNumber(IndexHash.ofPartition(partitionId), partitionId);
        boolean partitionHasGap =
                sequence >= 0
                        && event.partitionSequence() != sequence + 1
                        && !index.followsLoss(partitionId, event.partitionSequence());
        if (followsGap || partitionHasGap) {
            index.addAfterGap(event);
        } else {
            index.accept(event);
        }
        return followsGap ? version + 1 : FITS;
    }

    /** Adds a range of permanently lost events, unless an unexplained gap precedes it. */
    public static void add(OpenIndex index, IndexInputSink.Loss loss) {
        int partitionId = loss.partitionId();
        long last = index.partitions().lastNumber(IndexHash.ofPartition(partitionId), partitionId);
        if (last < 0
                || loss.firstSequence() == last + 1
                || index.followsLoss(partitionId, loss.firstSequence())) {
            index.accept(loss);
        }
    }

    /** Compares a sealed segment's index files, byte by byte, with the index of its frames. */
    public List<Problem> verifySegmentIndex(TemporarySegmentIndex index, long dataLengthBytes)
            throws IOException {
        return verifySegmentIndex(
                index.segmentNumber(), id -> index.write(comparingWith(id), id, dataLengthBytes));
    }

    /** Checks that a segment's possibly stale index files cover its {@link StaleIndexCheck}. */
    public List<Problem> verifyStaleIndex(TemporarySegmentIndex index) throws IOException {
        int segment = index.segmentNumber();
        SegmentRange range = new SegmentRange(segment, segment);
        List<Problem> problems = verifyChecksums(range, IndexFileId.NO_PART, _ -> {});
        if (!problems.isEmpty()) return problems;
        try (IndexFileMapper sources = new IndexFileMapper(this)) {
            for (IndexFile file : sources.map(device, range, IndexFileId.NO_PART).values()) {
                if (!StaleIndexCheck.coversAllEntries(file, index)) {
                    problems.add(
                            problem(
                                    file.header().id(),
                                    0,
                                    "lacks entries for frames in segment " + segment));
                }
            }
        } catch (NoSuchFileException _) {
            problems.add(missing(idOf(IndexKind.EVENT, segment, segment)));
        } catch (CorruptIndexException e) {
            problems.add(problem(e.file(), 0, String.valueOf(e.getMessage())));
        }
        return problems;
    }

    private List<Problem> verifySegmentIndex(int segment, FileWriteAction writing)
            throws IOException {
        List<Problem> problems = new ArrayList<>();
        for (IndexKind kind : IndexKind.values()) {
            compare(idOf(kind, segment, segment), writing).ifPresent(problems::add);
        }
        return problems;
    }

    /** Writes the index of a segment to another device. */
    public void writeSegmentIndex(Device target, TemporarySegmentIndex index, long dataLengthBytes)
            throws IOException {
        int segment = index.segmentNumber();
        target.createDirectories(directoryOf(new SegmentRange(segment, segment)));
        for (IndexKind kind : IndexKind.values()) {
            index.write(
                    new IndexBuilder(target, () -> false),
                    idOf(kind, segment, segment),
                    dataLengthBytes);
        }
    }

    /** Returns the runs that have a directory, complete or not, longest first. */
    public List<SegmentRange> mergedIndexRanges() throws IOException {
        return IndexPaths.listRuns(device, bucketDirectory);
    }

    /**
     * Opens a run and checks its internal consistency: checksums, entry order, and that the header,
     * filter and postings match the entries. Adds a valid run to {@code sources}.
     *
     * @param bytesRead receives the byte count of each read
     * @return the run, or null if defects were added to {@code problems}
     */
    public @Nullable VerifiedMergedIndex openAndVerify(
            SegmentRange run,
            MergedIndexView sources,
            List<Problem> problems,
            LongConsumer bytesRead)
            throws IOException {
        problems.addAll(verifyChecksums(run, bytesRead));
        if (!problems.isEmpty()) return null;
        try {
            Map<IndexKind, IndexFile> files = sources.map(device, run, IndexFileId.NO_PART);
            VerifiedMergedIndex checked = new VerifiedMergedIndex(run, files);
            for (IndexFile file : files.values()) {
                compare(file.header().id(), id -> comparingWith(id).write(id, List.of(file), 0))
                        .ifPresent(problems::add);
            }
            if (!problems.isEmpty()) return null;
            sources.add(checked);
            return checked;
        } catch (NoSuchFileException _) {
            problems.add(missing(idOf(IndexKind.EVENT, run.first(), run.last())));
        } catch (CorruptIndexException e) {
            problems.add(problem(e.file(), 0, String.valueOf(e.getMessage())));
        }
        return null;
    }

    /** Creates the problem report for a run whose entries do not match a segment's frames. */
    public Problem mismatchProblem(SegmentRange run, int segment) {
        return new Problem(
                directoryOf(run),
                0,
                "the entries do not match the frames in segment " + segment,
                false);
    }

    private interface FileWriteAction {
        void run(IndexFileId id) throws IOException;
    }

    private Optional<Problem> compare(IndexFileId id, FileWriteAction writing) throws IOException {
        try {
            Optional<Problem> headerMismatch = headerProblem(id);
            if (headerMismatch.isPresent()) {
                return headerMismatch;
            }
            writing.run(id);
            return Optional.empty();
        } catch (NoSuchFileException _) {
            return Optional.of(missing(id));
        } catch (DifferenceException e) {
            return Optional.of(problem(id, e.fileOffset(), String.valueOf(e.getMessage())));
        }
    }

    private Problem problem(IndexFileId id, long fileOffset, String text) {
        return isDeleted(id) ? missing(id) : new Problem(id.path(), fileOffset, text, false);
    }

    /** Returns true if the file no longer exists, because a running server has merged it. */
    private boolean isDeleted(IndexFileId id) {
        try {
            return !device.exists(id.path());
        } catch (IOException _) {
            return false;
        }
    }

    private static Problem missing(IndexFileId id) {
        return new Problem(id.path(), 0, "is missing", true);
    }

    private Optional<Problem> headerProblem(IndexFileId id) throws IOException {
        try (DeviceFile file = device.openForReading(id.path())) {
            ByteBuffer header = ByteBuffer.allocate(IndexFileHeader.LENGTH);
            file.read(header, 0);
            return IndexFileHeader.problem(id, MemorySegment.ofBuffer(header.flip()), file.size())
                    .map(text -> problem(id, 0, text));
        }
    }

    /** Returns a builder that compares its output with a file, whose id time may be unknown. */
    private IndexBuilder comparingWith(IndexFileId id) throws IOException {
        IndexBuilder builder = new IndexBuilder(new IndexComparingDevice(device), () -> false);
        try (DeviceFile file = device.openForReading(id.path())) {
            ByteBuffer time = ByteBuffer.allocate(Long.BYTES).order(ByteOrder.LITTLE_ENDIAN);
            file.read(time, IndexFileHeader.NEWEST_ID_TIME_OFFSET);
            return time.getLong(0) == EventIdTimestamp.UNKNOWN ? builder.withoutIdTimes() : builder;
        }
    }

    /**
     * Verifies only the headers and block checksums of a segment's or run's index files.
     *
     * @param bytesRead receives the byte count of each read, and may block to throttle the check
     */
    public List<Problem> verifyChecksums(SegmentRange run, LongConsumer bytesRead)
            throws IOException {
        return verifyChecksums(run, IndexFileId.NO_PART, bytesRead);
    }

    /** Verifies the header and the block checksums of one index file. */
    public Optional<Problem> verifyFile(String path) throws IOException {
        Optional<IndexFileId> id = IndexFileId.parse(bucketDirectory, path);
        return id.isEmpty()
                ? Optional.of(new Problem(path, 0, "is not an index file", false))
                : headerProblem(id.get()).or(() -> blockProblem(id.get(), _ -> {}));
    }

    private List<Problem> verifyChecksums(SegmentRange range, int part, LongConsumer bytesRead)
            throws IOException {
        List<Problem> problems = new ArrayList<>();
        for (IndexKind kind : IndexKind.values()) {
            IndexFileId id = idOf(kind, range, part);
            try {
                headerProblem(id).or(() -> blockProblem(id, bytesRead)).ifPresent(problems::add);
            } catch (NoSuchFileException _) {
                problems.add(missing(id));
            }
        }
        return problems;
    }

    /** Receives the entries of a partition or stream index. */
    @FunctionalInterface
    public interface NumberVisitor {
        /** Receives a sequence or version and its frame offset; keyLow may be a partition id. */
        void visit(long keyHigh, long keyLow, long number, long fileOffset);
    }

    /**
     * Visits a segment's index entries without reading its frames: for each table, all partition
     * sequences and then all stream versions, each sorted by key and number.
     *
     * @return true if one table covers the segment; false if the tables of its parts were visited
     */
    public boolean visitSegmentEntries(int segment, NumberVisitor sequences, NumberVisitor versions)
            throws IOException {
        SegmentRange own = new SegmentRange(segment, segment);
        List<SegmentRange> candidates = new ArrayList<>(List.of(own));
        candidates.addAll(IndexPaths.listRuns(device, bucketDirectory).reversed());
        for (SegmentRange candidate : candidates) {
            if (candidate.contains(segment)
                    && visitTable(candidate, IndexFileId.NO_PART, segment, sequences, versions)) {
                return true;
            }
        }
        for (SegmentPart part :
                new RecoveryBookmarkFiles(device, bucketDirectory, segment).parts()) {
            var _ = visitTable(own, part.number(), segment, sequences, versions);
        }
        return false;
    }

    /** Visits one table's entries for a segment; returns false if a file is missing or corrupt. */
    private boolean visitTable(
            SegmentRange range,
            int part,
            int segment,
            NumberVisitor sequences,
            NumberVisitor versions)
            throws IOException {
        if (!verifyChecksums(range, part, _ -> {}).isEmpty()) return false;
        try (IndexFileMapper sources = new IndexFileMapper(this)) {
            for (var file : sources.map(device, range, part).entrySet()) {
                switch (file.getKey()) {
                    case EVENT -> {}
                    case PARTITION ->
                            new PositionIndexFile(file.getValue()).forEach(segment, sequences);
                    case STREAM ->
                            new PositionIndexFile(file.getValue()).forEach(segment, versions);
                }
            }
        }
        return true;
    }

    /** Verifies each block's checksum. Reads are aligned to {@link Device#MAX_BLOCK_BYTES}. */
    private Optional<Problem> blockProblem(IndexFileId id, LongConsumer bytesRead) {
        long number = 0;
        try (Arena arena = Arena.ofConfined();
                DeviceFile file = device.openUncachedForReading(id.path())) {
            ByteBuffer block =
                    arena.allocate(IndexBlock.LENGTH, Device.MAX_BLOCK_BYTES)
                            .asByteBuffer()
                            .order(ByteOrder.LITTLE_ENDIAN);
            while (true) {
                int count = file.read(block.clear(), number * IndexBlock.LENGTH);
                if (count == 0) {
                    return Optional.empty();
                }
                int payload = count - IndexBlock.TRAILER_LENGTH;
                int expected = block.getInt(payload);
                int actual = IndexBlock.checksum(id.seed(), number, block.flip().limit(payload));
                if (actual != expected) {
                    return Optional.of(
                            problem(
                                    id,
                                    number * IndexBlock.LENGTH,
                                    "checksum of the block should be %08x but is %08x"
                                            .formatted(expected, actual)));
                }
                bytesRead.accept(count);
                number++;
            }
        } catch (IOException e) {
            String text = String.valueOf(e.getMessage());
            return Optional.of(problem(id, number * IndexBlock.LENGTH, text));
        }
    }

    String directoryOf(SegmentRange range) {
        return IndexPaths.directory(bucketDirectory, range.first(), range.last());
    }

    IndexFileId idOf(IndexKind kind, SegmentRange range, int part) {
        return new IndexFileId(bucketDirectory, kind, range.first(), range.last(), part);
    }

    private IndexFileId idOf(IndexKind kind, int firstSegment, int lastSegment) {
        return new IndexFileId(bucketDirectory, kind, firstSegment, lastSegment);
    }
}
