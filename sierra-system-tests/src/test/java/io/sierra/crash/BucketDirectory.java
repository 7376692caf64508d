package io.sierra.crash;

import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/** Locates and corrupts the files of a bucket. */
final class BucketDirectory {
    private static final int BLOCK_BYTES = 4_096;

    /** Length of the last frame after a clean shutdown: only a header, which ends in zeros. */
    private static final int FRAME_HEADER_BYTES = 104;

    /** Position of {@code copyOffset} in the head of a compressed file. */
    private static final int COPY_OFFSET_FIELD = 32;

    private final Path data;
    private final Path bucket;
    private final SplittableRandom random;

    BucketDirectory(Path data, int bucketId, SplittableRandom random) {
        this.data = data;
        this.bucket = data.resolve("buckets/%05d".formatted(bucketId));
        this.random = random;
    }

    Path file(String name) {
        return data.resolve(name);
    }

    /** Returns the segment files, with the open segment last. */
    List<Path> segments() throws IOException {
        try (Stream<Path> paths = Files.list(bucket.resolve("segments"))) {
            return paths.sorted().map(segment -> segment.resolve("data.evts")).toList();
        }
    }

    static boolean isCompressed(Path segment) {
        try (InputStream in = Files.newInputStream(segment)) {
            return new String(in.readNBytes(4), StandardCharsets.US_ASCII).equals("EVTZ");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    Path openSegment() throws IOException {
        return segments().getLast();
    }

    /** Returns the middle one of the segment files. */
    Path sealedSegment() throws IOException {
        return segments().get(segments().size() / 2);
    }

    List<Path> indexes() throws IOException {
        return DirectoryTreeUtils.list(bucket).stream()
                .filter(path -> path.toString().endsWith("idx"))
                .toList();
    }

    Path anyIndex() throws IOException {
        List<Path> indexes = indexes();
        return indexes.get(random.nextInt(indexes.size()));
    }

    void deleteIndexes() throws IOException {
        for (Path index : indexes()) {
            Files.delete(index);
        }
    }

    /** Flips a random bit in the middle half of a file, ignoring trailing zeros. */
    void flipBit(Path file) throws IOException {
        long end = contentEnd(file);
        flipBitAt(file, end / 4 + random.nextLong(Math.max(1, end / 2)));
    }

    void flipBitAt(Path file, long offset) throws IOException {
        try (RandomAccessFile access = new RandomAccessFile(file.toFile(), "rw")) {
            access.seek(offset);
            int value = access.read();
            access.seek(offset);
            access.write(value ^ 1 << random.nextInt(8));
        }
    }

    void overwriteSome(Path file) throws IOException {
        try (RandomAccessFile access = new RandomAccessFile(file.toFile(), "rw")) {
            access.seek(contentEnd(file) / 2);
            access.write(new byte[Math.min(BLOCK_BYTES, (int) (contentEnd(file) / 4))]);
        }
    }

    /**
     * Zeroes a random sector that is full of frames, and returns its offset. A compressed file
     * starts and ends with a copy of its metadata, whose loss affects no read.
     */
    long zeroSector(Path file) throws IOException {
        long start = 0;
        long end = contentEnd(file);
        if (isCompressed(file)) {
            end = metadataCopyOffset(file);
            start = Files.size(file) - end;
        }
        long offset =
                random.nextLong(Math.ceilDiv(start, BLOCK_BYTES), end / BLOCK_BYTES) * BLOCK_BYTES;
        try (RandomAccessFile access = new RandomAccessFile(file.toFile(), "rw")) {
            access.seek(offset);
            access.write(new byte[BLOCK_BYTES]);
        }
        return offset;
    }

    private static long metadataCopyOffset(Path compressed) throws IOException {
        return ByteBuffer.wrap(Files.readAllBytes(compressed))
                .order(ByteOrder.LITTLE_ENDIAN)
                .getLong(COPY_OFFSET_FIELD);
    }

    /** Truncates a file to half of its length, ignoring trailing zeros. */
    void truncate(Path file) throws IOException {
        truncateTo(file, contentEnd(file) / 2);
    }

    void truncateTo(Path file, long lengthBytes) throws IOException {
        try (RandomAccessFile access = new RandomAccessFile(file.toFile(), "rw")) {
            access.setLength(lengthBytes);
        }
    }

    void writePastEnd(Path file) throws IOException {
        try (RandomAccessFile access = new RandomAccessFile(file.toFile(), "rw")) {
            access.seek(framesEnd(file) + 16);
            access.write(garbage(300));
        }
    }

    byte[] garbage(int lengthBytes) {
        byte[] bytes = new byte[lengthBytes];
        random.nextBytes(bytes);
        return bytes;
    }

    /** Returns an offset shortly after the last frame. */
    static long framesEnd(Path file) throws IOException {
        return (contentEnd(file) + FRAME_HEADER_BYTES + Long.BYTES - 1) & -Long.BYTES;
    }

    /** Returns the length of a file without its trailing zeros. */
    private static long contentEnd(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        int end = bytes.length;
        while (end > 0 && bytes[end - 1] == 0) {
            end--;
        }
        return end;
    }
}
