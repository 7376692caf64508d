package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.server.text.ControlCharacters;
import io.sierra.tools.format.BadLineException;
import io.sierra.tools.format.ChunkedBuffer;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.remote.ReconnectingClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Appends the events of a file to a server, preserving their order within each stream. */
public final class Importer implements AutoCloseable {
    private final ReconnectingClient link;
    private final ImportOptions options;
    private final ImportProgressReporter log;
    private final PartitionKeyRule keyRule;
    private final ImportInput input;
    private final ImportFileSummary prescan;
    private final ConcurrentAppendGuard guard;
    private final EventAppender appender;
    private final ServerStateCheck serverState;
    private final ImportJob job;
    private final ReimportDetector reimports;
    private final SnapshotImporter snapshots;
    private final DeadlineImporter deadlines;
    private final ErasureImporter erasures;
    private final ImportLineSelector selector;

    /** Null if the whole input was validated before the import began. */
    private @Nullable PipedImportScheduler pipe;

    /** The size of the largest payload or metadata that the server is known to accept. */
    private int acceptedBytes = 1 << 10;

    private boolean isRejected;
    private long failed;
    private long erased;

    /**
     * The outcome of an import. Lines are {@code skipped} if a later line of their stream is
     * already stored; {@code erased} counts the events that the file's tombstones erased.
     */
    record Summary(long added, long alreadyStored, long skipped, long failed, long erased) {
        long total() {
            return added + alreadyStored + skipped + failed;
        }
    }

    /** Aborts the import at a rejected line unless {@code --skip-bad} is given. */
    private static final class ImportAbortedException extends RuntimeException {
        ImportAbortedException() {
            super(null, null, false, false);
        }
    }

    /** Creates an importer that reports warnings and bad lines to {@code log}. */
    Importer(
            ImportInput input,
            ReconnectingClient link,
            ImportOptions options,
            ImportProgressReporter log)
            throws IOException {
        this.link = link;
        this.options = options;
        this.log = log;
        this.keyRule = PartitionKeyMapper.detectKeyRule(link);
        this.input = input;
        this.prescan = new ImportFileSummary();
        this.guard = new ConcurrentAppendGuard(options, prescan);
        this.reimports = new ReimportDetector(input.modifiedMillis());
        this.snapshots = new SnapshotImporter(prescan, reimports, options);
        this.job = new ImportJob(input, link, options, log, keyRule, prescan);
        this.deadlines = new DeadlineImporter(job);
        this.erasures = new ErasureImporter(job);
        this.selector = job.newSelector(log::warn);
        this.serverState = new ServerStateCheck(options);
        this.appender =
                new EventAppender(job, guard, reimports, snapshots::onStored, this::onRejected);
    }

    /**
     * Validates the input before anything is stored. Returns false, or throws, if the input cannot
     * be imported. A pipe that is still open is read in advance only if the options or its first
     * event require it.
     */
    boolean check() throws IOException {
        if (!input.isRepeatable()) {
            String reason =
                    options.renumbers() || options.erases()
                            ? "--renumber and --erase need all lines"
                            : input.reasonToReadAll();
            boolean isShort = input.isShortPipe();
            if (reason == null && !isShort) {
                pipe = new PipedImportScheduler(job, guard, selector, new PipeDestination());
                return true;
            }
            if (!isShort) {
                log.warn("the import waits for the end of the input, because " + reason);
            }
            input.makeRepeatable();
        }
        return validate();
    }

    private final class PipeDestination implements PipedImportScheduler.Destination {
        @Override
        public void store(List<ImportBatch.Item> items) throws IOException {
            sendOrDefer(items);
        }

        @Override
        public void validateCopy() throws IOException {
            if (!validate()) {
                log.warn(outcomeOfRejection());
                isRejected = true;
                throw new ImportAbortedException();
            }
        }
    }

    private String outcomeOfRejection() {
        return appender.added() == 0
                ? "nothing was imported"
                : "only the first lines were imported";
    }

    /** Returns true if a pipe failed its validation after the import had begun. */
    boolean isRejected() {
        return isRejected;
    }

    private boolean validate() throws IOException {
        boolean isStrict = !options.skipsBad();
        PartitionKeyMapper keys = new PartitionKeyMapper(keyRule);
        ImportFileValidator validator =
                new ImportFileValidator(input, options, keyRule, link.partitionCount(), log);
        validator.validate(
                isStrict,
                ImportFileValidator.TABLE_BYTES,
                (location, event) -> {
                    prescan.add(location, event, keys);
                    if (event.isDeadline()) {
                        return;
                    }
                    serverState.add(event);
                    if (isStrict) {
                        checkSize(event);
                    }
                });
        StoreComparisonCheck comparison = new StoreComparisonCheck(job, guard);
        if (log.problems() == 0) {
            comparison.run(validator);
        }
        failed += log.problems();
        if (log.problems() > 0) {
            return false;
        }
        List<String> rejections = new ArrayList<>(comparison.rejections());
        rejections.addAll(serverState.rejections(link, log::warn));
        rejections.addAll(
                new SystemLineCheck(job, reimports, snapshots, erasures, deadlines).rejections());
        rejections.forEach(log::warn);
        if (rejections.isEmpty()) {
            validator.reportGaps();
        }
        return rejections.isEmpty();
    }

    /** Asks the server whether it accepts an event that is larger than all events before. */
    private void checkSize(EventLine event) throws IOException, BadLineException {
        int bytes = Math.max(event.payload().length, event.metadata().length);
        if (bytes > acceptedBytes && SystemStreamKind.of(event.stream()) == null) {
            if (ExistingEventIdProbe.probe(List.of(event), link).getFirst()
                            instanceof RespValue.Failed error
                    && error.code().equals("ERR")) {
                throw new BadLineException(error.message());
            }
            acceptedBytes = bytes;
        }
    }

    /** Imports the lines up to the end, a read error, or a bad line that may not be skipped. */
    void run(ImportFileReader file) throws IOException {
        if (!input.isRepeatable()) {
            file.detectPauses();
        }
        try {
            erased = erasures.apply();
            sendLines(file);
            boolean isAtBadLine = failed > 0 && !options.skipsBad();
            if (pipe != null) {
                sendDeferredSnapshots(); // a pipe is stored up to its first error
            }
            if (!isAtBadLine) {
                file.requireNoReadError();
                sendDeferredSnapshots();
                importCheckpoints();
                snapshots.report(log);
                deadlines.applyAll(this::onRejected);
            }
        } catch (ImportAbortedException _) {
            // The summary counts the line as failed.
        } finally {
            if (pipe != null) {
                pipe.report();
            }
            selector.report();
            log.warn(snapshots.notImported(), "snapshots were not imported");
            deadlines.report();
            appender.report(/* wasValidated= */ input.isRepeatable());
            if (!input.isRepeatable()) {
                file.notes().forEach(log::warn);
            }
        }
    }

    private void sendDeferredSnapshots() throws IOException {
        List<ImportBatch.Item> released;
        while ((released = snapshots.release(link)) != null) {
            appender.append(released);
        }
    }

    private void importCheckpoints() throws IOException {
        CheckpointImporter checkpoints = selector.checkpoints();
        List<ImportBatch.Item> translated =
                checkpoints.translate(
                        appender.ends(),
                        appender.positions(),
                        options.unfinished(),
                        link,
                        log::warn);
        if (!translated.isEmpty()) {
            appender.appendUncounted(translated);
            log.warn(
                    translated.stream()
                            .map(item -> item.event().stream())
                            .collect(
                                    Collectors.joining(
                                            ", ", "imported the consumer checkpoints in ", "")));
        }
        if (options.unfinished() == null) {
            checkpoints.requireCaughtUp(link);
        }
    }

    Summary summary() {
        return new Summary(
                appender.added(), appender.alreadyStored(), appender.skipped(), failed, erased);
    }

    private void sendLines(ImportFileReader file) throws IOException {
        try (BatchReader batches =
                new BatchReader(job, file, selector, (item, text) -> admits(item, text, file))) {
            BatchReader.Batch batch;
            do {
                batch = batches.next(appender.batchLines(), summary().total());
                batch.badLines.forEach(bad -> reportBad(bad.location(), bad.reason()));
                if (pipe == null) {
                    sendOrDefer(batch.items);
                } else {
                    pipe.accept(batch.items, file);
                }
                batch.requireNoError();
            } while (!batch.isLast);
        }
    }

    private boolean admits(ImportBatch.Item item, ChunkedBuffer text, ImportFileReader file)
            throws IOException {
        if (pipe != null) {
            pipe.onLine(item.event(), text, file);
        }
        return !deadlines.defer(item);
    }

    private void sendOrDefer(List<ImportBatch.Item> items) throws IOException {
        List<ImportBatch.Item> ready = new ArrayList<>(items.size());
        for (ImportBatch.Item item : items) {
            if (!snapshots.defer(item)) {
                ready.add(item);
            }
        }
        appender.append(ready);
    }

    private void onRejected(ImportBatch.Item item, String reason) {
        reportBad(item.location(), reason);
        if (!options.skipsBad()) {
            throw new ImportAbortedException();
        }
    }

    private void reportBad(ImportFileReader.Location location, String reason) {
        failed++;
        log.warn(location + ": " + ControlCharacters.escape(reason));
    }

    @Override
    public void close() throws IOException {
        try (deadlines;
                appender) {
            snapshots.close();
        }
    }
}
