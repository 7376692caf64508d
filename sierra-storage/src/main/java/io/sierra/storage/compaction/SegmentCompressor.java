package io.sierra.storage.compaction;

import io.sierra.storage.archive.ArchiveIntentLog;
import io.sierra.storage.archive.BucketArchiver;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.erase.SegmentReadThrottle;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.index.ThrottledFileWriter;
import io.sierra.storage.index.WritePace;
import io.sierra.storage.io.CompressedSegmentWriter;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.ValidFrameFinder;
import io.sierra.storage.write.BucketFiles;
import io.sierra.storage.write.SegmentPreallocator;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces a bucket's sealed segments with compressed files. Thread-safe.
 *
 * <pre>
 * step                                   after a crash
 * write and sync the new file            startup deletes the new file
 * decode it, and compare it with the old likewise
 * rename the new file over the old file  either file exists; both have the same contents
 * </pre>
 *
 * <p>The segment's lock keeps compaction and cold storage away during all steps.
 */
public final class SegmentCompressor {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentCompressor.class);

    private static final String TEMPORARY_PREFIX = "compressing-";

    /** An empty file in a segment's directory, which saves another attempt after each restart. */
    public static final String INCOMPRESSIBLE = "incompressible";

    /** Reading a compressed segment costs more, so it must save at least this fraction. */
    private static final int MIN_SAVING_DIVISOR = 8;

    private static final long RETRY_MILLIS = 60_000;
    private static final CompressionStatus PENDING = new CompressionStatus(0, 0, 0, 1, "");

    private final int bucketId;
    private final BucketFiles files;
    private final Device device;
    private final BucketArchiver archive;
    private final LongConsumer onCorruptFrame;

    /** The status of each examined segment. An entry is removed when its file is replaced. */
    private final Map<Integer, CompressionStatus> examined = new ConcurrentHashMap<>();

    private final Map<Integer, Long> retryAtMillis = new ConcurrentHashMap<>();
    @Published private volatile boolean closed;

    public SegmentCompressor(
            int bucketId, BucketFiles files, BucketArchiver archive, LongConsumer onCorruptFrame) {
        this.onCorruptFrame = onCorruptFrame;
        this.bucketId = bucketId;
        this.files = files;
        this.device = files.device();
        this.archive = archive;
        if (files.features().isEnabled(FormatFeatures.COMPRESSED)) {
            deleteLeftovers();
        }
    }

    private void deleteLeftovers() {
        String directory = SegmentId.bucketDirectory(bucketId);
        try {
            for (String name : device.list(directory)) {
                if (name.startsWith(TEMPORARY_PREFIX)) {
                    device.delete(directory + "/" + name);
                }
            }
        } catch (IOException e) {
            LOG.warn(
                    "bucket {}: failed to delete a partly compressed file: {}",
                    bucketId,
                    e.toString());
        }
    }

    private String temporaryPath(int number) {
        return SegmentId.bucketDirectory(bucketId) + "/" + TEMPORARY_PREFIX + number + ".evts";
    }

    /** Returns the status of one sealed segment. Reads the file's head on the first call. */
    public CompressionStatus statusOf(int number) {
        Long retryAt = retryAtMillis.get(number);
        if (retryAt != null && files.clock().millis() >= retryAt) {
            forget(number);
        }
        return archive.isArchived(number)
                ? CompressionStatus.NONE
                : examined.computeIfAbsent(number, this::examine);
    }

    /** Returns true if the segment is waiting to be compressed, and has not failed recently. */
    public boolean isDue(int number) {
        return statusOf(number).equals(PENDING);
    }

    private CompressionStatus examine(int number) {
        SegmentId segment = archive.segmentId(number);
        try (DeviceFile file = device.openForReading(segment.dataFile())) {
            if (file.compressedSegment() != null) {
                return new CompressionStatus(
                        1,
                        file.physicalFile().size(),
                        file.size() - FrameEncoder.lengthOfEmptyFrame(),
                        0,
                        "");
            }
            return device.exists(segment.directory() + "/" + INCOMPRESSIBLE)
                    ? CompressionStatus.NONE
                    : PENDING;
        } catch (IOException e) {
            return failed(number, e);
        }
    }

    /** Schedules a retry. A corrupt segment is not pending, because it probably needs a repair. */
    private CompressionStatus failed(int number, Throwable cause) {
        boolean isCorrupt = cause instanceof CorruptSegmentException;
        if (isCorrupt || cause instanceof NoSuchFileException) {
            onCorruptFrame.accept(FrameLocation.pack(number, 0));
        }
        long delayMillis = isCorrupt ? TimeUnit.DAYS.toMillis(1) : RETRY_MILLIS;
        retryAtMillis.put(number, files.clock().millis() + delayMillis);
        Object reason = cause instanceof IOException ? cause.getMessage() : cause;
        String problem =
                "cannot compress segment %d of bucket %d: %s".formatted(number, bucketId, reason);
        return new CompressionStatus(0, 0, 0, isCorrupt ? 0 : 1, problem);
    }

    private void forget(int number) {
        retryAtMillis.remove(number);
        examined.remove(number);
    }

    /**
     * Deletes what a compaction has outdated. The caller has the lock, and syncs the directories.
     */
    public void afterCompaction(SegmentId segment) throws IOException {
        if (files.features().isEnabled(FormatFeatures.COMPRESSED)) {
            device.delete(temporaryPath(segment.segmentNumber())); // may contain erased data
            device.delete(segment.directory() + "/" + INCOMPRESSIBLE);
        }
        forget(segment.segmentNumber());
    }

    /**
     * Compresses a segment if it is due. The store must have {@link FormatFeatures#COMPRESSED}. A
     * failure leaves the segment readable, and is reported by {@link #statusOf}.
     */
    public void compress(int number, WritePace pace, BooleanSupplier cancellation) {
        if (isDue(number)) {
            replace(number, /* isRewrite= */ false, pace, cancellation);
        }
    }

    /** Compresses a compressed segment again, to replace a corrupt copy of its metadata. */
    public void recompress(int number, BooleanSupplier cancellation) {
        replace(number, /* isRewrite= */ true, WritePace.STEADY, cancellation);
    }

    private void replace(
            int number, boolean isRewrite, WritePace pace, BooleanSupplier cancellation) {
        BooleanSupplier isCancelled = () -> closed || cancellation.getAsBoolean();
        SegmentId segment = archive.segmentId(number);
        try {
            // Read without a lock, because the next segment may hang in cold storage.
            long dataEnd =
                    SegmentHeader.read(device, segment.next(), files.storeId()).previousDataEnd();
            try (BucketArchiver.SegmentLock _ = archive.lockSegment(number, isCancelled)) {
                replaceLocked(new Attempt(segment, dataEnd, isRewrite, pace, isCancelled));
            }
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            if (!isCancelled.getAsBoolean()) {
                examined.put(number, failed(number, e));
            }
        }
    }

    private record Attempt(
            SegmentId segment,
            long dataEnd,
            boolean isRewrite,
            WritePace pace,
            BooleanSupplier isCancelled) {
        void requireWanted() throws IOException {
            if (isCancelled.getAsBoolean()) {
                throw new IOException("compression was cancelled");
            }
        }
    }

    private synchronized void replaceLocked(Attempt attempt) throws IOException {
        SegmentId segment = attempt.segment;
        int number = segment.segmentNumber();
        attempt.requireWanted();
        if (attempt.isRewrite ? statusOf(number).compressedSegments() == 0 : !isDue(number)) {
            return;
        }
        if (!ArchiveIntentLog.pendingFilesOf(device, segment).isEmpty()) {
            // A copy in cold storage may be about to replace the file, so look again later.
            examined.put(number, CompressionStatus.NONE);
            retryAtMillis.put(number, files.clock().millis() + RETRY_MILLIS);
            return;
        }
        String path = temporaryPath(number);
        try {
            if (write(attempt, path) || attempt.isRewrite) {
                compare(attempt, path);
                rename(path, segment);
            } else {
                device.create(segment.directory() + "/" + INCOMPRESSIBLE).close();
            }
        } finally {
            forget(number);
            device.delete(path);
        }
    }

    /** Writes the compressed file; returns false if it saves too little. */
    private boolean write(Attempt attempt, String path) throws IOException {
        SegmentId segment = attempt.segment;
        DeviceFile source = device.openForReading(segment.dataFile());
        try (ValidFrameFinder search = paced(attempt, source)) {
            long plainBytes = Math.min(source.physicalFile().size(), attempt.dataEnd);
            if (!SegmentPreallocator.hasDiskSpace(
                    device, plainBytes + SegmentPreallocator.STEP_BYTES)) {
                throw new IOException("the disk lacks space for a copy of the segment");
            }
            CompressedSegmentWriter.Contents contents =
                    output -> {
                        output.write(SegmentHeader.read(source, segment).encode(), 0);
                        FrameWalk frames = FrameWalk.upTo(search, attempt.dataEnd);
                        while (frames.nextIfValid()) {
                            attempt.requireWanted();
                            output.write(frames.frame().contents(), frames.frame().fileOffset());
                        }
                        if (frames.fileOffset() != attempt.dataEnd) {
                            throw search.corruptionErrorAt(frames.fileOffset());
                        }
                    };
            CompressedSegmentWriter writer = new CompressedSegmentWriter(segment.checksumSeed());
            writer.sampleContents(contents);
            device.requireLockHeld();
            device.delete(path);
            try (DeviceFile file = device.create(path)) {
                long length =
                        writer.write(contents, new ThrottledFileWriter(file, attempt::pace)::write);
                file.sync();
                return length <= plainBytes - plainBytes / MIN_SAVING_DIVISOR;
            }
        }
    }

    private static ValidFrameFinder paced(Attempt attempt, DeviceFile file) {
        return SegmentReadThrottle.newFrameFinder(
                attempt.segment, file, () -> attempt.pace == WritePace.PROMPT);
    }

    /** Ignores the padding between frames, where a flipped bit is not corruption. */
    private void compare(Attempt attempt, String path) throws IOException {
        SegmentId segment = attempt.segment;
        try (ValidFrameFinder decoded = paced(attempt, device.openForReading(path));
                ValidFrameFinder original =
                        SegmentReadThrottle.newFrameFinder(
                                segment, device.openForReading(segment.dataFile()), () -> true)) {
            FrameWalk actual = FrameWalk.upTo(decoded, attempt.dataEnd);
            FrameWalk expected = FrameWalk.upTo(original, attempt.dataEnd);
            boolean isEqual = headerOf(path, segment).equals(headerOf(segment.dataFile(), segment));
            while (isEqual && expected.nextIfValid()) {
                attempt.requireWanted();
                isEqual =
                        actual.nextIfValid()
                                && actual.frame().contents().equals(expected.frame().contents());
            }
            if (!isEqual || expected.fileOffset() != attempt.dataEnd) {
                throw new CorruptSegmentException(
                        "%s failed verification: the decoded data near offset %d differs from the segment"
                                .formatted(device.describe(path), expected.fileOffset()));
            }
        }
    }

    private SegmentHeader headerOf(String path, SegmentId segment) throws IOException {
        try (DeviceFile file = device.openForReading(path)) {
            return SegmentHeader.read(file, segment);
        }
    }

    private void rename(String path, SegmentId segment) throws IOException {
        device.requireLockHeld();
        // The last user of the old file frees its blocks, which is too slow for a reading thread.
        try (DeviceFile _ = device.openForReading(segment.dataFile())) {
            try {
                device.rename(path, segment.dataFile());
            } finally {
                archive.onReplaced(segment);
            }
            device.syncDirectory(segment.directory());
            device.syncDirectory(SegmentId.bucketDirectory(bucketId));
        }
    }

    /** Cancels the running compression, and waits until it has stopped changing files. */
    public void close() {
        closed = true;
        synchronized (this) {
            examined.clear();
        }
    }
}
