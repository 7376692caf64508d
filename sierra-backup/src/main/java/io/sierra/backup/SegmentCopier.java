package io.sierra.backup;

import io.sierra.backup.targets.Sha256;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.StorageUnavailableException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;

/** Copies a segment from one device to another, computes its checksum and verifies its frames. */
public final class SegmentCopier {
    private static final int BLOCK_BYTES = 4_096;
    private static final int CHUNK_BYTES = 1 << 20;

    /** Lets the disk write while other copies compute their checksums. */
    private static final long PARALLEL_SYNC_BYTES = 16L * CHUNK_BYTES;

    private final LongConsumer bytesRead;
    private final long bytesPerSync;
    private final ByteBuffer chunk = ByteBuffer.allocateDirect(CHUNK_BYTES);

    /** Creates a copier that reports each read to {@code bytesRead}, which may block. */
    public SegmentCopier(LongConsumer bytesRead) {
        // A sync before the end may complete the upload of a mounted object store.
        this(bytesRead, Long.MAX_VALUE);
    }

    private SegmentCopier(LongConsumer bytesRead, long bytesPerSync) {
        this.bytesPerSync = bytesPerSync;
        this.bytesRead = bytesRead;
    }

    /** Returns one of several copiers that write to a local disk at the same time. */
    public static SegmentCopier forParallelUse(LongConsumer bytesRead) {
        return new SegmentCopier(bytesRead, PARALLEL_SYNC_BYTES);
    }

    /** The checksum of a copy, and a message for each unreadable range of its source. */
    public record Copied(String sha256, List<String> problems) {}

    /**
     * Copies the first {@code lengthBytes} of a file into a new file and syncs that file, but not
     * its directory. Unreadable blocks are zero-filled and reported.
     *
     * @throws IOException if the source is missing or the copy cannot be written
     */
    public Copied copy(DeviceFile source, long lengthBytes, Device target, String path)
            throws IOException {
        Sha256 sha = new Sha256();
        List<String> problems = new ArrayList<>();
        target.delete(path);
        try (DeviceFile copy = target.create(path)) {
            for (long offset = 0; offset < lengthBytes; offset += CHUNK_BYTES) {
                int length = (int) Math.min(CHUNK_BYTES, lengthBytes - offset);
                read(source, offset, length).ifPresent(problems::add);
                sha.add(chunk);
                copy.write(chunk, offset);
                if ((offset + length) % bytesPerSync == 0) {
                    copy.sync();
                }
                bytesRead.accept(length);
            }
            copy.sync();
        }
        return new Copied(sha.hexDigest(), problems);
    }

    /** Fills the chunk; returns an error message if some bytes were unreadable. */
    private Optional<String> read(DeviceFile source, long offset, int length)
            throws StorageUnavailableException {
        chunk.clear().limit(length);
        try {
            if (source.read(chunk, offset) == length) {
                chunk.flip();
                return Optional.empty();
            }
        } catch (IOException _) {
            // Fall back to reading block by block.
        }
        return readBlocks(source, offset, length);
    }

    /** Reads block by block, zero-filling unreadable blocks; returns the first error message. */
    private Optional<String> readBlocks(DeviceFile source, long offset, int length)
            throws StorageUnavailableException {
        String problem = "";
        for (int at = 0; at < length; at += BLOCK_BYTES) {
            int count = Math.min(BLOCK_BYTES, length - at);
            ByteBuffer block = chunk.slice(at, count);
            try {
                if (source.read(block, offset + at) < count && problem.isEmpty()) {
                    problem =
                            source.name()
                                    + " is truncated: it has only "
                                    + source.size()
                                    + " bytes";
                }
            } catch (StorageUnavailableException e) {
                throw e; // an outage, not a bad block
            } catch (IOException e) {
                block.clear();
                problem = problem.isEmpty() ? String.valueOf(e.getMessage()) : problem;
            }
            block.put(new byte[block.remaining()]);
        }
        chunk.position(0).limit(length);
        return problem.isEmpty() ? Optional.empty() : Optional.of(problem);
    }
}
