package io.sierra.tools.imports;

import io.sierra.server.text.ControlCharacters;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.remote.StreamBounds;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.agrona.collections.Long2LongHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Decides which lines of an open pipe can be stored at once. The other lines need a check that
 * depends on later lines, or fail a check, so they wait for the end of the input.
 */
final class PipedLineCheck {
    /** Bounds the memory. Further streams count as streams that were already in the store. */
    private static final long MAX_NEW_STREAMS = ImportFileValidator.TABLE_BYTES / 128;

    private static final long MAX_COMPARED_STREAMS =
            ImportFileValidator.TABLE_BYTES / StreamComparison.STREAM_BYTES;

    private static final long NONE = -1;

    /** The first line that must wait, by its index in the batch. */
    record Wait(int index, String cause) {}

    private final ImportJob job;
    private final ConcurrentAppendGuard guard;

    /** By hash, the {@link TimeTrend} of each stream that this import creates. */
    private final Long2LongHashMap newStreams = new Long2LongHashMap(Long.MIN_VALUE);

    /** By hash, the last version of those streams. */
    private final Long2LongHashMap versions = new Long2LongHashMap(NONE);

    private StreamComparison comparison;

    PipedLineCheck(ImportJob job, ConcurrentAppendGuard guard) {
        // What the first lines seem to show must not reach the validation of the whole input.
        this.job = job.withEmptySummary();
        this.guard = guard;
        this.comparison = newComparison();
    }

    private StreamComparison newComparison() {
        // The server rejects a bad line again when it is appended.
        return new StreamComparison(job, new VersionBase(), guard, (_, _) -> {});
    }

    /** Takes the next lines of the pipe; returns null if all can be stored. */
    @Nullable Wait check(List<ImportBatch.Item> items) throws IOException {
        if (comparison.matches().size() > MAX_COMPARED_STREAMS) {
            comparison = newComparison();
        }
        addNewStreams(items);
        comparison.compare(items.stream().filter(item -> !isOfNewStream(item)).toList());
        Set<StreamRef> disordered = new HashSet<>();
        for (ImportBatch.Item item : items) {
            if (isOfNewStream(item) && !keepsOrder(item.event())) {
                disordered.add(item.event().streamRef());
            }
        }
        for (int i = 0; i < items.size(); i++) {
            EventLine line = items.get(i).event();
            String cause =
                    disordered.contains(line.streamRef()) ? "may be out of order" : causeOf(line);
            if (cause != null) {
                return new Wait(
                        i, "stream " + ControlCharacters.escape(line.stream()) + " " + cause);
            }
        }
        return null;
    }

    private boolean isOfNewStream(ImportBatch.Item item) {
        return newStreams.containsKey(item.event().streamHash());
    }

    private void addNewStreams(List<ImportBatch.Item> items) throws IOException {
        List<StreamRef> unknown =
                items.stream()
                        .filter(item ->
                                !isOfNewStream(item)
                                        && comparison.matchOf(item.event().streamHash()) == null)
                        .map(item -> item.event().streamRef())
                        .toList();
        StreamBounds.of(unknown, job.link())
                .forEach((stream, bounds) -> {
                    if (!bounds.exists() && newStreams.size() < MAX_NEW_STREAMS) {
                        newStreams.put(stream.hash(), TimeTrend.NONE);
                    }
                });
    }

    /** Notes a line of a new stream; returns false if the validation of a file could reject it. */
    private boolean keepsOrder(EventLine line) {
        long hash = line.streamHash();
        if (job.options().checksVersionOf(line)) {
            long previous = versions.put(hash, line.streamVersion());
            return previous == NONE ? line.streamVersion() <= 1 : line.streamVersion() > previous;
        }
        Long millis = line.timestampMillis();
        if (millis != null && job.options().checksTimeOf(line)) {
            newStreams.put(hash, TimeTrend.next(newStreams.get(hash), millis));
        }
        return !TimeTrend.onlyFalls(newStreams.get(hash));
    }

    private @Nullable String causeOf(EventLine line) {
        StreamMatch match = comparison.matchOf(line.streamHash());
        if (match == null) {
            return null;
        }
        if (match.bounds().hasLostEvents()) {
            return "was trimmed (or the user may not run ESLIFE)";
        }
        if (job.options().checksVersionOf(line)) {
            return "is already in the store (--ignore-versions stores its lines as they arrive)";
        }
        if (match.hasStoredAnonymousLine()) {
            return "has a line that an earlier import stored (--source WORD tells imports apart)";
        }
        return comparison.conflictOf(match) == null ? null : "may not continue the stored events";
    }
}
