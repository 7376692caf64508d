package io.sierra.tools.imports;

import io.sierra.tools.format.BadLineException;
import io.sierra.tools.format.ChunkedBuffer;
import io.sierra.tools.format.RecordReadResult;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads the batches of lines that an import appends. From a file, it reads the next batch on
 * another thread while the server stores the current batch.
 */
final class BatchReader implements AutoCloseable {

    /** Receives each selected line while it is read, possibly on another thread. */
    interface LineFilter {
        /** Returns false to keep the line out of the batch. */
        boolean admits(ImportBatch.Item item, ChunkedBuffer text) throws IOException;
    }

    record BadLine(ImportFileReader.Location location, String reason) {}

    /** The lines up to the end of the input, a bad line that may not be skipped, or an error. */
    static final class Batch {
        final List<ImportBatch.Item> items = new ArrayList<>();
        final List<BadLine> badLines = new ArrayList<>();
        boolean isLast;
        private long bytes;
        private @Nullable Exception error;

        /** Throws the error that followed the lines, if there was one. */
        void requireNoError() throws IOException {
            switch (error) {
                case IOException e -> throw e;
                case RuntimeException e -> throw e;
                case null, default -> {}
            }
        }
    }

    private final ImportJob job;
    private final ImportFileReader file;
    private final ImportLineSelector selector;
    private final LineFilter filter;
    private final boolean readsAhead;
    private @Nullable CompletableFuture<Batch> following;

    BatchReader(
            ImportJob job, ImportFileReader file, ImportLineSelector selector, LineFilter filter) {
        this.job = job;
        this.file = file;
        this.selector = selector;
        this.filter = filter;
        this.readsAhead = job.input().isRepeatable(); // a pipe could block
    }

    /** Returns the next batch, and shows the progress with the number of settled lines. */
    Batch next(int maxLines, long settledLines) {
        Batch batch = following == null ? read(maxLines) : following.join();
        job.log().update(settledLines, file);
        // Beside a large batch, the heap may have no room for a long line.
        following =
                readsAhead && !batch.isLast && batch.bytes < RecordReadAhead.MAX_BYTES
                        ? CompletableFuture.supplyAsync(
                                () -> read(maxLines), Thread::startVirtualThread)
                        : null;
        return batch;
    }

    private Batch read(int maxLines) {
        Batch batch = new Batch();
        try {
            while (!batch.isLast
                    && batch.items.size() + batch.badLines.size() < maxLines
                    && batch.bytes < BatchLimits.BYTES) {
                switch (file.next()) {
                    case RecordReadResult.Line line -> add(line.text(), batch);
                    case RecordReadResult.BadLine bad -> addBad(bad.reason(), batch);
                    case RecordReadResult.End _ -> batch.isLast = true;
                    case RecordReadResult.Pause _ -> {
                        return batch;
                    }
                }
            }
        } catch (IOException | RuntimeException e) {
            batch.error = e;
            batch.isLast = true;
        }
        return batch;
    }

    private void add(ChunkedBuffer text, Batch batch) throws IOException {
        batch.bytes += text.lengthBytes();
        try {
            ImportBatch.Item item = selector.itemOf(text, file);
            if (item != null && filter.admits(item, text)) {
                batch.items.add(item);
            }
        } catch (BadLineException e) {
            addBad(String.valueOf(e.getMessage()), batch);
        }
    }

    private void addBad(String reason, Batch batch) {
        batch.badLines.add(new BadLine(file.location(), reason));
        batch.isLast = !job.options().skipsBad();
    }

    /** Waits until no other thread uses the file and the selector. */
    @Override
    public void close() {
        if (following != null) {
            var _ = following.exceptionally(_ -> new Batch()).join();
        }
    }
}
