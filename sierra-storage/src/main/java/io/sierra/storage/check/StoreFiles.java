package io.sierra.storage.check;

import io.sierra.protocol.id.Partitioning;
import io.sierra.storage.MetaFile;
import io.sierra.storage.bucket.DamageNotes;
import io.sierra.storage.check.SegmentFile.Kind;
import io.sierra.storage.index.Bookmarks;
import io.sierra.storage.index.IndexFiles;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.io.FileWindow;
import io.sierra.storage.io.UnreachableException;
import io.sierra.storage.log.SegmentEnd;
import io.sierra.storage.segment.Checkpoint;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.DamagedRange;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The files of a store, to be read without opening it: nothing is recovered, nothing is written,
 * and a server may have the store open and go on. May be used from any thread.
 *
 * {@snippet :
 * try (StoreFiles files = StoreFiles.open(directory)) {
 *     for (SegmentFile segment : files.segments(0)) {
 *         try (FrameScan scan = files.scan(segment)) {
 *             while (scan.next() != FrameScan.Step.END) { … }
 *         }
 *     }
 * }
 * }
 */
public final class StoreFiles implements AutoCloseable {
    private static final String DATA_FILE = "data.evts";

    private final Device device;
    private final MetaFile meta;

    private StoreFiles(Device device, MetaFile meta) {
        this.device = device;
        this.meta = meta;
    }

    /**
     * Opens a data directory.
     *
     * @throws IOException if there is no store in it, or one of another format version
     */
    public static StoreFiles open(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            throw new IOException(directory + ": no such directory");
        }
        return open(FileDevice.open(directory));
    }

    /** Opens the store on a device, and closes the device with it, also if this fails. */
    public static StoreFiles open(Device device) throws IOException {
        try {
            if (!device.exists(MetaFile.PATH)) {
                throw new IOException(
                        device.exists("buckets")
                                ? MetaFile.missing(device)
                                : "%s is not a data directory: %s is missing"
                                        .formatted(device.describe(""), MetaFile.PATH));
            }
            return new StoreFiles(device, MetaFile.read(device));
        } catch (IOException | RuntimeException e) {
            device.close();
            throw e;
        }
    }

    /** The store on a device whose {@code meta.json} may be wrong. */
    public static StoreFiles of(Device device, MetaFile meta) {
        return new StoreFiles(device, meta);
    }

    /**
     * Takes the store for this process until {@link #close}, to change something.
     *
     * @throws IOException if a server has it; the message names the process
     */
    public void lock() throws IOException {
        device.lock();
    }

    /** Number of the process that has the store open, for people; empty if none has. */
    public Optional<String> holder() throws IOException {
        return device.lockHolder();
    }

    /** Settings that the store was created with. */
    public MetaFile meta() {
        return meta;
    }

    /** Numbers of partitions and buckets. */
    public Partitioning partitioning() {
        return meta.partitioning();
    }

    /** Partitions of a bucket, ascending. */
    public List<Integer> partitionIds(int bucketId) {
        return IntStream.range(0, meta.partitionCount())
                .filter(id -> partitioning().bucketOf(id) == bucketId)
                .boxed()
                .toList();
    }

    /** The directory that all paths are relative to. */
    public Device device() {
        return device;
    }

    /** Name of a file for people. */
    public String describe(String path) {
        return device.describe(path);
    }

    /**
     * Segments of a bucket, one for each number from 0 to the last one, in order. Later ones may
     * come and the last one may be sealed at any time if a server has the store.
     *
     * <p>The last one may be {@link Kind#MISSING}: a segment gets an index only after its successor
     * has begun, so an index proves that there was one, see {@link IndexFiles#exist}.
     */
    public List<SegmentFile> segments(int bucketId) throws IOException {
        return segments(bucketId, /* readsArchive= */ true);
    }

    /** The same, but archived segments are {@linkplain SegmentFile#isLeftOut left out}. */
    List<SegmentFile> segmentsToScrub(int bucketId) throws IOException {
        return segments(bucketId, /* readsArchive= */ false);
    }

    private List<SegmentFile> segments(int bucketId, boolean readsArchive) throws IOException {
        SortedSet<Integer> numbers = segmentNumbers(bucketId);
        int count = numbers.isEmpty() ? 0 : numbers.last() + 1;
        if (isIndexed(bucketId, count - 1)) {
            count++; // not even its directory is left, or it has come since
        }
        List<SegmentFile> segments = new ArrayList<>();
        for (int number = count - 1; number >= 0; number--) {
            SegmentId id = segment(bucketId, number);
            SegmentFile next = segments.isEmpty() ? null : segments.getFirst();
            segments.addFirst(
                    readsArchive || next == null
                            ? describe(id, next)
                            : describeUnlessArchived(id, next));
        }
        return List.copyOf(segments);
    }

    /** A segment of this store, whether it is there or not. */
    public SegmentId segment(int bucketId, int segmentNumber) {
        return new SegmentId(bucketId, segmentNumber, SegmentId.saltOf(meta.storeId()));
    }

    private SortedSet<Integer> segmentNumbers(int bucketId) throws IOException {
        SortedSet<Integer> numbers = new TreeSet<>();
        for (String name : device.list(SegmentId.segmentsDirectory(bucketId))) {
            int number = SegmentId.numberOf(name);
            if (number >= 0) {
                numbers.add(number);
            }
        }
        return numbers;
    }

    private SegmentFile describeUnlessArchived(SegmentId id, SegmentFile next) throws IOException {
        try {
            return device.linkTarget(id.dataFile()).isPresent() ? leftOut(id) : describe(id, next);
        } catch (UnreachableException _) {
            return leftOut(id); // only the next one tells its end, and that is in the archive
        }
    }

    private SegmentFile leftOut(SegmentId id) throws IOException {
        return new SegmentFile(
                id, Kind.SEALED, SegmentFile.UNKNOWN_END, /* lengthBytes= */ 0, indexFiles(id));
    }

    private SegmentFile describe(SegmentId id, @Nullable SegmentFile next) throws IOException {
        // Asked first: a server makes this file before that index, so one made in between must not
        // look missing.
        boolean isProven = next == null && isIndexed(id.bucketId(), id.segmentNumber() - 1);
        long length = device.exists(id.dataFile()) ? lengthOf(id.dataFile()) : 0;
        Kind kind;
        if (next == null) {
            kind = kindOfLast(id, length, isProven);
        } else if (next.kind() == Kind.NOT_BEGUN) {
            kind = Kind.OPEN;
        } else {
            kind = length > 0 ? Kind.SEALED : Kind.MISSING;
        }
        long dataEnd = kind == Kind.SEALED ? dataEnd(id) : SegmentFile.UNKNOWN_END;
        return new SegmentFile(id, kind, dataEnd, length, indexFiles(id));
    }

    private Kind kindOfLast(SegmentId id, long length, boolean isProven) throws IOException {
        if (hasBegun(id, length)) {
            return Kind.OPEN;
        }
        return isProven ? Kind.MISSING : Kind.NOT_BEGUN;
    }

    private boolean isIndexed(int bucketId, int segmentNumber) throws IOException {
        return segmentNumber >= 0
                && IndexFiles.exist(device, SegmentId.bucketDirectory(bucketId), segmentNumber);
    }

    /** Decided as in recovery: a crash in a roll-over leaves nothing that could be a frame. */
    private boolean hasBegun(SegmentId id, long length) throws IOException {
        if (length < SegmentHeader.LENGTH_BYTES) {
            return false;
        }
        int partitions = partitionIds(id.bucketId()).size();
        long headEnd = SegmentHeader.LENGTH_BYTES + FrameEncoder.lengthOfCheckpoint(partitions);
        try (FrameSearch search = new FrameSearch(id, device.openForReading(id.dataFile()))) {
            return search.hasBegun(headEnd) || unreadOffset(id) >= 0 || isOfAnotherStore(id);
        } catch (NoSuchFileException _) {
            return false; // its maker has just given it up
        }
    }

    private boolean isOfAnotherStore(SegmentId id) throws IOException {
        try {
            return !header(id).isOfStore(meta.storeId());
        } catch (CorruptSegmentException _) {
            return false;
        }
    }

    /**
     * The first bytes of a segment.
     *
     * @throws CorruptSegmentException if they are not as written, or of another segment
     */
    public SegmentHeader header(SegmentId id) throws IOException {
        try (DeviceFile file = device.openForReading(id.dataFile())) {
            return SegmentHeader.read(file, id);
        }
    }

    /** Positions of a bucket's partitions when a segment began; empty if unreadable. */
    public Optional<List<Checkpoint.Position>> checkpoint(SegmentId id) throws IOException {
        try (FrameSearch search = lookInto(id)) {
            return Optional.ofNullable(search.checkpoint());
        }
    }

    /** A search for single frames of a segment. */
    public FrameSearch lookInto(SegmentId id) throws IOException {
        DeviceFile file = device.openForReading(id.dataFile());
        return new FrameSearch(
                id, describe(id.dataFile()), new FileWindow(file, _ -> {}, Device.MAX_BLOCK_BYTES));
    }

    /**
     * Exclusive end of a segment's frames by the next header, or {@link SegmentFile#UNKNOWN_END}.
     */
    public long dataEnd(SegmentId id) throws IOException {
        return SegmentEnd.dataEndOf(device, id, meta.storeId());
    }

    /** The damage of a segment's header; null if it is as written, and of this store. */
    public @Nullable DamagedRange headerDamage(SegmentId id) throws IOException {
        try {
            SegmentHeader.read(device, id, meta.storeId());
            return null;
        } catch (CorruptSegmentException e) {
            return DamagedRange.atHead(id, String.valueOf(e.getMessage()));
        } catch (NoSuchFileException _) {
            return DamagedRange.atHead(id, describe(id.dataFile()) + " is missing");
        }
    }

    /** Time of the last erasure in a segment; 0 if there was none, or if that is unreadable. */
    public long erasedNanos(SegmentId id) throws IOException {
        try (FrameSearch search = lookInto(id)) {
            return search.checkpoint() == null ? 0 : search.frame().erasedNanos();
        }
    }

    private List<String> indexFiles(SegmentId id) throws IOException {
        return device.list(id.directory()).stream()
                .filter(name -> !name.equals(DATA_FILE))
                .map(name -> id.directory() + "/" + name)
                .toList();
    }

    /** Paths of the files of runs, merged indexes of several segments, of a bucket. */
    public List<String> runFiles(int bucketId) throws IOException {
        String runs = SegmentId.bucketDirectory(bucketId) + "/runs";
        List<String> paths = new ArrayList<>();
        for (String run : device.list(runs)) {
            device.list(runs + "/" + run).forEach(name -> paths.add(runs + "/" + run + "/" + name));
        }
        return List.copyOf(paths);
    }

    /** Path of the file that a bucket's next segment will be made of, if there is one now. */
    public Optional<String> spare(int bucketId) throws IOException {
        String path = SegmentId.bucketDirectory(bucketId) + "/spare.evts";
        return device.exists(path) ? Optional.of(path) : Optional.empty();
    }

    /** Reasons why partitions of a bucket are out of service, by its {@code damage.json}. */
    public Map<Integer, String> damageNotes(int bucketId) throws IOException {
        return notes(bucketId).damages();
    }

    /**
     * Offset at which a start stopped in a newest segment, see {@link DamageNotes#unreadOffset}.
     */
    public long unreadOffset(SegmentId id) throws IOException {
        return notes(id.bucketId()).unreadOffset(id.segmentNumber());
    }

    private DamageNotes notes(int bucketId) throws IOException {
        return DamageNotes.read(device, bucketId, partitionIds(bucketId));
    }

    /** Length of a file in bytes. */
    public long lengthOf(String path) throws IOException {
        try (DeviceFile file = device.openForReading(path)) {
            return file.size();
        }
    }

    /** Total length of files; those that a server has deleted since the listing count nothing. */
    public long lengthOf(List<String> paths) throws IOException {
        long length = 0;
        for (String path : paths) {
            length += lengthIfThere(path);
        }
        return length;
    }

    private long lengthIfThere(String path) throws IOException {
        try {
            return lengthOf(path);
        } catch (NoSuchFileException _) {
            return 0;
        }
    }

    /** The frames of an open segment that no start reads any more; null if there are none. */
    @Nullable SegmentFile beforeLastBookmark(SegmentFile open) throws IOException {
        long end = provenEnd(open.id());
        return end == 0 ? null : open.endingAt(end);
    }

    private long provenEnd(SegmentId id) throws IOException {
        return new Bookmarks(device, SegmentId.bucketDirectory(id.bucketId()), id.segmentNumber())
                .provenEnd();
    }

    /** Walks over the frames of a segment, from the first on. */
    public FrameScan scan(SegmentFile segment) throws IOException {
        return scan(segment, false, _ -> {});
    }

    /**
     * Walks over the frames of a segment, from the first on.
     *
     * @param uncached whether to read the disk itself, past the system's cache, if that is possible
     * @param bytesRead is told how much was read after each read, and may wait
     * @throws NoSuchFileException if there is no such file any more
     */
    public FrameScan scan(SegmentFile segment, boolean uncached, LongConsumer bytesRead)
            throws IOException {
        return new FrameScan(walk(segment, uncached, bytesRead));
    }

    /** The same for a {@link io.sierra.storage.log.LogWalk}. */
    public FrameWalk walk(SegmentFile segment, LongConsumer bytesRead) throws IOException {
        return walk(segment, /* uncached= */ false, bytesRead);
    }

    FrameWalk walk(SegmentFile segment, boolean uncached, LongConsumer bytesRead)
            throws IOException {
        SegmentId id = segment.id();
        boolean isNewest = !segment.hasSuccessor() && segment.dataEnd() == SegmentFile.UNKNOWN_END;
        long unread = isNewest ? unreadOffset(id) : -1;
        long provenEnd = isNewest ? provenEnd(id) : 0;
        String path = id.dataFile();
        DeviceFile file =
                uncached ? device.openUncachedForReading(path) : device.openForReading(path);
        FrameSearch search =
                new FrameSearch(
                        id,
                        describe(path),
                        new FileWindow(file, bytesRead, FileWindow.CHUNK_BYTES));
        search.expectLossFrom(unread);
        search.expectFramesUpTo(provenEnd);
        return isNewest ? FrameWalk.ofNewest(search) : FrameWalk.upTo(search, segment.dataEnd());
    }

    /** Releases the lock if this has it. */
    @Override
    public void close() throws IOException {
        device.close();
    }
}
