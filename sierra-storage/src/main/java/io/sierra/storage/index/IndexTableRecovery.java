package io.sierra.storage.index;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Selects which of a bucket's on-disk indexes (<i>tables</i>) to use at startup. It prefers the
 * largest complete merged tables, then the tables of single segments, then those of parts of a
 * segment. See docs/reference/recovery.md#missing-or-invalid-files for the rules.
 */
final class IndexTableRecovery {
    private static final Logger log = LoggerFactory.getLogger(IndexTableRecovery.class);

    /** Maximum number of sealed segments whose indexes may be kept in memory at startup. */
    private static final int MAX_DEFERRED_SEGMENTS = 8;

    /** Maximum number of events that startup may index in memory at one time. */
    private static final int MAX_IN_MEMORY = 400_000;

    private final IndexTableStore store;
    private final int sealedSegments;
    private final List<IndexTable> tables = new ArrayList<>();

    /** Indexes that must be rebuilt, in ascending order. */
    private final Deque<UnindexedPart> missing = new ArrayDeque<>();

    /** The remainder of the open segment, after its flushed parts. */
    private SegmentPart openPart = SegmentPart.WHOLE;

    /** Merged indexes that prove a missing last segment existed; kept until rebuilds end. */
    private final List<SegmentRange> runsOfLostSegments = new ArrayList<>();

    /** A segment, or part of a segment, that has no index table. */
    record UnindexedPart(int segment, SegmentPart part) {}

    /** First of the newest segments whose index cannot be written yet and stays in memory. */
    private int firstDeferred;

    /** The remainder of segment {@link #firstDeferred}, after its flushed parts. */
    private SegmentPart deferredPart = SegmentPart.WHOLE;

    private IndexTableRecovery(IndexTableStore store, int sealedSegments) {
        this.store = store;
        this.sealedSegments = sealedSegments;
        this.firstDeferred = sealedSegments;
    }

    /** Opens the existing tables, and marks the others {@link #missing} or {@link #deferred}. */
    static IndexTableRecovery begin(IndexTableStore store, int sealedSegments) throws IOException {
        IndexTableRecovery recovery = new IndexTableRecovery(store, sealedSegments);
        try {
            recovery.openRuns();
            recovery.openSegments();
            recovery.openPart =
                    Objects.requireNonNullElse(
                            recovery.openParts(sealedSegments), SegmentPart.WHOLE);
            return recovery;
        } catch (IOException | RuntimeException | Error e) {
            recovery.discard();
            throw e;
        }
    }

    List<UnindexedPart> missing() {
        return List.copyOf(missing);
    }

    SegmentPart openPart() {
        return openPart;
    }

    /** Adds the table of the open segment's next part. */
    void addOpenPart(IndexTable table) {
        tables.add(table);
        openPart = table.part().rest();
    }

    /**
     * Returns the first index that cannot be written yet and all later indexes. They all stay in
     * memory, because every table on disk must be older than every in-memory index.
     */
    List<UnindexedPart> deferred() {
        List<UnindexedPart> deferred = new ArrayList<>();
        for (int segment = firstDeferred; segment < sealedSegments; segment++) {
            deferred.add(
                    new UnindexedPart(
                            segment, segment == firstDeferred ? deferredPart : SegmentPart.WHOLE));
        }
        tables.stream()
                .filter(table -> table.segments().first() == sealedSegments && isDeferred(table))
                .forEach(table -> deferred.add(new UnindexedPart(sealedSegments, table.part())));
        return deferred;
    }

    private boolean isDeferred(IndexTable table) {
        return firstDeferred < sealedSegments && table.segments().first() > firstDeferred;
    }

    /** Transfers ownership of all opened and rebuilt tables, except the {@link #deferred} ones. */
    List<IndexTable> takeTables() {
        List<IndexTable> all = tables.stream().filter(table -> !isDeferred(table)).toList();
        tables.removeAll(all);
        discard();
        return all;
    }

    /**
     * Rebuilds the next missing index; returns false if none is left. May be retried on failure.
     *
     * @param readBytes receives progress in bytes; negative if bytes must be read again
     */
    boolean rebuildNext(LongConsumer readBytes) throws IOException {
        UnindexedPart next = missing.peek();
        if (next == null) {
            for (SegmentRange run : runsOfLostSegments) store.deleteRun(run);
            return false;
        }
        ReadProgressCounter read = new ReadProgressCounter(readBytes);
        boolean succeeded = false;
        try {
            tables.add(rebuild(next, read));
            succeeded = true;
        } catch (IOException e) {
            if (store.isCancelled() || !canDefer(next)) {
                throw e;
            }
            deferFrom(next, e);
        } finally {
            if (!succeeded) {
                read.retract();
            }
        }
        missing.poll();
        return true;
    }

    private IndexTable rebuild(UnindexedPart index, LongConsumer readBytes) throws IOException {
        store.deleteBookmarksFrom(index.segment(), index.part());
        IndexTable table = store.rebuild(index.segment(), index.part(), readBytes);
        return table.isPart() ? store.marked(table) : table;
    }

    void discard() {
        tables.forEach(IndexTable::discard);
        tables.clear();
    }

    /** Opens a segment's index, rebuilding it if it is missing or corrupt. */
    static IndexTable openOrRebuild(IndexTableStore store, int segment) throws IOException {
        store.deleteTemporaries(segment);
        try {
            return store.openSegment(segment);
        } catch (CorruptIndexException e) {
            logMissing(e);
            return store.rebuild(segment, SegmentPart.WHOLE, _ -> {});
        }
    }

    private void openRuns() throws IOException {
        for (SegmentRange run : store.listRuns()) {
            if (run.last() >= sealedSegments) {
                runsOfLostSegments.add(run);
            } else if (isCovered(run)) {
                store.deleteRun(run);
            } else {
                openRun(run);
            }
        }
    }

    private void openRun(SegmentRange run) throws IOException {
        try {
            tables.add(store.open(run));
        } catch (CorruptIndexException e) {
            log.info("a merged index is incomplete and will be rebuilt: {}", e.getMessage());
            store.deleteRun(run);
        } catch (IOException e) {
            log.warn("a merged index cannot be opened and will be rebuilt: {}", e.getMessage());
        }
    }

    private boolean isCovered(SegmentRange run) {
        return tables.stream().anyMatch(table -> table.segments().overlaps(run));
    }

    private void openSegments() throws IOException {
        for (int segment = 0; segment < firstDeferred; segment++) {
            if (!isCovered(new SegmentRange(segment, segment))) {
                try {
                    store.deleteTemporaries(segment);
                    openSegment(segment);
                } catch (IOException e) {
                    UnindexedPart whole = new UnindexedPart(segment, SegmentPart.WHOLE);
                    if (canDefer(whole)) {
                        deferFrom(whole, e);
                    } else {
                        logMissing(e);
                        missing.add(whole);
                    }
                }
            }
        }
    }

    private void openSegment(int segment) throws IOException {
        try {
            tables.add(store.openSegment(segment));
        } catch (CorruptIndexException e) {
            SegmentPart rest = openParts(segment);
            if (rest != null) {
                logMissing(e);
                missing.add(new UnindexedPart(segment, rest));
            }
            return;
        }
        try {
            store.deleteParts(segment);
        } catch (IOException e) {
            log.info(
                    "failed to delete the partial indexes of segment {}: {}",
                    segment,
                    e.toString());
        }
    }

    /** Opens a segment's part tables, and returns the unindexed remainder, or null if none. */
    private @Nullable SegmentPart openParts(int segment) throws IOException {
        List<IndexTable> parts = store.openParts(segment);
        if (parts.isEmpty()) return SegmentPart.WHOLE;
        SegmentPart last = parts.getLast().part();
        SegmentPart rest = last.isLast() ? null : last.rest();
        if (rest != null
                && segment < sealedSegments
                && store.eventsBetween(segment, rest, segment + 1) > MAX_IN_MEMORY) {
            parts.forEach(IndexTable::discard); // only a whole-segment rebuild can spill to disk
            return SegmentPart.WHOLE;
        }
        tables.addAll(parts);
        return rest;
    }

    /** Logs a missing index at info level, because that is normal after a crash. */
    private static void logMissing(IOException e) {
        log.info("the index of a segment must be rebuilt: {}", e.getMessage());
    }

    /** Returns true if this index and all later ones are small enough to keep in memory. */
    private boolean canDefer(UnindexedPart first) {
        int segment = first.segment();
        return sealedSegments - segment <= MAX_DEFERRED_SEGMENTS
                && store.eventsBetween(segment, first.part(), sealedSegments) <= MAX_IN_MEMORY
                && tables.stream()
                        .allMatch(table ->
                                table.isSingleSegment() || table.segments().last() < segment);
    }

    /** Keeps an index that cannot be written, and all later indexes, in memory. */
    private void deferFrom(UnindexedPart first, IOException reason) {
        log.warn(
                "cannot write the index of segment {} yet; keeping it in memory: {}",
                first.segment(),
                reason.getMessage());
        firstDeferred = first.segment();
        deferredPart = first.part();
        missing.removeIf(index -> index.segment() > firstDeferred);
    }
}
