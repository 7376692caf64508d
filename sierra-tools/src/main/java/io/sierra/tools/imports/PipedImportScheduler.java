package io.sierra.tools.imports;

import io.sierra.server.text.ControlCharacters;
import io.sierra.tools.format.BadLineException;
import io.sierra.tools.format.RecordReadResult;
import io.sierra.tools.remote.ReconnectingClient;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * For an import from a pipe, decides which lines are stored as they arrive, and which must wait for
 * the end of the input, because their checks need all lines.
 */
final class PipedImportScheduler implements AutoCloseable {
    /** Checks and stores lines. Each method throws if the import must end. */
    interface Destination {
        void store(List<ImportBatch.Item> items) throws IOException;

        /** Validates the complete copy of the pipe like a file, and returns its tombstones. */
        ImportTombstoneIndex validateCopy() throws IOException;

        /** Compares the waiting lines with the store. */
        void compare(PipedImportBuffer lines) throws IOException;
    }

    private final ImportInput input;
    private final ReconnectingClient link;
    private final ImportProgressReporter log;
    private final ConcurrentAppendGuard guard;
    private final ImportLineSelector selector;
    private final Destination destination;
    private final TrimmedStreamDetector trimmedStreams;
    private final PipedTombstoneCollector tombstones;

    /** The waiting lines of a pipe of which {@link #input} has no copy. */
    private @Nullable PipedImportBuffer waiting;

    /** The first line that waits, or null if no line waits. */
    private ImportFileReader.@Nullable Location firstWaiting;

    PipedImportScheduler(
            ImportInput input,
            ReconnectingClient link,
            ImportProgressReporter log,
            ConcurrentAppendGuard guard,
            ImportLineSelector selector,
            PipedTombstoneCollector tombstones,
            Destination destination) {
        this.input = input;
        this.link = link;
        this.log = log;
        this.guard = guard;
        this.selector = selector;
        this.tombstones = tombstones;
        this.destination = destination;
        this.trimmedStreams = new TrimmedStreamDetector(link);
    }

    /** Takes the next batch of lines. */
    void accept(List<ImportBatch.Item> items, ImportFileReader file) throws IOException {
        if (waiting != null) {
            waiting.add(items);
        } else if (input.isRepeatable()) {
            destination.store(items);
        } else {
            storeUntilWait(items, file);
        }
        tombstones.endBatch(/* linesWait= */ waiting != null);
    }

    private void storeUntilWait(List<ImportBatch.Item> items, ImportFileReader file)
            throws IOException {
        List<ImportBatch.Item> ready = items.subList(0, trimmedStreams.countUntrimmed(items));
        if (input.isRecording() && guard.followsOtherEvents(ready, link)) {
            announceWait(
                    items.getFirst(),
                    "the input has streams that are already in the store",
                    "compare them; --ignore-versions stores the lines as they arrive");
            storeAfterValidation(items, file);
            return;
        }
        destination.store(ready);
        tombstones.onStoredWithoutWaiting(ready);
        List<ImportBatch.Item> rest = items.subList(ready.size(), items.size());
        if (rest.isEmpty()) {
            return;
        }
        String stream = ControlCharacters.escape(rest.getFirst().event().stream());
        announceWait(
                rest.getFirst(),
                "stream " + stream + " was trimmed (or the user may not run ESLIFE)",
                "skip the lines that were imported before; to store the new lines, stop the"
                        + " producer, not the import");
        if (input.isRecording()) {
            storeAfterValidation(rest, file);
        } else {
            waiting = new PipedImportBuffer(tombstones.index());
            waiting.add(rest);
        }
    }

    private void announceWait(ImportBatch.Item first, String cause, String purpose) {
        firstWaiting = first.location();
        log.warn(
                "%s: %s, so the import waits for the end of the input to %s"
                        .formatted(firstWaiting, cause, purpose));
    }

    private void storeAfterValidation(List<ImportBatch.Item> items, ImportFileReader file)
            throws IOException {
        file.awaitIdle();
        input.makeRepeatable();
        ImportTombstoneIndex index = destination.validateCopy();
        firstWaiting = null;
        destination.store(index.applyAll(items, selector::countDeleted));
    }

    /**
     * Stores the waiting lines after the last batch. If a bad line has ended the import, the later
     * lines are read but not stored: they may erase waiting lines, or reveal an earlier import.
     */
    void finish(ImportFileReader file, boolean isAtBadLine) throws IOException {
        PipedImportBuffer lines = waiting;
        if (lines == null) {
            return;
        }
        long lastLine = file.location().lineNumber();
        if (isAtBadLine) {
            readRemainder(file, lines);
        }
        destination.compare(lines);
        firstWaiting = null;
        input.allowExit();
        lines.forEachBatch(lastLine, selector::countDeleted, destination::store);
    }

    private void readRemainder(ImportFileReader file, PipedImportBuffer lines) throws IOException {
        for (RecordReadResult result = file.next();
                !(result instanceof RecordReadResult.End);
                result = file.next()) {
            if (result instanceof RecordReadResult.Line line) {
                try {
                    ImportBatch.Item item = selector.itemOf(line.text(), file);
                    if (item != null && !item.event().isDeadline()) {
                        lines.add(List.of(item));
                    }
                } catch (BadLineException _) {
                    // Only the first bad line is reported.
                }
            }
        }
        tombstones.endBatch(/* linesWait= */ true);
    }

    /** Reports the lines that are still waiting when the import ends. */
    void report() {
        if (firstWaiting != null) {
            log.warn(firstWaiting + ": this line and all later lines were not stored");
        }
    }

    @Override
    public void close() throws IOException {
        if (waiting != null) {
            waiting.close();
        }
    }
}
