package io.sierra.server.cli.transfer;

import io.sierra.protocol.id.KeyRule;
import io.sierra.server.cli.tool.CommandFailedException;
import io.sierra.server.cli.tool.Progress;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Appends the events of a file to a server, in the file's order within each stream. */
final class Importer implements AutoCloseable {
    /** Number of lines that lets the server share syncs between appends; more gains nothing. */
    static final int BATCH_LINES = 500;

    /** Limit for the memory of a batch with large events. */
    private static final int BATCH_BYTES = 8 << 20;

    private final ServerLink link;
    private final ImportOptions options;
    private final Duration patience;
    private final Progress progress;
    private final Consumer<String> complain;
    private final KeyRule keyRule;
    private final ImportInput input;
    private final FileSurvey survey = new FileSurvey();
    private final RepeatedLines repeated;
    private final SnapshotImport snapshots;
    private final LineSelector selector;
    private final Map<Integer, Long> ends = new HashMap<>();
    private long renumbered;
    private long skipped;
    private long added;
    private long alreadyThere;
    private long failed;
    private long erased;

    /**
     * Results of a file's lines.
     *
     * @param skipped number of lines that precede a stored line and were not appended again
     * @param erased number of events that other lines have erased
     */
    record Summary(long added, long alreadyThere, long skipped, long failed, long erased) {
        long total() {
            return added + alreadyThere + skipped + failed;
        }
    }

    /** A line is bad and must not be skipped. */
    private static final class Stopped extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Stopped() {
            super(null, null, false, false);
        }
    }

    /**
     * Creates an import over {@code link}.
     *
     * @param patience how long to repeat lines that the server refuses temporarily
     * @param complain takes one line of text for each bad line
     */
    Importer(
            ImportInput input,
            ServerLink link,
            ImportOptions options,
            Duration patience,
            Progress progress,
            Consumer<String> complain)
            throws IOException {
        this.link = link;
        this.options = options;
        this.patience = patience;
        this.progress = progress;
        this.complain = complain;
        this.keyRule = link.ask(TaggedStreams::ruleOf);
        this.input = input;
        this.repeated = new RepeatedLines(input.modifiedMillis());
        this.snapshots = new SnapshotImport(survey, repeated, options.renumbers());
        this.selector = newSelector(this::tell);
    }

    private LineSelector newSelector(Consumer<String> tell) {
        return new LineSelector(link, options, patience, keyRule, survey.tombstones(), tell);
    }

    /** Whether a batch with these lines and bytes can take another line. */
    static boolean hasRoom(List<Batch.Item> items, long bytes) {
        return items.size() < BATCH_LINES && bytes < BATCH_BYTES;
    }

    /**
     * Checks the input before anything is stored. A pipe is checked only if the store or the
     * options make that necessary.
     *
     * @throws CommandFailedException if the import needs a decision by the user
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
            survey.read(file, new TaggedStreams(keyRule));
        }
        boolean checksPositions = options.unfinished() == null && survey.hasPositions();
        if (!canExpire && !survey.hasSnapshots() && !checksPositions) {
            return;
        }
        LineSelector lines = newSelector(_ -> {});
        LookAhead ahead = new LookAhead(link, patience, survey, repeated, canExpire);
        try (EventFile file = input.open()) {
            lookAhead(file, lines, ahead);
        }
        if (checksPositions) {
            lines.positions().requireFinished(link);
        }
        if (!options.appendsOlder()) {
            repeated.requireNewer();
        }
        snapshots.expectMismatches(ahead.mismatchedSnapshots());
    }

    private static void lookAhead(EventFile file, LineSelector lines, LookAhead ahead)
            throws IOException {
        List<Batch.Item> items = new ArrayList<>();
        long bytes = 0;
        ByteBlocks line;
        while ((line = OldPositions.next(file)) != null) {
            try {
                Batch.Item item = lines.itemOf(line, file);
                if (item != null) {
                    items.add(item);
                    bytes += line.lengthBytes();
                }
            } catch (BadLineException _) {
                // It is reported when its turn comes.
            }
            if (!hasRoom(items, bytes)) {
                ahead.compare(items);
                items.clear();
                bytes = 0;
            }
        }
        ahead.compare(items);
    }

    /**
     * Imports all lines, or those up to the first bad one.
     *
     * @throws IOException if the file cannot be read to its end; the lines before that are imported
     */
    void run(EventFile file) throws IOException {
        try {
            while (sendNextBatch(file)) {
                progress.update(summary().total(), file.fractionRead());
            }
            if (failed == 0 || options.skipsBad()) {
                List<Batch.Item> released;
                while ((released = snapshots.release(link)) != null) {
                    send(released);
                }
                erased =
                        selector.eraseOrders()
                                .carryOut(link, new Patience(patience), this::onRefused);
                setPositions();
                snapshots.report(this::tell);
            }
        } catch (Stopped _) {
            // The summary counts the line as failed.
        } finally {
            selector.report();
            if (renumbered > 0) {
                tell(
                        "%,d events received lower versions than in the file, because the file lacks earlier events: versions that applications have recorded are not valid in this store"
                                .formatted(renumbered));
            }
            if (skipped > 0) {
                tell(
                        "%,d lines were skipped: a later line of their stream is already stored, so they were imported before and have expired"
                                .formatted(skipped));
            }
        }
    }

    private void setPositions() throws IOException {
        OldPositions positions = selector.positions();
        List<Batch.Item> moved = positions.moved(ends, options.unfinished(), link, this::tell);
        if (!moved.isEmpty()) {
            sendAll(new Batch(moved, this::onRefused));
            tell(
                    moved.stream()
                            .map(item -> item.event().stream())
                            .collect(
                                    Collectors.joining(
                                            ", ", "imported the consumer checkpoints in ", "")));
        }
        if (options.unfinished() == null) {
            positions.requireFinished(link);
        }
    }

    Summary summary() {
        return new Summary(added, alreadyThere, skipped, failed, erased);
    }

    private boolean sendNextBatch(EventFile file) throws IOException {
        List<Batch.Item> items = new ArrayList<>();
        try {
            return fill(items, file);
        } finally {
            send(items);
        }
    }

    /** Reads lines for a batch; returns false if it is the last one. */
    private boolean fill(List<Batch.Item> items, EventFile file) throws IOException {
        long bytes = 0;
        while (hasRoom(items, bytes)) {
            try {
                ByteBlocks line = file.readLine();
                if (line == null) {
                    return false;
                }
                bytes += line.lengthBytes();
                Batch.Item item = selector.itemOf(line, file);
                if (item != null) {
                    if (followsErasures(item.event())) {
                        selector.eraseOrders().onRead(item.event());
                    }
                    if (!snapshots.holds(item)) {
                        items.add(item);
                    }
                }
            } catch (BadLineException e) {
                if (!reportBad(file.place(), String.valueOf(e.getMessage()))) {
                    return false;
                }
            }
        }
        return true;
    }

    private void send(List<Batch.Item> items) throws IOException {
        Batch batch = new Batch(items, this::onRefused, this::onStored, repeated::wasReached);
        try {
            sendAll(batch);
        } finally {
            added += batch.added();
            alreadyThere += batch.alreadyThere();
            skipped += batch.skipped();
            batch.ends().forEach((partition, end) -> ends.merge(partition, end, Math::max));
        }
    }

    private void sendAll(Batch batch) throws IOException {
        Patience waiting = new Patience(patience);
        while (!batch.isDone()) {
            if (batch.sendOnce(link)) {
                waiting.onProgress();
            } else {
                waiting.pause(batch.lastRefusal());
            }
        }
    }

    private void onStored(EventLine line, long version) {
        renumbered += version < line.streamVersion() ? 1 : 0;
        snapshots.onStored(line, version);
        if (followsErasures(line)) {
            selector.eraseOrders().onStored(line, version);
        }
    }

    /** Whether the new version of a line is needed to apply an erasure of the file. */
    private boolean followsErasures(EventLine line) {
        return options.erases() && survey.tombstones().erasesFrom(StreamRef.of(line));
    }

    private void onRefused(Batch.Item item, String reason) {
        if (!reportBad(item.place(), reason)) {
            throw new Stopped();
        }
    }

    private boolean reportBad(EventFile.Place place, String reason) {
        failed++;
        tell(place + ": " + reason);
        return options.skipsBad();
    }

    private void tell(String text) {
        progress.clear();
        complain.accept(text);
    }

    @Override
    public void close() throws IOException {
        snapshots.close();
    }
}
