package io.sierra.server.cli.transfer;

import io.sierra.protocol.id.KeyRule;
import io.sierra.server.cli.tool.Progress;
import io.sierra.server.text.internal.ControlCharacters;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Appends the events of a file to a server, preserving their order within each stream. */
final class Importer implements AutoCloseable {
    /** Enough lines for the server to share syncs between appends; larger batches gain nothing. */
    static final int BATCH_LINES = 500;

    /** Bounds the memory of a batch with large events. */
    private static final int BATCH_BYTES = 8 << 20;

    private final ReconnectingClient link;
    private final ImportOptions options;
    private final Duration retryTimeout;
    private final Progress progress;
    private final Consumer<String> messages;
    private final KeyRule keyRule;
    private final ImportInput input;
    private final ImportPrescan prescan = new ImportPrescan();
    private final ReimportDetector reimports;
    private final SnapshotImporter snapshots;
    private final DeadlineImporter deadlines = new DeadlineImporter();
    private final ImportLineSelector selector;
    private final Map<Integer, Long> ends = new HashMap<>();
    private long renumbered;
    private long skipped;
    private long added;
    private long alreadyStored;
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
        private static final long serialVersionUID = 1L;

        ImportAbortedException() {
            super(null, null, false, false);
        }
    }

    /** Creates an importer that reports warnings and bad lines to {@code messages}. */
    Importer(
            ImportInput input,
            ReconnectingClient link,
            ImportOptions options,
            Duration retryTimeout,
            Progress progress,
            Consumer<String> messages)
            throws IOException {
        this.link = link;
        this.options = options;
        this.retryTimeout = retryTimeout;
        this.progress = progress;
        this.messages = messages;
        this.keyRule = link.ask(PartitionKeyMapper::detectKeyRule);
        this.input = input;
        this.reimports = new ReimportDetector(input.modifiedMillis());
        this.snapshots = new SnapshotImporter(prescan, reimports, options.renumbers());
        this.selector = newSelector(this::warn);
    }

    private ImportLineSelector newSelector(Consumer<String> warn) {
        return new ImportLineSelector(
                link, options, retryTimeout, keyRule, prescan.tombstones(), warn);
    }

    /** Returns true if a batch with these lines and bytes can take another line. */
    static boolean hasCapacity(List<ImportBatch.Item> items, long bytes) {
        return items.size() < BATCH_LINES && bytes < BATCH_BYTES;
    }

    /**
     * Throws, before anything is stored, if the import needs an option from the user. A pipe is
     * validated only if the store or the options require it.
     */
    void check() throws IOException {
        boolean canExpire = link.ask(StreamBounds::canExpire);
        if (canExpire || options.renumbers() || options.erases()) {
            input.makeRepeatable();
        }
        if (!input.isRepeatable()) {
            return;
        }
        try (EventFile file = input.open()) {
            prescan.read(file, new PartitionKeyMapper(keyRule));
        }
        boolean validatesCheckpoints = options.unfinished() == null && prescan.hasCheckpoints();
        if (!canExpire && !prescan.hasSnapshots() && !validatesCheckpoints) {
            return;
        }
        ImportLineSelector lines = newSelector(_ -> {});
        ImportDryRun dryRun = new ImportDryRun(link, retryTimeout, prescan, reimports, canExpire);
        try (EventFile file = input.open()) {
            dryRun(file, lines, dryRun);
        }
        if (validatesCheckpoints) {
            lines.checkpoints().requireCaughtUp(link);
        }
        if (!options.appendsOlder()) {
            reimports.requireNewer();
        }
        snapshots.expectMismatches(dryRun.mismatchedSnapshots());
    }

    private static void dryRun(EventFile file, ImportLineSelector lines, ImportDryRun dryRun)
            throws IOException {
        List<ImportBatch.Item> items = new ArrayList<>();
        long bytes = 0;
        ChunkedBuffer line;
        while ((line = CheckpointImporter.nextLineOrNull(file)) != null) {
            try {
                ImportBatch.Item item = lines.itemOf(line, file);
                if (item != null && !item.event().isDeadline()) {
                    items.add(item);
                    bytes += line.lengthBytes();
                }
            } catch (BadLineException _) {
                // The import itself reports the line.
            }
            if (!hasCapacity(items, bytes)) {
                dryRun.compare(items);
                items.clear();
                bytes = 0;
            }
        }
        dryRun.compare(items);
    }

    /** Imports the lines up to the end, a read error, or a bad line that may not be skipped. */
    void run(EventFile file) throws IOException {
        try {
            while (sendNextBatch(file)) {
                progress.update(summary().total(), file.fractionRead());
            }
            if (failed == 0 || options.skipsBad()) {
                List<ImportBatch.Item> released;
                while ((released = snapshots.release(link)) != null) {
                    send(released);
                }
                erased =
                        selector.erasureImporter()
                                .applyAll(link, new RetryBackoff(retryTimeout), this::onRejected);
                importCheckpoints();
                snapshots.report(this::warn);
                deadlines.applyAll(link, new RetryBackoff(retryTimeout), this::onRejected);
            }
        } catch (ImportAbortedException _) {
            // The summary counts the line as failed.
        } finally {
            selector.report();
            deadlines.report(this::warn);
            if (renumbered > 0) {
                warn(
                        "%,d events received lower versions than in the file, because the file lacks earlier events: versions that applications have recorded are not valid in this store"
                                .formatted(renumbered));
            }
            if (skipped > 0) {
                warn(
                        "%,d lines were skipped: a later line of their stream is already stored, so they were imported before and have expired"
                                .formatted(skipped));
            }
        }
    }

    private void importCheckpoints() throws IOException {
        CheckpointImporter checkpoints = selector.checkpoints();
        List<ImportBatch.Item> translated =
                checkpoints.translate(ends, options.unfinished(), link, this::warn);
        if (!translated.isEmpty()) {
            sendAll(new ImportBatch(translated, this::onRejected));
            warn(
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
        return new Summary(added, alreadyStored, skipped, failed, erased);
    }

    private boolean sendNextBatch(EventFile file) throws IOException {
        List<ImportBatch.Item> items = new ArrayList<>();
        try {
            return fill(items, file);
        } finally {
            send(items);
        }
    }

    /** Reads the lines of the next batch; returns false if this batch is the last. */
    private boolean fill(List<ImportBatch.Item> items, EventFile file) throws IOException {
        long bytes = 0;
        while (hasCapacity(items, bytes)) {
            try {
                ChunkedBuffer line = file.readLine();
                if (line == null) {
                    return false;
                }
                bytes += line.lengthBytes();
                ImportBatch.Item item = selector.itemOf(line, file);
                if (item != null && !deadlines.defer(item)) {
                    if (isErasureTarget(item.event())) {
                        selector.erasureImporter().onRead(item.event());
                    }
                    if (!snapshots.defer(item)) {
                        items.add(item);
                    }
                }
            } catch (BadLineException e) {
                if (!reportBad(file.location(), String.valueOf(e.getMessage()))) {
                    return false;
                }
            }
        }
        return true;
    }

    private void send(List<ImportBatch.Item> items) throws IOException {
        ImportBatch batch =
                new ImportBatch(items, this::onRejected, this::onStored, reimports::wasReached);
        try {
            sendAll(batch);
        } finally {
            added += batch.added();
            alreadyStored += batch.alreadyStored();
            skipped += batch.skipped();
            batch.ends().forEach((partition, end) -> ends.merge(partition, end, Math::max));
        }
    }

    private void sendAll(ImportBatch batch) throws IOException {
        RetryBackoff backoff = new RetryBackoff(retryTimeout);
        while (!batch.isDone()) {
            if (batch.sendOnce(link)) {
                backoff.onProgress();
            } else {
                backoff.pause(batch.lastError());
            }
        }
    }

    private void onStored(EventLine line, long version) {
        renumbered += version < line.streamVersion() ? 1 : 0;
        snapshots.onStored(line, version);
        if (isErasureTarget(line)) {
            selector.erasureImporter().onStored(line, version);
        }
    }

    /** Returns true if the line's new version is needed to apply an erasure in the file. */
    private boolean isErasureTarget(EventLine line) {
        return options.erases() && prescan.tombstones().erasesFrom(StreamRef.of(line));
    }

    private void onRejected(ImportBatch.Item item, String reason) {
        if (!reportBad(item.location(), reason)) {
            throw new ImportAbortedException();
        }
    }

    private boolean reportBad(EventFile.Location location, String reason) {
        failed++;
        warn(location + ": " + ControlCharacters.escape(reason));
        return options.skipsBad();
    }

    private void warn(String text) {
        progress.clear();
        messages.accept(text);
    }

    @Override
    public void close() throws IOException {
        try (deadlines) {
            snapshots.close();
        }
    }
}
