package io.sierra.tools.imports;

import io.sierra.storage.resources.HeapBudgetPlan;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.remote.RetryBackoff;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.ObjLongConsumer;

/** Sends the selected lines of an import to the server, and counts the outcomes. */
final class EventAppender implements AutoCloseable {

    /**
     * A file's batches grow up to this size while none needs a retry, which sends most lines again.
     */
    private static final int MAX_BATCH_LINES =
            Math.clamp(HeapBudgetPlan.CURRENT.heapBytes() >> 17, BatchLimits.LINES, 4_000);

    private final ImportJob job;
    private final ConcurrentAppendGuard guard;
    private final ReimportDetector reimports;
    private final ObjLongConsumer<EventLine> onStored;
    private final BiConsumer<ImportBatch.Item, String> onRejected;
    private final CrossPartitionOrderPreserver order;
    private final StreamVersionCache knownVersions;
    private final Map<Integer, Long> ends = new HashMap<>();
    private final ImportPositionMapping positions = new ImportPositionMapping();
    private int batchLines = BatchLimits.LINES;

    private long added;
    private long alreadyStored;
    private long skipped;

    /**
     * Creates an appender.
     *
     * @param onStored receives each line that the server has, with its stream version there
     * @param onRejected receives each line that the server rejects for good, with the reason
     */
    EventAppender(
            ImportJob job,
            ConcurrentAppendGuard guard,
            ReimportDetector reimports,
            ObjLongConsumer<EventLine> onStored,
            BiConsumer<ImportBatch.Item, String> onRejected) {
        this.job = job;
        this.guard = guard;
        this.reimports = reimports;
        this.onStored = onStored;
        this.onRejected = onRejected;
        this.order = new CrossPartitionOrderPreserver(job.link(), job.log());
        this.knownVersions =
                new StreamVersionCache(job.link(), job.keyRule(), ImportFileValidator.TABLE_BYTES);
    }

    /** Returns the number of lines that the next batch should have. */
    int batchLines() {
        return batchLines;
    }

    /** Returns once every line is stored, skipped or rejected. */
    void append(List<ImportBatch.Item> items) throws IOException {
        for (ImportBatch.Item item : items) {
            long position = job.prescan().positionOf(item);
            if (position >= 0) {
                onStored.accept(item.event(), position);
            }
        }
        List<ImportBatch.Item> unknown = new ArrayList<>(order.number(items));
        unknown.removeIf(job.prescan()::isStoredUnderOtherId);
        alreadyStored += items.size() - unknown.size();
        ImportBatch batch =
                new ImportBatch(
                        unknown,
                        order,
                        knownVersions,
                        onRejected,
                        (line, version) -> {
                            guard.onStored(line, version);
                            onStored.accept(line, version);
                        },
                        this::recordPosition,
                        reimports::wasReached);
        try {
            sendAll(batch);
        } finally {
            added += batch.added();
            job.log()
                    .warn(
                            batch.unanswered(),
                            "more lines may have been stored; repeat the import to complete it");
            alreadyStored += batch.alreadyStored();
            skipped += batch.skipped();
        }
    }

    /** Appends events that are not lines of the file, such as translated checkpoints. */
    void appendUncounted(List<ImportBatch.Item> items) throws IOException {
        sendAll(new ImportBatch(items, order, knownVersions, onRejected));
    }

    private void sendAll(ImportBatch batch) throws IOException {
        RetryBackoff backoff = job.link().newBackoff();
        batchLines =
                job.input().isRepeatable()
                        ? Math.min(2 * batchLines, MAX_BATCH_LINES)
                        : BatchLimits.LINES;
        while (!batch.isDone()) {
            if (batch.sendOnce(job.link(), guard::check)) {
                backoff.onProgress();
            } else {
                backoff.pause("appends", batch.lastError());
            }
            batchLines = batch.isDone() ? batchLines : BatchLimits.LINES;
        }
    }

    private void recordPosition(EventLine line, int partition, long sequence) {
        ends.merge(partition, sequence + 1, Math::max);
        if (!job.input().isRepeatable() || job.prescan().hasCheckpoints()) {
            positions.add(line, partition, sequence);
        }
    }

    /** Returns, by partition, the sequence after the imported events. */
    Map<Integer, Long> ends() {
        return ends;
    }

    ImportPositionMapping positions() {
        return positions;
    }

    long added() {
        return added;
    }

    long alreadyStored() {
        return alreadyStored;
    }

    long skipped() {
        return skipped;
    }

    void report(boolean wasValidated) {
        order.report(wasValidated);
        job.log()
                .warn(
                        skipped,
                        "lines were skipped: a later line of their stream is already stored, so"
                                + " they were imported before and have expired");
    }

    @Override
    public void close() throws IOException {
        positions.close();
    }
}
