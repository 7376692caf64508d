package io.sierra.storage.bucket;

import io.sierra.storage.index.OfflineIndexFileManager;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.ValidFrameFinder;
import io.sierra.storage.write.BucketFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds a bucket's last segment, and distinguishes a segment whose creation a crash interrupted
 * from a segment that has lost its beginning.
 *
 * <p>A segment's header, checkpoint and name are durable before the previous segment's index is
 * written, so that index proves that the segment was created. Startup preserves this invariant by
 * syncing a header that may exist only in the page cache.
 */
final class LastSegmentFinder {
    private static final Logger LOG = LoggerFactory.getLogger(LastSegmentFinder.class);

    private final BucketFiles files;
    private final int bucketId;
    private final CorruptionRecord corruptionRecord;

    /** Largest offset at which the first frame after a checkpoint can begin. */
    private final long headEnd;

    LastSegmentFinder(
            BucketFiles files, int bucketId, int partitions, CorruptionRecord corruptionRecord) {
        this.corruptionRecord = corruptionRecord;
        this.files = files;
        this.bucketId = bucketId;
        this.headEnd = SegmentHeader.LENGTH_BYTES + FrameEncoder.lengthOfCheckpoint(partitions);
    }

    /**
     * Returns the number of the last fully created segment, or -1. Deletes a partially created
     * segment, and recreates missing directories of earlier segments.
     *
     * @throws IOException if the last segment cannot be determined
     */
    int find() throws IOException {
        if (files.device() instanceof MissingBucketPlaceholderDevice) {
            return 0;
        }
        NavigableSet<Integer> numbers = numbers();
        int last = numbers.isEmpty() ? -1 : numbers.last();
        if (last < 0) {
            return last;
        }
        SegmentId segment = files.segmentId(bucketId, last);
        if (isIndexed(last) || isIndexed(last - 1)) {
            makeMissingDirectories(numbers);
            return isIndexed(last) ? last + 1 : last; // + 1: the whole directory is missing
        }
        if (hasBegun(segment)) {
            makeHeadDurable(segment);
            makeMissingDirectories(numbers);
            return last;
        }
        if (last >= numbers.size()) {
            throw new IOException(
                    "%s is empty, and earlier segment directories are missing: move it away if it is not a segment; otherwise run 'sierradb repair', or restore a backup with 'sierradb restore'"
                            .formatted(files.device().describe(segment.directory())));
        }
        files.device().delete(segment.dataFile());
        files.device().syncDirectory(segment.directory()); // or a crash could restore the file
        return last - 1;
    }

    private NavigableSet<Integer> numbers() throws IOException {
        String segments = SegmentId.segmentsDirectory(bucketId);
        NavigableSet<Integer> numbers = new TreeSet<>();
        for (String name : files.device().list(segments)) {
            int number = SegmentId.parseDirectoryName(name);
            if (number < 0) {
                throw new IOException(
                        "%s is not a segment: move it out of the data directory"
                                .formatted(files.device().describe(segments + "/" + name)));
            }
            numbers.add(number);
        }
        return numbers;
    }

    private void makeMissingDirectories(NavigableSet<Integer> numbers) throws IOException {
        for (int number = 0; number < numbers.last(); number++) {
            if (!numbers.contains(number)) {
                files.device().createDirectories(files.segmentId(bucketId, number).directory());
            }
        }
    }

    private boolean isIndexed(int segmentNumber) throws IOException {
        return segmentNumber >= 0
                && OfflineIndexFileManager.hasIndexFiles(
                        files.device(), SegmentId.bucketDirectory(bucketId), segmentNumber);
    }

    private boolean hasBegun(SegmentId segment) throws IOException {
        if (!hasHeader(segment)) {
            return false;
        }
        try (ValidFrameFinder search = files.openForLookup(segment)) {
            return search.hasDataBeyondHeader(headEnd)
                    || corruptionRecord.firstUnreadableOffset(segment.segmentNumber()) >= 0
                    || isOfAnotherStore(segment);
        }
    }

    /** Returns true if the segment's file exists and is at least as long as a header. */
    boolean hasHeader(SegmentId segment) throws IOException {
        if (!files.device().exists(segment.dataFile())) {
            return false;
        }
        try (DeviceFile file = files.device().openForReading(segment.dataFile())) {
            return file.size() >= SegmentHeader.LENGTH_BYTES;
        }
    }

    /** Returns true if the segment belongs to another store, and so must not be deleted. */
    private boolean isOfAnotherStore(SegmentId segment) throws IOException {
        try (DeviceFile file = files.device().openForReading(segment.dataFile())) {
            return !SegmentHeader.read(file, segment).belongsToStore(files.storeId());
        } catch (CorruptSegmentException _) {
            return false;
        }
    }

    /**
     * Rewrites and syncs the header and checkpoint. The previous process may have been killed
     * before its sync, or a failed sync may have left the pages marked as clean in the cache.
     */
    private void makeHeadDurable(SegmentId segment) throws IOException {
        try (DeviceFile file = files.device().open(segment.dataFile())) {
            ByteBuffer head = ByteBuffer.allocateDirect((int) Math.min(headEnd, file.size()));
            try {
                file.read(head, 0);
                file.write(head.flip(), 0);
            } catch (IOException e) {
                // The file may be corrupt. Or the disk is full, which must not prevent startup; no
                // index can be written then either.
                LOG.warn(
                        "{}: failed to rewrite the start of the file: {}",
                        file.name(),
                        e.toString());
            }
            file.sync();
        }
        files.device().syncDirectory(SegmentId.bucketDirectory(bucketId)); // the spare's rename
        files.device().syncDirectory(segment.directory());
    }

    /** Describes a segment without a header. Creates an empty file if the file is missing. */
    String describeLoss(SegmentId segment) throws IOException {
        String path = segment.dataFile();
        String file = files.device().describe(path);
        String state = "has lost its beginning";
        if (!files.device().exists(path)) {
            files.device().createDirectories(segment.directory());
            files.device().create(path).close();
            state = "was missing";
        }
        if (files.device() instanceof MissingBucketPlaceholderDevice missing) {
            return missing.describeLoss();
        }
        return "%s %s: the index of the previous segment shows that this segment existed, and its contents are unknown"
                .formatted(file, state);
    }
}
