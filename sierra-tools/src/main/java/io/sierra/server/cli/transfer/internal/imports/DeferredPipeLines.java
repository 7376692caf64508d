package io.sierra.server.cli.transfer.internal.imports;

import java.io.IOException;
import java.util.List;

/**
 * The lines of a pipe from the first line of a trimmed stream. They wait for the end of the pipe,
 * because any later line may show {@link ReimportDetector} that they were imported before.
 */
final class DeferredPipeLines implements AutoCloseable {
    private final ImportTombstoneIndex tombstones;
    private final DiskBackedQueue queue;

    DeferredPipeLines(ImportTombstoneIndex tombstones) throws IOException {
        this.tombstones = tombstones;
        try {
            queue = new DiskBackedQueue();
        } catch (IOException e) {
            throw TempFile.failure(e);
        }
    }

    /** Keeps lines in a temporary file. */
    void add(List<ImportBatch.Item> items) throws IOException {
        try {
            for (ImportBatch.Item item : items) {
                queue.add(item);
            }
        } catch (IOException e) {
            throw TempFile.failure(e);
        }
    }

    /** Reads all lines, with the tombstones applied. */
    void forEachBatch(ImportLineSelector.BatchHandler handler) throws IOException {
        forEachBatch(Long.MAX_VALUE, () -> {}, handler);
    }

    /** Makes a pass up to a line number; see {@link ImportTombstoneIndex#applyAll}. */
    void forEachBatch(long lastLine, Runnable onDeleted, ImportLineSelector.BatchHandler handler)
            throws IOException {
        queue.rewind();
        while (true) {
            List<ImportBatch.Item> items =
                    queue.takeBatch().stream()
                            .filter(item -> item.location().lineNumber() <= lastLine)
                            .toList();
            if (items.isEmpty()) {
                return;
            }
            handler.accept(tombstones.applyAll(items, onDeleted));
        }
    }

    @Override
    public void close() throws IOException {
        queue.close();
    }
}
