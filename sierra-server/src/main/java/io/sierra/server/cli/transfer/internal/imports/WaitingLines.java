package io.sierra.server.cli.transfer.internal.imports;

import io.sierra.server.cli.transfer.internal.remote.ReconnectingClient;
import java.io.IOException;
import java.util.List;

/**
 * The lines of a pipe from the first line of a trimmed stream. They wait for the end of the pipe,
 * because any later line may show {@link ReimportDetector} that they were imported before.
 */
final class WaitingLines implements AutoCloseable {
    private final DiskBackedQueue queue;
    private final ImportDryRun dryRun;
    private final ExportGapCheck gaps;
    private final boolean checksGaps;

    WaitingLines(
            ReconnectingClient link,
            ImportOptions options,
            ReimportDetector reimports,
            ImportLog log)
            throws IOException {
        dryRun = new ImportDryRun(link, new ImportPrescan(), reimports, /* canExpire= */ true);
        gaps = new ExportGapCheck(link, log);
        checksGaps = !options.ignoresVersions();
        try {
            queue = new DiskBackedQueue();
        } catch (IOException e) {
            throw TempFile.failure(e);
        }
    }

    /** Compares lines with the store, and keeps them in a temporary file. */
    void add(List<ImportBatch.Item> items) throws IOException {
        dryRun.compare(items);
        if (checksGaps) {
            gaps.compare(items);
        }
        try {
            for (ImportBatch.Item item : items) {
                queue.add(item);
            }
        } catch (IOException e) {
            throw TempFile.failure(e);
        }
    }

    /** Removes and returns the next batch of lines, which is empty at the end. */
    List<ImportBatch.Item> takeBatch() throws IOException {
        return queue.takeBatch();
    }

    @Override
    public void close() throws IOException {
        queue.close();
    }
}
