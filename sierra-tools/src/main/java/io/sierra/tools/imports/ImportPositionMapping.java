package io.sierra.tools.imports;

import io.sierra.tools.format.EventLine;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Records the partition and sequence number of each imported event in the source store and in the
 * target store, so that consumer checkpoints can be translated. The checkpoint to translate may be
 * known only after the last line, so the positions are kept in a temporary file. Few imports need
 * the positions, so a failure to write the file is reported only when the file is read.
 */
final class ImportPositionMapping implements AutoCloseable {
    private static final int ENTRY_BYTES = 2 * (Short.BYTES + Long.BYTES);
    private static final int BUFFERED_ENTRIES = 4096;

    private final ByteBuffer unwritten = ByteBuffer.allocate(BUFFERED_ENTRIES * ENTRY_BYTES);

    /** By target partition, the first sequence of a line that has no source position. */
    private final Map<Integer, Long> firstWithoutSource = new HashMap<>();

    private long entries;
    private @Nullable TempFile file;
    private @Nullable IOException failure;

    /** Records where the target has stored a line. */
    void add(EventLine line, int partition, long sequence) {
        if (line.partitionId() < 0) {
            firstWithoutSource.merge(partition, sequence, Math::min);
            return;
        }
        if (!unwritten.hasRemaining()) {
            flush();
        }
        unwritten.putShort((short) line.partitionId()).putLong(line.partitionSequence());
        unwritten.putShort((short) partition).putLong(sequence);
        entries++;
    }

    /**
     * Returns, by target partition, the sequence of the first imported event that did not precede
     * the given positions in the source. Omits the partitions without such an event.
     */
    Map<Integer, Long> firstFrom(long[] sourcePositions) throws IOException {
        flush();
        if (failure != null) {
            throw new IOException(
                    "cannot translate the start of a processor without a temporary file in %s (%s); repeat the import with SIERRA_JAVA_OPTS=-Djava.io.tmpdir=DIR"
                            .formatted(System.getProperty("java.io.tmpdir"), failure.getMessage()),
                    failure);
        }
        Map<Integer, Long> first = new HashMap<>(firstWithoutSource);
        try (var input = new DataInputStream(new BufferedInputStream(file().input()))) {
            for (long i = 0; i < entries; i++) {
                int sourcePartition = input.readUnsignedShort();
                long sourceSequence = input.readLong();
                int partition = input.readUnsignedShort();
                long sequence = input.readLong();
                if (sourcePartition >= sourcePositions.length
                        || sourceSequence >= sourcePositions[sourcePartition]) {
                    first.merge(partition, sequence, Math::min);
                }
            }
        }
        return first;
    }

    private void flush() {
        try {
            if (failure == null) {
                file().output().write(unwritten.array(), 0, unwritten.position());
            }
        } catch (IOException e) {
            abandon(e);
        }
        unwritten.clear();
    }

    /** Frees the file's space, which the rest of the import may need. */
    private void abandon(IOException cause) {
        failure = cause;
        try {
            close();
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
    }

    private TempFile file() throws IOException {
        if (file == null) {
            file = new TempFile();
        }
        return file;
    }

    @Override
    public void close() throws IOException {
        if (file != null) {
            file.close();
        }
    }
}
