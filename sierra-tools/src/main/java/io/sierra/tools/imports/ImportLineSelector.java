package io.sierra.tools.imports;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.server.state.UserAccountStream;
import io.sierra.tools.format.BadLineException;
import io.sierra.tools.format.ChunkedBuffer;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.remote.ReconnectingClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides which lines to append during one pass over a file, and assigns their event ids and
 * partition keys. Consumer checkpoints and tombstones are collected instead of appended.
 */
final class ImportLineSelector {
    private final ReconnectingClient link;
    private final ImportOptions options;
    private final PartitionKeyRule keyRule;
    private final ImportFileSummary prescan;
    private final Consumer<String> warn;
    private final PartitionKeyMapper keyMapper;
    private final ErasureImporter erasureImporter;
    private final CheckpointImporter checkpoints = new CheckpointImporter();

    /** Created lazily, at the first line without an event id. */
    private @Nullable EventIdGenerator derivedIds;

    private Consumer<ImportBatch.Item> tombstoneListener = _ -> {};

    private long skippedUserLines;
    private long skippedErasures;
    private long skippedExpiries;
    private long skippedStrayLines;
    private long skippedDeadlineRecords;
    private long deleted;

    ImportLineSelector(
            ReconnectingClient link,
            ImportOptions options,
            PartitionKeyRule keyRule,
            ImportFileSummary prescan,
            Consumer<String> warn) {
        this.link = link;
        this.options = options;
        this.keyRule = keyRule;
        this.prescan = prescan;
        this.warn = warn;
        this.erasureImporter = new ErasureImporter(prescan.tombstones(), keyRule);
        this.keyMapper = new PartitionKeyMapper(keyRule);
    }

    /** Returns the event to append for the line that was just read, or null if there is none. */
    ImportBatch.@Nullable Item itemOf(ChunkedBuffer line, ImportFileReader file)
            throws IOException, BadLineException {
        if (line.isBlank()) {
            return null;
        }
        EventLine read = file.parse(line);
        if (ForgedSystemEventDetector.isStray(read)) {
            skippedStrayLines++;
            return null;
        }
        if (read.stream().startsWith(Deadline.PREFIX)
                && Deadline.isStoredRecord(read.name().getBytes(UTF_8), read.metadata())) {
            skippedDeadlineRecords++;
            return null;
        }
        EventLine remapped = keyMapper.remap(read);
        if (remapped.isDeadline()) {
            return new ImportBatch.Item(file.location(), remapped);
        }
        EventLine surviving =
                prescan.tombstones().apply(file.location(), remapped, this::countDeleted);
        EventLine selected = surviving == null ? null : select(surviving, line, file);
        return selected == null
                ? null
                : new ImportBatch.Item(
                        file.location(),
                        selected,
                        /* isAdjusted= */ false,
                        /* fraction= */ 0,
                        /* hasDerivedId= */ read.eventId() == null);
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
                if (item != null && !item.event().isDeadline()) {
                    items.add(item);
                    bytes += line.lengthBytes();
                }
            } catch (BadLineException _) {
                // The import itself reports the line.
            }
            if (!Importer.hasCapacity(items, bytes)) {
                handler.accept(items);
                items.clear();
                log.update(file.location().lineNumber(), file);
                bytes = 0;
            }
        }
        handler.accept(items);
        log.endPass("compared with the store");
    }

    private @Nullable EventLine select(EventLine event, ChunkedBuffer line, ImportFileReader file)
            throws IOException, BadLineException {
        if (checkpoints.collect(file.location(), event)) {
            return null;
        }
        if (ErasureImporter.isExpiryTombstone(event)) {
            skippedExpiries++;
            tombstoneListener.accept(new ImportBatch.Item(file.location(), event));
            return null;
        }
        if (ErasureImporter.isErasureTombstone(event)) {
            if (options.erases()) {
                erasureImporter.add(file.location(), event, keyMapper);
            } else {
                skippedErasures++;
                tombstoneListener.accept(new ImportBatch.Item(file.location(), event));
            }
            return null;
        }
        if (ServerStateCheck.isRecord(event)) {
            return null;
        }
        boolean isOfUsers = UserAccountStream.hasId(event.streamId().utf8());
        if (isOfUsers && UserAccountStream.isLoginRecord(event.name())) {
            return null; // from the export of 0.10.0; the target's settings decide about its login
        }
        if (isOfUsers && !options.includesUsers()) {
            skippedUserLines++;
            return null;
        }
        EventLine withId = event;
        if (event.eventId() == null) {
            EventIdGenerator ids =
                    derivedIds == null ? chooseIdGenerator(file, event, line) : derivedIds;
            derivedIds = ids;
            withId =
                    event.with(
                            ids.of(event, line, options.checksVersionOf(event)),
                            event.partitionKey());
        }
        return withId;
    }

    /**
     * Chooses the id generator at the first line without an id. If that line is already stored
     * under an id derived without a source name, an older release began this import, so keep its
     * ids.
     */
    private EventIdGenerator chooseIdGenerator(
            ImportFileReader file, EventLine first, ChunkedBuffer line) throws IOException {
        String source = options.source() == null ? file.source() : options.source();
        if (source == null) {
            return new EventIdGenerator("", keyRule);
        }
        UUID oldId = new EventIdGenerator("", keyRule).of(first, line, /* isUnique= */ true);
        if (options.source() == null
                && ExistingEventIdProbe.isStored(first.with(oldId, first.partitionKey()), link)) {
            warn.accept(
                    file.location()
                            + " was already imported by an older release or from standard input, so"
                            + " the import reuses those event ids; if this is a different file,"
                            + " specify --source WORD");
            return new EventIdGenerator("", keyRule);
        }
        return new EventIdGenerator(source, keyRule);
    }

    /** Sets the listener for the tombstones that are not applied to the store. */
    void onTombstone(Consumer<ImportBatch.Item> listener) {
        tombstoneListener = listener;
    }

    /** Counts a line that a tombstone of the same input deletes or erases. */
    void countDeleted() {
        deleted++;
    }

    ErasureImporter erasureImporter() {
        return erasureImporter;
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
                skippedErasures,
                "StreamErased lines, which erase events; add --erase to apply them");
        reportSkipped(
                skippedExpiries,
                "StreamTrimmed and PrefixExpired lines: they refer to versions and sequences of the"
                        + " old store");
        reportSkipped(
                skippedStrayLines,
                "lines that clients had appended to system streams; rename those streams to import"
                        + " the lines");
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
