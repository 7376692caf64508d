package io.sierra.tools.imports;

import io.sierra.tools.format.ChunkedBuffer;
import io.sierra.tools.format.EventLine;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Stores the lines of an open pipe as they arrive, up to the first line that must wait. The import
 * then reads the pipe to its end, and validates it like a file.
 */
final class PipedImportScheduler {

    /** Checks and stores lines. Each method throws if the import must end. */
    interface Destination {
        void store(List<ImportBatch.Item> items) throws IOException;

        /** Validates the complete copy of the pipe. */
        void validateCopy() throws IOException;
    }

    private final ImportJob job;
    private final PipedLineCheck check;
    private final DoubledBackslashCheck backslashes;
    private final ImportLineSelector selector;
    private final Destination destination;

    /** The first line that waits, or null if no line waits. */
    private ImportFileReader.@Nullable Location firstWaiting;

    PipedImportScheduler(
            ImportJob job,
            ConcurrentAppendGuard guard,
            ImportLineSelector selector,
            Destination destination) {
        this.job = job;
        this.check = new PipedLineCheck(job, guard);
        this.backslashes = new DoubledBackslashCheck(job.options());
        this.selector = selector;
        this.destination = destination;
    }

    /** Takes the text of a line that is added to the next batch. */
    void onLine(EventLine event, ChunkedBuffer text, ImportFileReader file) {
        backslashes.add(event, text, file);
    }

    /** Takes the next batch of lines. */
    void accept(List<ImportBatch.Item> items, ImportFileReader file) throws IOException {
        if (job.input().isRepeatable()) {
            destination.store(items);
            return;
        }
        PipedLineCheck.Wait wait = firstToWait(items);
        if (wait == null) {
            destination.store(items);
            return;
        }
        destination.store(items.subList(0, wait.index()));
        List<ImportBatch.Item> rest = items.subList(wait.index(), items.size());
        firstWaiting = rest.isEmpty() ? file.location() : rest.getFirst().location();
        job.log()
                .warn(
                        "%s: %s, so the import waits for the end of the input; to end the wait, stop the producer, not the import"
                                .formatted(firstWaiting, wait.cause()));
        file.awaitIdle();
        job.input().makeRepeatable();
        destination.validateCopy();
        firstWaiting = null;
        destination.store(job.prescan().tombstones().applyAll(rest, selector::countDeleted));
    }

    private PipedLineCheck.@Nullable Wait firstToWait(List<ImportBatch.Item> items)
            throws IOException {
        if (selector.hasExportedLines()) {
            return new PipedLineCheck.Wait(0, "the input has lines of an export");
        }
        if (backslashes.firstSuspect() != null) {
            return new PipedLineCheck.Wait(
                    0, "all backslashes so far are doubled (--format jsonl accepts them)");
        }
        return check.check(items);
    }

    /** Reports the lines that are still waiting when the import ends. */
    void report() {
        if (firstWaiting != null) {
            job.log().warn(firstWaiting + ": this line and all later lines were not stored");
        }
    }
}
