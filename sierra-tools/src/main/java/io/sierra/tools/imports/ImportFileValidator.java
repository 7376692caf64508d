package io.sierra.tools.imports;

import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.server.text.ControlCharacters;
import io.sierra.storage.resources.HeapBudgetPlan;
import io.sierra.tools.format.BadLineException;
import io.sierra.tools.format.ChunkedBuffer;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.format.EventLineReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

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
    private long events;
    private long streams;
    private long gaps;

    /** The number of lines with doubled backslashes; -1 after a line with a single backslash. */
    private long doubled;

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
    }

    /** Reports all problems to the log; invalid lines only if {@code isStrict}. */
    public void validate(boolean isStrict, long tableBytes, LineCheck check) throws IOException {
        Deque<Slice> pending = new ArrayDeque<>();
        try (HashSpillFile spilled = new HashSpillFile()) {
            pending.addAll(scan(new Slice(0, 1), isStrict, tableBytes, check, spilled));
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
        order.report(log);
        log.warn(
                log.problems() == 0 ? gaps : 0,
                "lines skip versions of their stream: the file may lack events");
        log.warn(
                doubled,
                "lines have backslashes, and all are doubled, which may alter their text: "
                        + EventLineReader.COPY_HINT);
    }

    private record Slice(int index, int count) {
        List<Slice> split(int parts) {
            return IntStream.range(0, parts)
                    .mapToObj(i -> new Slice(index + i * count, parts * count))
                    .toList();
        }
    }

    /** Reports the conflicts of a slice, or returns its parts if the slice does not fit. */
    private List<Slice> scan(
            Slice slice, boolean isStrict, long tableBytes, LineCheck check, HashSpillFile spilled)
            throws IOException {
        boolean isFirst = slice.count == 1;
        LineConflictDetector conflicts =
                new LineConflictDetector(options, keyRule, slice.index, slice.count);
        // The suspects of a single stream cannot be divided.
        long limit = slice.count < MAX_SLICES ? tableBytes : Long.MAX_VALUE;
        long[] fitting = {1};
        List<String> notes =
                read(
                        isStrict,
                        (event, text, file) -> {
                            if (isFirst) {
                                check.check(file.location(), event);
                                tally(event, text, file);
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
        gaps += isFirst ? conflicts.gaps() : 0; // the spilled tables do not show these gaps
        return slice.split((int) Math.max(2, events * 5 / 4 / fitting[0] + 1));
    }

    /** Counts streams and gaps from the hashes. Returns false if the file must be read again. */
    private boolean isFreeOfSuspects(Iterable<Slice> slices, long tableBytes, HashSpillFile spilled)
            throws IOException {
        for (Slice slice : slices) {
            LineConflictDetector conflicts =
                    new LineConflictDetector(options, keyRule, slice.index, slice.count);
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
        if (conflicts.hasSuspects()) {
            var _ =
                    read(
                            /* isStrict= */ false,
                            (event, text, file) -> {
                                String conflict =
                                        conflicts.conflictOf(
                                                event,
                                                text,
                                                partitions,
                                                file.location().lineNumber());
                                if (conflict != null) {
                                    log.problem(file.location(), conflict);
                                }
                            });
        }
    }

    /** Makes one pass over the events of the file, and returns the parser's warnings. */
    private List<String> read(boolean isStrict, LineHandler handler) throws IOException {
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
                    if (event != null && !event.isDeadline()) {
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

    private void tally(EventLine event, ChunkedBuffer text, ImportFileReader file) {
        events++;
        var _ = order.next(file.location(), event);
        boolean isListed = names.size() < MAX_NAMES || names.containsKey(event.name());
        names.merge(isListed ? event.name() : "(other names)", 1L, Long::sum);
        if (event.timestampMillis() != null) {
            times.accept(event.timestampMillis());
        }
        if (doubled >= 0 && !event.isExported() && !file.isCsv()) {
            int pairs = text.doubledBackslashes();
            doubled = pairs < 0 ? -1 : doubled + Math.min(pairs, 1);
        }
    }

    long streams() {
        return streams;
    }

    public void print(PrintWriter out) {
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
