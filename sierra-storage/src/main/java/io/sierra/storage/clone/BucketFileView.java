package io.sierra.storage.clone;

import io.sierra.storage.bucket.HealableBucket;
import io.sierra.storage.healing.StoreHealer;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileWindow;
import io.sierra.storage.segment.SegmentHeader;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A crash-consistent set of a running bucket's files, which the sending node of a clone reads for
 * transfer. A file that the bucket has since replaced or deleted is readable only if it was
 * <i>pinned</i>, which means kept open. Not thread-safe.
 */
public final class BucketFileView implements AutoCloseable {
    /** Bounds the file descriptors of one image. */
    public static final int MAX_PINNED_FILES = 256;

    private static final Logger LOG = LoggerFactory.getLogger(BucketFileView.class);

    private final long id;
    private final HealableBucket bucket;
    private final Device device;
    private final List<CloneFileInfo> files;
    private final StoreHealer healer;

    /** The open files, by position in {@link #files}. */
    private final NavigableMap<Integer, OpenFile> pinned = new TreeMap<>();

    /** A file, and a window over its stored bytes, which takes memory only once it is read. */
    private record OpenFile(DeviceFile file, FileWindow window) {}

    BucketFileView(long id, HealableBucket bucket, List<CloneFileInfo> files, StoreHealer healer) {
        this.id = id;
        this.bucket = bucket;
        this.device = bucket.device();
        this.files = List.copyOf(files);
        this.healer = healer;
    }

    public long id() {
        return id;
    }

    /** Returns the files in the order in which they must be read. The open segment is last. */
    public List<CloneFileInfo> files() {
        return files;
    }

    void pinOpenSegment() throws IOException {
        if (!files.isEmpty() && files.getLast().isOpenSegment()) {
            pinned.put(files.size() - 1, openUncached(files.size() - 1));
        }
    }

    /** Bypasses the page cache, which holds the data of the donor's own clients. */
    private OpenFile openUncached(int position) throws IOException {
        DeviceFile file = device.openUncachedForReading(pathOf(position));
        return new OpenFile(file, new FileWindow(file.physicalFile()));
    }

    /**
     * Pins files, the last ones first. A pinned file keeps its disk space after the bucket has
     * deleted it, so the pins never exceed half of the free space.
     */
    public void pin(List<Integer> positions) throws IOException {
        long budgetBytes = device.usableBytes() / 2;
        for (int position : positions.reversed()) {
            long lengthBytes = files.get(position).lengthBytes();
            if (lengthBytes <= budgetBytes
                    && pinned.size() < MAX_PINNED_FILES
                    && tryToOpen(position)) {
                budgetBytes -= lengthBytes;
            }
        }
    }

    private boolean tryToOpen(int position) {
        try {
            return open(position) != null;
        } catch (IOException _) {
            return false; // the read reports the error
        }
    }

    /**
     * Reads stored bytes, and releases the files before this one.
     *
     * @return a buffer that is valid until the next call; null if the listed version of the file no
     *     longer exists
     */
    public @Nullable ByteBuffer read(int position, long fileOffset, int lengthBytes)
            throws IOException {
        release(pinned.headMap(position));
        if (position < files.size() - 1
                && !bucket.hasDiskSpace(bucket.files().segmentSizeBytes())) {
            release(pinned.subMap(position + 1, files.size() - 1)); // appends need the space
        }
        try {
            OpenFile open = open(position);
            return open == null ? null : read(open, fileOffset, lengthBytes);
        } catch (IOException e) {
            if (files.get(position).isOpenSegment() || isCurrent(position)) {
                throw e;
            }
            return null; // on a network file system, even an open file can be deleted
        }
    }

    private static ByteBuffer read(OpenFile open, long fileOffset, int lengthBytes)
            throws IOException {
        FileWindow window = open.window;
        if (!window.tryLoad(fileOffset, lengthBytes)) {
            throw new EOFException(open.file.name() + " is truncated");
        }
        String problem = window.readErrorIn(fileOffset, fileOffset + lengthBytes);
        if (problem != null) {
            throw new IOException(problem);
        }
        return window.bytes()
                .asSlice(fileOffset - window.startOffset(), lengthBytes)
                .asByteBuffer();
    }

    private @Nullable OpenFile open(int position) throws IOException {
        if (!pinned.containsKey(position)) {
            pinned.put(position, openUncached(position));
            boolean isListedVersion = false;
            try {
                isListedVersion = isCurrent(position);
            } finally {
                if (!isListedVersion) {
                    release(pinned.subMap(position, position + 1));
                }
            }
        }
        return pinned.get(position);
    }

    private boolean isCurrent(int position) throws IOException {
        try {
            return device.modificationStampOf(pathOf(position)) == files.get(position).version();
        } catch (NoSuchFileException _) {
            return false;
        }
    }

    /** Returns the end of a segment's frames, which no rewrite of the segment changes. */
    public long dataEndOffsetOf(CloneFileInfo segment) throws IOException {
        return segment.isOpenSegment()
                ? segment.lengthBytes()
                : headerOf(segment.segmentNumber() + 1).previousDataEnd();
    }

    public boolean hasAcceptedLoss(CloneFileInfo segment) throws IOException {
        return headerOf(segment.segmentNumber()).hasAcceptedLoss();
    }

    private SegmentHeader headerOf(int number) throws IOException {
        SegmentHeader header = bucket.headerOf(number);
        if (header == null) {
            healer.scheduleCheck(bucket.store().bucketId(), number);
            throw new IOException(
                    "the header of %s is corrupt".formatted(bucket.segmentId(number).dataFile()));
        }
        return header;
    }

    private String pathOf(int position) {
        return files.get(position).pathIn(bucket.store().bucketId());
    }

    private static void release(Map<Integer, OpenFile> open) {
        for (OpenFile each : open.values()) {
            try (DeviceFile _ = each.file) {
                each.window.close();
            } catch (IOException e) {
                LOG.debug("cannot close {}", each.file.name(), e);
            }
        }
        open.clear();
    }

    @Override
    public void close() {
        release(pinned);
    }
}
