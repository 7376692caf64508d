package io.sierra.tools.imports;

import io.sierra.storage.resources.HeapBudgetPlan;
import io.sierra.tools.format.ChunkedBuffer;
import io.sierra.tools.format.EventLine;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads and parses the next chunk of a file on another thread, while the caller uses the current
 * chunk.
 *
 * <p>A record that the source could not parse ends the chunk, and nothing is read until the caller
 * asks for the record after it. The caller can thus parse that record itself, and has the heap to
 * itself for a long line.
 */
final class RecordReadAhead implements AutoCloseable {
    /** Limits a chunk, and the lines that the source should parse. */
    static final long MAX_BYTES =
            Math.min(BatchLimits.BYTES, HeapBudgetPlan.CURRENT.heapBytes() / 64);

    private static final int MAX_RECORDS =
            Math.clamp(HeapBudgetPlan.CURRENT.heapBytes() >> 18, 250, 2_000);

    /**
     * A record of the file. Without a line, it marks an error or the end of the file.
     *
     * @param bytesRead how much of the file had been read after the record
     * @param event null if the line is blank, invalid or long
     */
    record Parsed(
            long number,
            long bytesRead,
            @Nullable ChunkedBuffer line,
            @Nullable EventLine event,
            @Nullable Exception error) {
        private boolean endsChunk() {
            return line == null
                    || (event == null && (line.lengthBytes() > MAX_BYTES || !line.isBlank()));
        }
    }

    private final Supplier<Parsed> source;
    private Deque<Parsed> current = new ArrayDeque<>();
    private @Nullable CompletableFuture<Deque<Parsed>> following;

    /** The source is called by one thread at a time. */
    RecordReadAhead(Supplier<Parsed> source) {
        this.source = source;
    }

    Parsed next() {
        if (current.isEmpty()) {
            current = following == null ? readChunk() : following.join();
            following =
                    current.getLast().endsChunk()
                            ? null
                            : CompletableFuture.supplyAsync(
                                    this::readChunk, Thread::startVirtualThread);
        }
        return current.remove();
    }

    private Deque<Parsed> readChunk() {
        Deque<Parsed> chunk = new ArrayDeque<>();
        long bytes = 0;
        Parsed last;
        do {
            last = source.get();
            chunk.add(last);
            bytes += last.line == null ? 0 : last.line.lengthBytes();
        } while (!last.endsChunk() && chunk.size() < MAX_RECORDS && bytes < MAX_BYTES);
        return chunk;
    }

    /** Waits until no other thread uses the source. */
    @Override
    public void close() {
        if (following != null) {
            var _ = following.join();
        }
    }
}
