package io.sierra.tools.imports;

import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.server.text.ControlCharacters;
import io.sierra.storage.resources.HeapBudgetPlan;
import io.sierra.tools.format.BadLineException;
import io.sierra.tools.format.ChunkedBuffer;
import io.sierra.tools.format.EventLine;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Reads a whole file without a server, and reports what would stop or harm its import. */
public final class ImportFileValidator {
    /** The memory of the tables that find conflicts. Larger tables are built in slices. */
    static final long TABLE_BYTES = HeapBudgetPlan.CURRENT.heapBytes() / 4;

    private static final int MAX_NAMES = 1_000;
    private static final int MAX_SLICES = 64;

    private final ImportInput input;
    private final ImportOptions options;
    private final PartitionKeyRule keyRule;
    private final int partitions;
    private final ImportProgressReporter log;
    private final SubMillisecondSequencer order = new SubMillisecondSequencer();
    private final LongSummaryStatistics times = new LongSummaryStatistics();
    private final Map<String, Long> names = new TreeMap<>();
    private final DoubledBackslashCheck backslashes;
    private long events;
    private long streams;
    private long gaps;
    private long highestFirstVersion;

    /** Follows the times during the first pass; null once that takes too much memory. */
    private @Nullable NewestFirstCheck trends;

    private interface LineHandler {
        void accept(EventLine event, ChunkedBuffer text, ImportFileReader file)
                throws IOException, BadLineException;
    }

    /** A further check of each line, which may ask the server. */
    public interface LineCheck {
        void check(ImportFileReader.Location location, EventLine event)
                throws IOException, BadLineException;
    }

    public ImportFileValidator(
            ImportInput input,
            ImportOptions options,
            PartitionKeyRule keyRule,
            int partitions,
            ImportProgressReporter log) {
        this.input = input;
        this.options = options;
        this.keyRule = keyRule;
        this.partitions = partitions;
        this.log = log;
        this.backslashes = new DoubledBackslashCheck(options);
        this.trends = new NewestFirstCheck(options, Slice.ALL);
    }

    /** Reports all problems to the log; invalid lines only if {@code isStrict}. */
    public void validate(boolean isStrict, long tableBytes, LineCheck check) throws IOException {
        Deque<Slice> pending = new ArrayDeque<>();
        try (HashSpillFile spilled = new HashSpillFile()) {
            pending.addAll(scan(Slice.ALL, isStrict, tableBytes, check, spilled));
            if (pending.isEmpty() || isFreeOfSuspects(pending, tableBytes, spilled)) {
                pending.clear();
            } else {
                streams = 0;
                gaps = 0;
            }
            while (!pending.isEmpty()) {
                pending.addAll(
                        scan(pending.remove(), /* isStrict= */ false, tableBytes, check, spilled));
            }
        }
        if (order.hasLateLines()) {
            checkTimes(tableBytes);
        }
        ImportFileReader.Location doubled = backslashes.firstSuspect();
        if (doubled != null) {
            log.problem(doubled, DoubledBackslashCheck.PROBLEM);
        }
        if (log.problems() == 0) {
            order.report(log);
        }
    }

    /** Reports the streams without versions that are sorted newest first. */
    private void checkTimes(long tableBytes) throws IOException {
        if (trends != null) {
            report(trends);
            return;
        }
        for (Slice slice : Slice.toFit(streams * NewestFirstCheck.STREAM_BYTES, tableBytes)) {
            NewestFirstCheck check = new NewestFirstCheck(options, slice);
            reread((event, _, _) -> check.add(event));
            report(check);
        }
    }

    private void report(NewestFirstCheck check) throws IOException {
        if (check.hasProblems()) {
            reread((event, _, file) -> {
                String problem = check.problemOf(event);
                if (problem != null) {
                    log.problem(file.location(), problem);
                }
            });
        }
    }

    /** Reports the conflicts of a slice, or returns its parts if the slice does not fit. */
    private List<Slice> scan(
            Slice slice, boolean isStrict, long tableBytes, LineCheck check, HashSpillFile spilled)
            throws IOException {
        boolean isFirst = slice.count() == 1;
        LineConflictDetector conflicts = new LineConflictDetector(options, keyRule, slice);
        // The suspects of a single stream cannot be divided.
        long limit = slice.count() < MAX_SLICES ? tableBytes : Long.MAX_VALUE;
        long[] fitting = {1};
        List<String> notes =
                read(
                        isStrict,
                        isFirst ? check : (_, _) -> {},
                        (event, text, file) -> {
                            if (isFirst) {
                                check.check(file.location(), event);
                                tally(event, text, file, tableBytes);
                            }
                            if (conflicts.sizeBytes() <= limit) {
                                conflicts.add(event, text, partitions);
                                fitting[0]++;
                            } else if (isFirst && !conflicts.hasSuspects()) {
                                conflicts.spill(event, partitions, spilled);
                            }
                        });
        if (isFirst) {
            notes.forEach(log::warn);
        }
        if (conflicts.sizeBytes() <= limit) {
            report(conflicts);
            return List.of();
        }
        highestFirstVersion = Math.max(highestFirstVersion, conflicts.highestFirstVersion());
        gaps += isFirst ? conflicts.gaps() : 0; // the spilled tables do not show these gaps
        return slice.split((int) Math.max(2, events * 5 / 4 / fitting[0] + 1));
    }

    /** Counts streams and gaps from the hashes. Returns false if the file must be read again. */
    private boolean isFreeOfSuspects(Iterable<Slice> slices, long tableBytes, HashSpillFile spilled)
            throws IOException {
        for (Slice slice : slices) {
            LineConflictDetector conflicts = new LineConflictDetector(options, keyRule, slice);
            boolean isComplete =
                    spilled.replay((hash, version) -> {
                        if (conflicts.sizeBytes() <= tableBytes) {
                            conflicts.addSpilled(hash, version);
                        }
                    });
            if (!isComplete || conflicts.hasSuspects() || conflicts.sizeBytes() > tableBytes) {
                return false;
            }
            report(conflicts);
        }
        return true;
    }

    private void report(LineConflictDetector conflicts) throws IOException {
        streams += conflicts.streams();
        gaps += conflicts.gaps();
        highestFirstVersion = Math.max(highestFirstVersion, conflicts.highestFirstVersion());
        if (conflicts.hasSuspects()) {
            reread((event, text, file) -> {
                String conflict =
                        conflicts.conflictOf(event, text, partitions, file.location().lineNumber());
                if (conflict != null) {
                    log.problem(file.location(), conflict);
                }
            });
        }
    }

    /** Makes a further pass over the events of the file, without reporting invalid lines again. */
    private void reread(LineHandler handler) throws IOException {
        var _ = read(/* isStrict= */ false, (_, _) -> {}, handler);
    }

    /** Makes one pass over the events of the file, and returns the parser's warnings. */
    private List<String> read(boolean isStrict, LineCheck onDeadline, LineHandler handler)
            throws IOException {
        PartitionKeyMapper keys = new PartitionKeyMapper(keyRule);
        try (ImportFileReader file = input.open()) {
            for (long count = 0; ; count++) {
                try {
                    ChunkedBuffer text =
                            isStrict ? file.readLine() : CheckpointImporter.nextLineOrNull(file);
                    if (text == null) {
                        log.endPass("validated");
                        if (log.problems() == 0) { // an invalid line may have the column
                            file.requireMappedColumns();
                        }
                        return file.notes();
                    }
                    EventLine event = text.isBlank() ? null : keys.remap(file.parse(text));
                    if (event != null && event.isDeadline()) {
                        onDeadline.check(file.location(), event);
                    } else if (event != null) {
                        ForgedSystemEventDetector.reject(event);
                        handler.accept(event, text, file);
                    }
                } catch (BadLineException e) {
                    if (isStrict) {
                        log.problem(file.location(), String.valueOf(e.getMessage()));
                    }
                }
                log.update(count, file);
            }
        }
    }

    private void tally(
            EventLine event, ChunkedBuffer text, ImportFileReader file, long tableBytes) {
        events++;
        if (trends != null) {
            trends.add(event);
            trends = trends.sizeBytes() > tableBytes / 2 ? null : trends;
        }
        var _ = order.next(file.location(), event);
        boolean isListed = names.size() < MAX_NAMES || names.containsKey(event.name());
        names.merge(isListed ? event.name() : "(other names)", 1L, Long::sum);
        if (event.timestampMillis() != null) {
            times.accept(event.timestampMillis());
        }
        backslashes.add(event, text, file);
    }

    /** Returns true if an empty store could give a line a version that needs {@code --renumber}. */
    boolean mayBeRenumbered(boolean isExport) {
        return isExport ? highestFirstVersion > 0 || gaps > 0 : highestFirstVersion > 1;
    }

    /** Reports the gaps in the versions, which an import closes. */
    void reportGaps() {
        log.warn(
                gaps, "lines skip versions of their stream; the store numbers events without gaps");
    }

    long streams() {
        return streams;
    }

    public void print(PrintWriter out) {
        if (log.problems() == 0) {
            reportGaps();
        }
        out.printf(
                "%,d events in %,d streams, %,d invalid lines%n", events, streams, log.problems());
        if (times.getCount() > 0) {
            out.printf(
                    "times from %s to %s%n",
                    Instant.ofEpochMilli(times.getMin()), Instant.ofEpochMilli(times.getMax()));
        }
        names.forEach(
                (name, count) -> out.printf("%,12d  %s%n", count, ControlCharacters.escape(name)));
    }
}
