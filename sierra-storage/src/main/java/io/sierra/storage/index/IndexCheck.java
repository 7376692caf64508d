package io.sierra.storage.index;

import io.sierra.storage.index.ComparingDevice.DifferenceException;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.LostEntries;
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
 * Checks the index files of one bucket against their expected contents, without a {@link
 * BucketIndex} and beside one that is in use. For one thread.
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
     * Defect of an index file.
     *
     * @param fileOffset place of the defect; 0 if the file is missing or belongs elsewhere
     * @param missing whether there is no such file
     */
    public record Problem(String path, long fileOffset, String text, boolean missing) {}

    /** A run: merged indexes of several segments. */
    public record Run(int firstSegment, int lastSegment) {}

    /** Result of {@link #add} for an event whose version fits its stream. */
    public static final long FITS = -1;

    /**
     * Adds an event to an index even if there is a gap before it that no accepted loss explains.
     *
     * @return {@link #FITS}, or the version that should have come next in the stream; a repeated
     *     event is left out then
     */
    public static long add(OpenIndex index, EventSink.Event event) {
        int partitionId = event.partitionId();
        long version = index.streams().lastNumber(event.streamKeyHigh(), event.streamKeyLow());
        boolean again = version >= 0 && event.streamVersion() <= version;
        if (again) {
            return version + 1;
        }
        boolean isBehindGap =
                version >= 0
                        && event.streamVersion() != version + 1
                        && !index.hasLostEvents(partitionId);
        long sequence =
                index.partitions().lastNumber(IndexHash.ofPartition(partitionId), partitionId);
        boolean isPartitionBehindGap =
                sequence >= 0
                        && event.partitionSequence() != sequence + 1
                        && !index.isBehindLoss(partitionId, event.partitionSequence());
        if (isBehindGap || isPartitionBehindGap) {
            index.addBehindGap(event);
        } else {
            index.accept(event);
        }
        return isBehindGap ? version + 1 : FITS;
    }

    /** Adds permanently lost events, unless others are missing before them. */
    public static void add(OpenIndex index, EventSink.Loss loss) {
        int partitionId = loss.partitionId();
        long last = index.partitions().lastNumber(IndexHash.ofPartition(partitionId), partitionId);
        if (last < 0
                || loss.firstSequence() == last + 1
                || index.isBehindLoss(partitionId, loss.firstSequence())) {
            index.accept(loss);
        }
    }

    /**
     * Compares the files of a sealed segment with an index in memory.
     *
     * @deprecated that of a long segment does not fit there: use a {@link ScannedIndex}
     */
    @Deprecated
    public List<Problem> compareSegment(OpenIndex index, long dataLengthBytes) throws IOException {
        return compareSegment(
                index.segmentNumber(), id -> comparing(_ -> {}).write(id, index, dataLengthBytes));
    }

    /** Compares the files of a sealed segment, byte by byte, with an index of its frames. */
    public List<Problem> compareSegment(ScannedIndex index, long dataLengthBytes)
            throws IOException {
        return compareSegment(
                index.segmentNumber(), id -> index.write(comparing(_ -> {}), id, dataLengthBytes));
    }

    /** Checks files of a sealed segment that may be stale, see {@link LiveEntries}. */
    public List<Problem> compareStale(ScannedIndex index) throws IOException {
        int segment = index.segmentNumber();
        SegmentRange range = new SegmentRange(segment, segment);
        List<Problem> problems = verifyChecksums(range, IndexFileId.NO_PART, _ -> {});
        if (!problems.isEmpty()) return problems;
        try (Sources sources = new Sources(this)) {
            for (IndexFile file : sources.map(device, range, IndexFileId.NO_PART).values()) {
                if (!LiveEntries.areIn(file, index)) {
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

    private List<Problem> compareSegment(int segment, Writing writing) throws IOException {
        List<Problem> problems = new ArrayList<>();
        for (IndexKind kind : IndexKind.values()) {
            compare(idOf(kind, segment, segment), writing).ifPresent(problems::add);
        }
        return problems;
    }

    /**
     * Writes an index in memory to another device, which has its directory.
     *
     * @deprecated that of a long segment does not fit there: use a {@link ScannedIndex}
     */
    @Deprecated
    public void writeSegment(Device target, OpenIndex index, long dataLengthBytes)
            throws IOException {
        for (IndexKind kind : IndexKind.values()) {
            IndexFileId id = idOf(kind, index.segmentNumber(), index.segmentNumber());
            new IndexBuilder(target, () -> false).write(id, index, dataLengthBytes);
        }
    }

    /** Writes the index of a segment to another device. */
    public void writeSegment(Device target, ScannedIndex index, long dataLengthBytes)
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

    /** Runs that have a directory, whole or not; the longest first. */
    public List<Run> runs() throws IOException {
        return IndexPaths.listRuns(device, bucketDirectory).stream()
                .map(range -> new Run(range.first(), range.last()))
                .toList();
    }

    /**
     * Checks a run in itself: checksums, the order of its entries, and that header, filter and
     * postings are those of these entries.
     *
     * @param sources get the run if it is good
     * @param problems take what is wrong
     * @param bytesRead takes the number of bytes of the run after each read
     * @return null if something is wrong
     */
    public @Nullable CheckedRun open(
            Run run, Sources sources, List<Problem> problems, LongConsumer bytesRead)
            throws IOException {
        problems.addAll(verifyChecksums(run, bytesRead));
        if (!problems.isEmpty()) return null;
        SegmentRange range = new SegmentRange(run.firstSegment(), run.lastSegment());
        try {
            Map<IndexKind, IndexFile> files = sources.map(device, range, IndexFileId.NO_PART);
            CheckedRun checked = new CheckedRun(range, files);
            for (IndexFile file : files.values()) {
                compare(file.header().id(), id -> comparing(_ -> {}).write(id, List.of(file), 0))
                        .ifPresent(problems::add);
            }
            if (!problems.isEmpty()) return null;
            sources.add(checked);
            return checked;
        } catch (NoSuchFileException _) {
            problems.add(missing(idOf(IndexKind.EVENT, range.first(), range.last())));
        } catch (CorruptIndexException e) {
            problems.add(problem(e.file(), 0, String.valueOf(e.getMessage())));
        }
        return null;
    }

    /**
     * Finds the problems of a run.
     *
     * @deprecated segments keep no indexes to compare their run with: this checks it in itself, as
     *     {@link #open} does
     */
    @Deprecated
    public List<Problem> compareRun(Run run, LongConsumer bytesRead) throws IOException {
        List<Problem> problems = new ArrayList<>();
        try (Sources sources = new Sources(this)) {
            var _ = open(run, sources, problems, bytesRead);
        }
        return problems;
    }

    /** The problem of a run that has other entries than the frames of a segment give. */
    public Problem differenceOf(SegmentRange run, int segment) {
        return new Problem(
                directoryOf(run),
                0,
                "the entries do not match the frames in segment " + segment,
                false);
    }

    private interface Writing {
        void run(IndexFileId id) throws IOException;
    }

    private Optional<Problem> compare(IndexFileId id, Writing writing) throws IOException {
        try {
            Optional<Problem> notThisFile = headerProblem(id);
            if (notThisFile.isPresent()) {
                return notThisFile;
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
        return isGone(id) ? missing(id) : new Problem(id.path(), fileOffset, text, false);
    }

    /** Whether the file is deleted: a server has merged it. */
    private boolean isGone(IndexFileId id) {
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

    private IndexBuilder comparing(LongConsumer bytesRead) {
        return new IndexBuilder(new ComparingDevice(device, bytesRead), () -> false);
    }

    /**
     * Verifies header and checksums of the files of a segment or run, and nothing else.
     *
     * @param bytesRead takes the number of bytes after each read, and may wait
     */
    public List<Problem> verifyChecksums(Run run, LongConsumer bytesRead) throws IOException {
        SegmentRange range = new SegmentRange(run.firstSegment(), run.lastSegment());
        return verifyChecksums(range, IndexFileId.NO_PART, bytesRead);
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

    /** Visitor of the places of events. */
    @FunctionalInterface
    public interface NumberVisitor {
        /**
         * Takes a number of a series and the offset of its frame.
         *
         * @param keyLow for a partition its id
         * @param number sequence or version
         */
        void number(long keyHigh, long keyLow, long number, long fileOffset);
    }

    /**
     * Shows the index entries of a segment, whether the frames are there or not. Of each table
     * first the sequences of all partitions, then the versions of all streams, each by key, then
     * number.
     *
     * @return whether a whole table has all of the segment; if not, those of its parts are shown
     */
    public boolean showSegment(int segment, NumberVisitor sequences, NumberVisitor versions)
            throws IOException {
        SegmentRange own = new SegmentRange(segment, segment);
        List<SegmentRange> places = new ArrayList<>(List.of(own));
        places.addAll(IndexPaths.listRuns(device, bucketDirectory).reversed());
        for (SegmentRange place : places) {
            if (place.contains(segment)
                    && show(place, IndexFileId.NO_PART, segment, sequences, versions)) {
                return true;
            }
        }
        for (Part part : new Bookmarks(device, bucketDirectory, segment).parts()) {
            var _ = show(own, part.number(), segment, sequences, versions);
        }
        return false;
    }

    /** Shows what a table has of a segment; false if its files are not whole. */
    private boolean show(
            SegmentRange range,
            int part,
            int segment,
            NumberVisitor sequences,
            NumberVisitor versions)
            throws IOException {
        if (!verifyChecksums(range, part, _ -> {}).isEmpty()) return false;
        try (Sources sources = new Sources(this)) {
            for (var file : sources.map(device, range, part).entrySet()) {
                switch (file.getKey()) {
                    case EVENT -> {}
                    case PARTITION ->
                            new SeriesIndexFile(file.getValue()).forEach(segment, sequences);
                    case STREAM -> new SeriesIndexFile(file.getValue()).forEach(segment, versions);
                }
            }
        }
        return true;
    }

    /** Reads whole blocks, whose length suits {@link Device#MAX_BLOCK_BYTES}. */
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

    /**
     * @deprecated Use {@link #add(OpenIndex, EventSink.Event)}.
     */
    @Deprecated
    public static long add(
            OpenIndex index,
            int partitionId,
            long partitionSequence,
            long streamKeyHigh,
            long streamKeyLow,
            long streamVersion,
            boolean hasDefaultPartitionKey,
            long eventIdHigh,
            long eventIdLow,
            long frameFileOffset) {
        return add(
                index,
                new EventSink.Event(
                        partitionId,
                        partitionSequence,
                        streamKeyHigh,
                        streamKeyLow,
                        streamVersion,
                        hasDefaultPartitionKey,
                        eventIdHigh,
                        eventIdLow,
                        frameFileOffset));
    }

    /**
     * @deprecated Use {@link #add(OpenIndex, EventSink.Loss)}.
     */
    @Deprecated
    public static void addLost(
            OpenIndex index,
            int partitionId,
            long firstSequence,
            long endSequence,
            List<LostEntries.Versions> versions,
            long frameFileOffset) {
        add(
                index,
                new EventSink.Loss(
                        partitionId, firstSequence, endSequence, versions, frameFileOffset));
    }

    /**
     * @deprecated Use {@link #add(OpenIndex, EventSink.Loss)}.
     */
    @Deprecated
    public static void addLost(OpenIndex index, FrameReader lost) {
        addLost(
                index,
                lost.partitionId(),
                lost.firstSequence(),
                lost.endSequence(),
                lost.lostVersions(),
                lost.fileOffset());
    }
}
