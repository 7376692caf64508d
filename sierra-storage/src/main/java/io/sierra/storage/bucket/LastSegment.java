package io.sierra.storage.bucket;

import io.sierra.storage.index.IndexFiles;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the last segment of a bucket, and tells one that a crash has left unfinished from one that
 * has lost its beginning.
 *
 * <p>A segment's header, checkpoint and name are durable before the index of the segment before is
 * written. An index therefore proves that the next segment had begun, whatever is left of it. A
 * start keeps this true, since it may find a beginning that is in the page cache only.
 */
final class LastSegment {
    private static final Logger LOG = LoggerFactory.getLogger(LastSegment.class);

    private final BucketFiles files;
    private final int bucketId;
    private final DamageNotes notes;

    /** Largest offset at which the first frame after a checkpoint can begin. */
    private final long headEnd;

    /**
     * The segments of a bucket.
     *
     * @param partitions of the bucket
     * @param notes of the bucket
     */
    LastSegment(BucketFiles files, int bucketId, int partitions, DamageNotes notes) {
        this.notes = notes;
        this.files = files;
        this.bucketId = bucketId;
        this.headEnd = SegmentHeader.LENGTH_BYTES + FrameEncoder.lengthOfCheckpoint(partitions);
    }

    /**
     * Number of the last segment that has begun, or -1. Removes one that has not. Missing
     * directories before it are created again; their contents are lost.
     *
     * @throws IOException if it cannot be told which one is the last
     */
    int find() throws IOException {
        NavigableSet<Integer> numbers = numbers();
        int last = numbers.isEmpty() ? -1 : numbers.last();
        if (last < 0) {
            return last;
        }
        SegmentId segment = files.segment(bucketId, last);
        if (isIndexed(last) || isIndexed(last - 1)) {
            makeMissingDirectories(numbers);
            return isIndexed(last) ? last + 1 : last; // not even its directory is left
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
        files.device().syncDirectory(segment.directory()); // or it might be back after a crash
        return last - 1;
    }

    private NavigableSet<Integer> numbers() throws IOException {
        String segments = SegmentId.segmentsDirectory(bucketId);
        NavigableSet<Integer> numbers = new TreeSet<>();
        for (String name : files.device().list(segments)) {
            int number = SegmentId.numberOf(name);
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
                files.device().createDirectories(files.segment(bucketId, number).directory());
            }
        }
    }

    private boolean isIndexed(int segmentNumber) throws IOException {
        return segmentNumber >= 0
                && IndexFiles.exist(
                        files.device(), SegmentId.bucketDirectory(bucketId), segmentNumber);
    }

    private boolean hasBegun(SegmentId segment) throws IOException {
        if (!hasHeader(segment)) {
            return false;
        }
        try (FrameSearch search = files.lookInto(segment)) {
            return search.hasBegun(headEnd)
                    || notes.unreadOffset(segment.segmentNumber()) >= 0
                    || isOfAnotherStore(segment);
        }
    }

    /** Whether there is a file that is long enough for a header, whatever it holds. */
    boolean hasHeader(SegmentId segment) throws IOException {
        if (!files.device().exists(segment.dataFile())) {
            return false;
        }
        try (DeviceFile file = files.device().openForReading(segment.dataFile())) {
            return file.size() >= SegmentHeader.LENGTH_BYTES;
        }
    }

    /** Whether the segment is another store's: it does not verify here, but is not worthless. */
    private boolean isOfAnotherStore(SegmentId segment) throws IOException {
        try (DeviceFile file = files.device().openForReading(segment.dataFile())) {
            return !SegmentHeader.read(file, segment).isOfStore(files.storeId());
        } catch (CorruptSegmentException _) {
            return false;
        }
    }

    /**
     * Writes the beginning once more and syncs it. Its creator may have been killed before a sync,
     * or after a failed one that left the pages in the cache, taken for written.
     */
    private void makeHeadDurable(SegmentId segment) throws IOException {
        try (DeviceFile file = files.device().open(segment.dataFile())) {
            ByteBuffer head = ByteBuffer.allocateDirect((int) Math.min(headEnd, file.size()));
            try {
                file.read(head, 0);
                file.write(head.flip(), 0);
            } catch (IOException e) {
                // It may be damaged. Or the disk is full, which must not keep the store closed; it
                // takes no index then either.
                LOG.warn(
                        "{}: failed to rewrite the start of the file: {}",
                        file.name(),
                        e.toString());
            }
            file.sync();
        }
        files.device().syncDirectory(SegmentId.bucketDirectory(bucketId)); // the spare's name
        files.device().syncDirectory(segment.directory());
    }

    /** Describes the loss for people. Creates an empty file where there is none, to be opened. */
    String describeLoss(SegmentId segment) throws IOException {
        String path = segment.dataFile();
        String file = files.device().describe(path);
        String state = "has lost its beginning";
        if (!files.device().exists(path)) {
            files.device().createDirectories(segment.directory());
            files.device().create(path).close();
            state = "was missing";
        }
        return "%s %s: the index of the previous segment shows that this segment existed, and its contents are unknown"
                .formatted(file, state);
    }
}
