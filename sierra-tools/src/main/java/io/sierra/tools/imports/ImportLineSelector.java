package io.sierra.tools.imports;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.server.state.UserAccountStream;
import io.sierra.tools.format.BadLineException;
import io.sierra.tools.format.ChunkedBuffer;
import io.sierra.tools.format.EventLine;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides which lines to append during one pass over a file, and assigns their event ids and
 * partition keys. Consumer checkpoints and tombstones are collected instead of appended.
 */
final class ImportLineSelector {
    private final ImportOptions options;
    private final ImportFileSummary prescan;
    private final Consumer<String> warn;
    private final PartitionKeyMapper keyMapper;
    private final CheckpointImporter checkpoints = new CheckpointImporter();

    private final EventIdGenerator derivedIds;
    private Slice slice = Slice.ALL;
    private boolean hasExportedLines;
    private long skippedUserLines;
    private boolean selectsErasuresAndDeadlines;
    private long skippedExpiries;
    private long skippedDeadlineRecords;
    private long deleted;

    ImportLineSelector(
            ImportOptions options,
            PartitionKeyRule keyRule,
            ImportFileSummary prescan,
            Consumer<String> warn) {
        this.options = options;
        this.prescan = prescan;
        this.warn = warn;
        this.derivedIds = new EventIdGenerator(options, keyRule);
        this.keyMapper = new PartitionKeyMapper(keyRule);
    }

    /** Makes this pass skip the lines of all other streams. */
    void restrictTo(Slice streams) {
        slice = streams;
    }

    /** Returns the event to append for the line that was just read, or null if there is none. */
    ImportBatch.@Nullable Item itemOf(ChunkedBuffer line, ImportFileReader file)
            throws IOException, BadLineException {
        if (line.isBlank()) {
            return null;
        }
        EventLine read = file.parse(line);
        hasExportedLines |= read.isExported() || ServerStateCheck.isRecord(read);
        ForgedSystemEventDetector.reject(read);
        if (read.stream().startsWith(Deadline.PREFIX)
                && Deadline.isStoredRecord(read.name().getBytes(UTF_8), read.metadata())) {
            skippedDeadlineRecords++;
            return null;
        }
        EventLine remapped = keyMapper.remap(read);
        if (!slice.contains(remapped.streamHash())) {
            return null;
        }
        if (remapped.isDeadline()) {
            return new ImportBatch.Item(file.location(), remapped);
        }
        EventLine surviving =
                prescan.tombstones().apply(file.location(), remapped, this::countDeleted);
        EventLine selected = surviving == null ? null : select(surviving, remapped, line, file);
        return selected == null
                ? null
                : new ImportBatch.Item(
                        file.location(), selected, /* hasDerivedId= */ read.eventId() == null);
    }

    interface BatchHandler {
        void accept(List<ImportBatch.Item> items) throws IOException;
    }

    /** Passes all events that an import would append to a handler that compares them. */
    void forEachBatch(ImportFileReader file, ImportProgressReporter log, BatchHandler handler)
            throws IOException {
        List<ImportBatch.Item> items = new ArrayList<>();
        long bytes = 0;
        ChunkedBuffer line;
        while ((line = CheckpointImporter.nextLineOrNull(file)) != null) {
            try {
                ImportBatch.Item item = itemOf(line, file);
                if (item != null && (selectsErasuresAndDeadlines || !item.event().isDeadline())) {
                    items.add(item);
                    bytes += line.lengthBytes();
                }
            } catch (BadLineException _) {
                // The import itself reports the line.
            }
            if (!BatchLimits.hasCapacity(items, bytes)) {
                handler.accept(items);
                items.clear();
                log.update(file.location().lineNumber(), file);
                bytes = 0;
            }
        }
        handler.accept(items);
        log.endPass("compared with the store");
    }

    private @Nullable EventLine select(
            EventLine event, EventLine unerased, ChunkedBuffer line, ImportFileReader file)
            throws IOException, BadLineException {
        if (checkpoints.collect(file.location(), event)) {
            return null;
        }
        if (TombstoneLines.isExpiry(event)) {
            skippedExpiries++;
            return null;
        }
        if (TombstoneLines.isErasure(event)) {
            return selectsErasuresAndDeadlines ? event : null;
        }
        if (ServerStateCheck.isRecord(event)) {
            return null;
        }
        boolean isOfUsers = UserAccountStream.isUsersStream(event.streamId().utf8());
        if (isOfUsers && UserAccountStream.isNodeSettingsEvent(event.name())) {
            return null; // from the export of 0.10.0; the target's settings decide about its login
        }
        if (isOfUsers && !options.includesUsers()) {
            skippedUserLines++;
            return null;
        }
        return event.eventId() == null
                ? event.with(derivedIds.of(unerased, line), event.partitionKey())
                : event;
    }

    /** Returns true if export or dump wrote one of the lines so far. */
    boolean hasExportedLines() {
        return hasExportedLines;
    }

    /** Counts a line that a tombstone of the same input deletes or erases. */
    void countDeleted() {
        deleted++;
    }

    /** Also passes these lines to {@link #forEachBatch}, although no import appends them. */
    void selectErasuresAndDeadlines() {
        selectsErasuresAndDeadlines = true;
    }

    CheckpointImporter checkpoints() {
        return checkpoints;
    }

    /** Reports how many lines were skipped, and why. */
    void report() {
        reportSkipped(
                skippedUserLines,
                "lines of the stream $users, which defines users; add --users to import them");
        reportSkipped(
                skippedExpiries,
                "StreamTrimmed and PrefixExpired lines: they refer to versions and sequences of the"
                        + " old store");
        reportSkipped(
                skippedDeadlineRecords,
                "lines of $deadline- system streams; pending deadlines are imported only from the"
                        + " deadline lines that export writes");
        if (deleted > 0) {
            warn.accept(
                    "omitted the contents of %,d lines: tombstones in the same file delete or erase them"
                            .formatted(deleted));
        }
    }

    private void reportSkipped(long count, String lines) {
        if (count > 0) {
            warn.accept("skipped %,d %s".formatted(count, lines));
        }
    }
}
