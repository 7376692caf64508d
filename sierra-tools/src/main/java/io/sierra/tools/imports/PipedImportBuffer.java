package io.sierra.tools.imports;

import java.io.IOException;
import java.util.List;

/**
 * Buffers the lines of an import from a pipe in a temporary file until the input ends. Buffering
 * starts at the first line whose stream has lost its oldest events in the target store. Such lines
 * may have been imported before and deleted since, and {@link ReimportDetector} may need any later
 * line to tell.
 */
final class PipedImportBuffer implements AutoCloseable {
    private final ImportTombstoneIndex tombstones;
    private final DiskBackedQueue queue = new DiskBackedQueue();

    PipedImportBuffer(ImportTombstoneIndex tombstones) {
        this.tombstones = tombstones;
    }

    /** Keeps lines in a temporary file. */
    void add(List<ImportBatch.Item> items) throws IOException {
        for (ImportBatch.Item item : items) {
            queue.add(item);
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
