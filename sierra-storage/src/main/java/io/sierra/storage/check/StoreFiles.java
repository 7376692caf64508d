package io.sierra.storage.check;

import io.sierra.protocol.id.Partitioning;
import io.sierra.storage.bucket.BucketDirectorySwap;
import io.sierra.storage.bucket.CorruptionRecord;
import io.sierra.storage.check.SegmentFile.Kind;
import io.sierra.storage.compaction.SegmentCompressor;
import io.sierra.storage.index.OfflineIndexFileManager;
import io.sierra.storage.index.RecoveryBookmarkFiles;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.io.FileWindow;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.log.SegmentEnd;
import io.sierra.storage.meta.BucketsCreatedMarker;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentCheckpoint;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.ValidFrameFinder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Read-only access to the files of a store. It runs no recovery and writes nothing, so a server may
 * have the store open at the same time. Thread-safe.
 *
 * {@snippet :
 * try (StoreFiles files = StoreFiles.open(directory)) {
 *     for (SegmentFile segment : files.segments(0)) {
 *         try (FrameWalk frames = files.walk(segment, _ -> {})) {
 *             while (frames.next()) { … }
 *         }
 *     }
 * }
 * }
 */
public final class StoreFiles implements AutoCloseable {
    private static final String DATA_FILE = "data.evts";

    private final Device device;
    private final StoreMetadata meta;

    private StoreFiles(Device device, StoreMetadata meta) {
        this.device = device;
        this.meta = meta;
    }

    /** Opens a data directory; throws if it holds no store of a supported format version. */
    public static StoreFiles open(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            throw new IOException(directory + ": no such directory");
        }
        return open(FileDevice.open(directory));
    }

    /** Opens the store on a device and takes ownership of the device, closing it on failure. */
    public static StoreFiles open(Device device) throws IOException {
        try {
            if (!device.exists(StoreMetadata.PATH)) {
                throw new IOException(
                        device.exists("buckets")
                                ? StoreMetadata.missingFileMessage(device)
                                : "%s is not a data directory: %s is missing"
                                        .formatted(device.describe(""), StoreMetadata.PATH));
            }
            return new StoreFiles(device, StoreMetadata.read(device));
        } catch (IOException | RuntimeException e) {
            device.close();
            throw e;
        }
    }

    /** Wraps a device with the given settings, ignoring its possibly corrupt {@code meta.json}. */
    public static StoreFiles of(Device device, StoreMetadata meta) {
        return new StoreFiles(device, meta);
    }

    /** Locks the store until {@link #close}; throws, naming the process, if it is in use. */
    public void lock() throws IOException {
        device.lock();
    }

    /** Returns the id of the process that holds the store's lock, if any. */
    public Optional<String> lockHolder() throws IOException {
        return device.lockHolder();
    }

    /** Returns the settings that the store was created with. */
    public StoreMetadata metadata() {
        return meta;
    }

    public Partitioning partitioning() {
        return meta.partitioning();
    }

    /** Returns the partition ids of a bucket in ascending order. */
    public List<Integer> partitionIds(int bucketId) {
        return partitioning().partitionsOf(bucketId);
    }

    /** Returns the data directory, to which all paths are relative. */
    public Device device() {
        return device;
    }

    /** Returns the full name of a file, for messages. */
    public String describe(String path) {
        return device.describe(path);
    }

    /**
     * Lists a bucket's segments in order, with one entry for every number from 0 to the last. A
     * running server may seal the last segment and add more at any time.
     *
     * <p>The last one may be {@link Kind#MISSING}: a segment gets an index only after its successor
     * is created, so an index proves that the successor existed; see {@link
     * OfflineIndexFileManager#hasIndexFiles}. A missing bucket has one missing segment.
     */
    public List<SegmentFile> segments(int bucketId) throws IOException {
        return segments(bucketId, /* readsArchive= */ true);
    }

    /** Like {@link #segments(int)}, but does not examine the segments in cold storage. */
    List<SegmentFile> segmentsToScrub(int bucketId) throws IOException {
        return segments(bucketId, /* readsArchive= */ false);
    }

    private List<SegmentFile> segments(int bucketId, boolean readsArchive) throws IOException {
        List<Integer> numbers = segmentNumbers(bucketId);
        if (numbers.isEmpty() && new BucketDirectorySwap(device, bucketId).isIncomplete()) {
            throw new IOException(
                    "the compaction of bucket %d is incomplete: start the server, and then repeat the command"
                            .formatted(bucketId));
        }
        if (isBucketMissing(bucketId)) {
            return List.of(
                    new SegmentFile(
                            segmentId(bucketId, 0),
                            Kind.MISSING,
                            SegmentFile.UNKNOWN_END,
                            /* lengthBytes= */ 0,
                            List.of()));
        }
        int count = numbers.isEmpty() ? 0 : numbers.getLast() + 1;
        if (isIndexed(bucketId, count - 1)) {
            count++; // the successor's directory is lost, or was just created
        }
        List<SegmentFile> segments = new ArrayList<>();
        for (int number = count - 1; number >= 0; number--) {
            SegmentId id = segmentId(bucketId, number);
            SegmentFile next = segments.isEmpty() ? null : segments.getFirst();
            segments.addFirst(
                    readsArchive || next == null
                            ? describe(id, next)
                            : describeUnlessArchived(id, next));
        }
        return List.copyOf(segments);
    }

    /** Returns true if the store has created a bucket, but no segment of that bucket remains. */
    public boolean isBucketMissing(int bucketId) throws IOException {
        for (int number : segmentNumbers(bucketId).reversed()) {
            if (hasRemains(segmentId(bucketId, number))) {
                return false;
            }
        }
        return !new BucketDirectorySwap(device, bucketId).isIncomplete()
                && new BucketsCreatedMarker(device)
                        .wereAllBucketsCreated(meta.storeId(), meta.bucketCount());
    }

    /** An empty or zeroed first segment looks like the result of an interrupted first startup. */
    private boolean hasRemains(SegmentId id) throws IOException {
        if (id.segmentNumber() > 0) {
            return !device.list(id.directory()).isEmpty();
        }
        return isIndexed(id.bucketId(), 0) || hasBegun(id, lengthOrZero(id.dataFile()));
    }

    /** Returns the id of a segment of this store, which need not exist. */
    public SegmentId segmentId(int bucketId, int segmentNumber) {
        return new SegmentId(bucketId, segmentNumber, SegmentId.saltOf(meta.storeId()));
    }

    private List<Integer> segmentNumbers(int bucketId) throws IOException {
        return SegmentId.numbersIn(device, SegmentId.segmentsDirectory(bucketId));
    }

    private SegmentFile describeUnlessArchived(SegmentId id, SegmentFile next) throws IOException {
        try {
            return device.linkTarget(id.dataFile()).isPresent()
                    ? unexamined(id)
                    : describe(id, next);
        } catch (StorageUnavailableException _) {
            return unexamined(id); // the next segment, which records the end, is unreachable
        }
    }

    private SegmentFile unexamined(SegmentId id) throws IOException {
        return new SegmentFile(
                id, Kind.SEALED, SegmentFile.UNKNOWN_END, /* lengthBytes= */ 0, indexFiles(id));
    }

    private SegmentFile describe(SegmentId id, @Nullable SegmentFile next) throws IOException {
        // Check the index first: a server creates this file before that index, so a file created in
        // between must not look missing.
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
        long dataEnd = kind == Kind.SEALED ? dataEndOffset(id) : SegmentFile.UNKNOWN_END;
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
                && OfflineIndexFileManager.hasIndexFiles(
                        device, SegmentId.bucketDirectory(bucketId), segmentNumber);
    }

    /** Returns true if the segment holds more than an interrupted segment roll would leave. */
    private boolean hasBegun(SegmentId id, long length) throws IOException {
        if (length < SegmentHeader.LENGTH_BYTES) {
            return false;
        }
        int partitions = partitionIds(id.bucketId()).size();
        long headEnd = SegmentHeader.LENGTH_BYTES + FrameEncoder.lengthOfCheckpoint(partitions);
        try (ValidFrameFinder search =
                new ValidFrameFinder(id, device.openForReading(id.dataFile()))) {
            return search.hasDataBeyondHeader(headEnd)
                    || firstUnreadableOffset(id) >= 0
                    || isOfAnotherStore(id);
        } catch (NoSuchFileException _) {
            return false; // the server has just abandoned the segment
        }
    }

    private boolean isOfAnotherStore(SegmentId id) throws IOException {
        try {
            return !header(id).belongsToStore(meta.storeId());
        } catch (CorruptSegmentException _) {
            return false;
        }
    }

    /**
     * Reads a segment's header.
     *
     * @throws CorruptSegmentException if the header is corrupt or belongs to another segment
     */
    public SegmentHeader header(SegmentId id) throws IOException {
        try (DeviceFile file = device.openForReading(id.dataFile())) {
            return SegmentHeader.read(file, id);
        }
    }

    /** Returns the partition positions at the start of a segment, or empty if unreadable. */
    public Optional<List<SegmentCheckpoint.Position>> checkpoint(SegmentId id) throws IOException {
        try (ValidFrameFinder search = openFrameFinder(id)) {
            return Optional.ofNullable(search.checkpoint());
        }
    }

    public ValidFrameFinder openFrameFinder(SegmentId id) throws IOException {
        DeviceFile file = device.openForReading(id.dataFile());
        return new ValidFrameFinder(
                id, describe(id.dataFile()), new FileWindow(file, _ -> {}, Device.MAX_BLOCK_BYTES));
    }

    /** Returns a segment's data end from the next header, or {@link SegmentFile#UNKNOWN_END}. */
    public long dataEndOffset(SegmentId id) throws IOException {
        return SegmentEnd.readDataEndOffset(device, id, meta.storeId());
    }

    /** Returns the corruption in a segment's header, or null if it is valid for this store. */
    public @Nullable CorruptRange headerCorruption(SegmentId id) throws IOException {
        try {
            SegmentHeader.read(device, id, meta.storeId());
            return null;
        } catch (CorruptSegmentException e) {
            return CorruptRange.ofSegmentHeader(id, String.valueOf(e.getMessage()));
        } catch (NoSuchFileException _) {
            return CorruptRange.ofSegmentHeader(id, describe(id.dataFile()) + " is missing");
        }
    }

    /** Returns the time of a segment's last compaction, or 0 if there was none or it is unknown. */
    public long lastCompactionNanos(SegmentId id) throws IOException {
        try (ValidFrameFinder search = openFrameFinder(id)) {
            return search.checkpoint() == null ? 0 : search.frame().lastCompactionNanos();
        }
    }

    private List<String> indexFiles(SegmentId id) throws IOException {
        return device.list(id.directory()).stream()
                .filter(name ->
                        !name.equals(DATA_FILE) && !name.equals(SegmentCompressor.INCOMPRESSIBLE))
                .map(name -> id.directory() + "/" + name)
                .toList();
    }

    /** Returns the file paths of a bucket's runs, the merged indexes of several segments. */
    public List<String> mergedIndexFiles(int bucketId) throws IOException {
        String runs = SegmentId.bucketDirectory(bucketId) + "/runs";
        List<String> paths = new ArrayList<>();
        for (String run : device.list(runs)) {
            device.list(runs + "/" + run).forEach(name -> paths.add(runs + "/" + run + "/" + name));
        }
        return List.copyOf(paths);
    }

    /** Returns the path of the file preallocated for a bucket's next segment, if it exists. */
    public Optional<String> preallocatedFile(int bucketId) throws IOException {
        String path = SegmentId.bucketDirectory(bucketId) + "/spare.evts";
        return device.exists(path) ? Optional.of(path) : Optional.empty();
    }

    /** Returns the reason for each offline partition of a bucket, from its {@code damage.json}. */
    public Map<Integer, String> corruptionByPartition(int bucketId) throws IOException {
        return corruptionRecord(bucketId).corruptionByPartition();
    }

    /**
     * Returns where startup stopped reading a segment; see {@link
     * CorruptionRecord#firstUnreadableOffset}.
     */
    public long firstUnreadableOffset(SegmentId id) throws IOException {
        return corruptionRecord(id.bucketId()).firstUnreadableOffset(id.segmentNumber());
    }

    private CorruptionRecord corruptionRecord(int bucketId) throws IOException {
        return CorruptionRecord.read(device, bucketId, partitionIds(bucketId));
    }

    public long lengthOf(String path) throws IOException {
        try (DeviceFile file = device.openForReading(path)) {
            return file.size();
        }
    }

    /** Returns the total length of the files, ignoring any that no longer exist. */
    public long lengthOf(List<String> paths) throws IOException {
        long length = 0;
        for (String path : paths) {
            length += lengthOrZero(path);
        }
        return length;
    }

    private long lengthOrZero(String path) throws IOException {
        try {
            return lengthOf(path);
        } catch (NoSuchFileException _) {
            return 0;
        }
    }

    private long provenEnd(SegmentId id) throws IOException {
        return new RecoveryBookmarkFiles(
                        device, SegmentId.bucketDirectory(id.bucketId()), id.segmentNumber())
                .durableEndOffset();
    }

    /** Opens the frames of a segment for a {@link io.sierra.storage.log.LogWalk}. */
    public FrameWalk walkFrames(SegmentFile segment, LongConsumer bytesRead) throws IOException {
        return walkFrames(segment, /* uncached= */ false, bytesRead);
    }

    /**
     * Opens the frames of a segment from the beginning.
     *
     * @param uncached whether to bypass the page cache, if possible
     * @param bytesRead called with the byte count after each read; may block to throttle the walk
     * @throws NoSuchFileException if the file no longer exists
     */
    public FrameWalk walkFrames(SegmentFile segment, boolean uncached, LongConsumer bytesRead)
            throws IOException {
        SegmentId id = segment.id();
        boolean isNewest = !segment.hasSuccessor() && segment.dataEnd() == SegmentFile.UNKNOWN_END;
        long unread = isNewest ? firstUnreadableOffset(id) : -1;
        long provenEnd = isNewest ? provenEnd(id) : 0;
        String path = id.dataFile();
        DeviceFile file =
                uncached ? device.openUncachedForReading(path) : device.openForReading(path);
        ValidFrameFinder search =
                new ValidFrameFinder(
                        id,
                        describe(path),
                        new FileWindow(file, bytesRead, FileWindow.CHUNK_BYTES));
        search.markKnownLoss(unread);
        search.markDurableUpTo(provenEnd);
        return isNewest
                ? FrameWalk.ofNewestSegment(search)
                : FrameWalk.upTo(search, segment.dataEnd());
    }

    /** Closes the device, which releases the lock if it is held. */
    @Override
    public void close() throws IOException {
        device.close();
    }
}
