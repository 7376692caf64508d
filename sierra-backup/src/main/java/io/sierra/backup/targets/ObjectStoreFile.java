package io.sierra.backup.targets;

import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.PackedSegmentFile;
import io.sierra.storage.io.StorageUnavailableException;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Presents an object in an object store as a read-only file. Downloads byte ranges, which grow
 * while the access is sequential. Not thread-safe.
 */
final class ObjectStoreFile implements DeviceFile {
    private static final int MIN_RANGE_BYTES = 16 << 10;
    private static final int MAX_RANGE_BYTES = 8 << 20;

    /** The reader of a compressed file alternates between its table and its data. */
    private static final int MAX_RANGES = 3;

    private record Range(long start, byte[] bytes) {}

    private final ObjectStore objects;
    private final ObjectStore.Entry object;

    /** The most recently used range is first. */
    private final Deque<Range> ranges = new ArrayDeque<>();

    private @Nullable StorageUnavailableException failure;

    private ObjectStoreFile(ObjectStore objects, ObjectStore.Entry object) {
        this.objects = objects;
        this.object = object;
    }

    static DeviceFile open(ObjectStore objects, ObjectStore.Entry object) throws IOException {
        ObjectStoreFile file = new ObjectStoreFile(objects, object);
        DeviceFile unpacked =
                object.key().endsWith(".evts") ? PackedSegmentFile.wrapIfPacked(file) : file;
        if (file.failure
                != null) { // PackedSegmentFile takes an unreadable file for an unpacked file
            throw file.failure;
        }
        return unpacked;
    }

    static StorageUnavailableException outage(IOException cause) {
        String detail = cause instanceof NoSuchFileException ? " was deleted during the read" : "";
        StorageUnavailableException outage =
                new StorageUnavailableException(cause.getMessage() + detail);
        outage.initCause(cause);
        return outage;
    }

    @Override
    public int read(ByteBuffer target, long fileOffset) throws IOException {
        long at = fileOffset;
        while (target.hasRemaining() && at < size()) {
            Range range = takeRange(at, target.remaining());
            ranges.addFirst(range);
            int offset = (int) (at - range.start);
            int length = Math.min(target.remaining(), range.bytes.length - offset);
            target.put(range.bytes, offset, length);
            at += length;
        }
        return (int) (at - fileOffset);
    }

    private Range takeRange(long at, int wanted) throws StorageUnavailableException {
        long length = wanted;
        for (Range range : ranges) {
            if (range.start <= at && at < range.start + range.bytes.length) {
                ranges.remove(range);
                return range;
            }
            if (range.start <= at && at <= range.start + 2L * range.bytes.length) {
                length = Math.max(length, 4L * range.bytes.length);
            }
        }
        // Many files may be read at a time, so a long scan frees the range that it has passed.
        if (length >= MAX_RANGE_BYTES) {
            ranges.removeIf(range -> range.start + range.bytes.length == at);
        }
        if (ranges.size() == MAX_RANGES) {
            ranges.removeLast();
        }
        try {
            byte[] bytes =
                    objects.read(
                            object.key(), at, Math.clamp(length, MIN_RANGE_BYTES, MAX_RANGE_BYTES));
            if (bytes.length == 0) {
                throw new IOException(name() + " was replaced during the read");
            }
            return new Range(at, bytes);
        } catch (IOException e) {
            failure = outage(e);
            throw failure;
        }
    }

    @Override
    public String name() {
        return objects.describe(object.key());
    }

    @Override
    public long size() {
        return object.size();
    }

    @Override
    public void setSize(long sizeBytes) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void write(ByteBuffer source, long fileOffset) {
        throw new UnsupportedOperationException();
    }

    @Override
    public MemorySegment map(long fileOffset, long lengthBytes, Arena arena) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void sync() {}

    @Override
    public void close() {}
}
