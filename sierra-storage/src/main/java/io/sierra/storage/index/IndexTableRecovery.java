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
 * Chooses the tables to start with, whatever an earlier process left: the largest runs that are
 * whole, the indexes of segments that none of these covers, and else those of their parts.
 * docs/internals/recovery.md#missing-or-invalid-files has the rules.
 */
final class IndexTableRecovery {
    private static final Logger log = LoggerFactory.getLogger(IndexTableRecovery.class);

    /** Sealed segments whose indexes may be in memory at the start. */
    private static final int MAX_WAITING = 8;

    /** Events that a start may take into memory at once. */
    private static final int MAX_IN_MEMORY = 400_000;

    private final IndexTableStore store;
    private final int sealedSegments;
    private final List<IndexTable> tables = new ArrayList<>();

    /** Indexes that have to be rebuilt, in ascending order. */
    private final Deque<Unindexed> missing = new ArrayDeque<>();

    /** The rest of the open segment after the parts that have tables. */
    private Part openPart = Part.WHOLE;

    /** Runs that prove the loss of the last segment, until other indexes do. */
    private final List<SegmentRange> ofLostSegments = new ArrayList<>();

    /** A segment, or a part of it, that has no table. */
    record Unindexed(int segment, Part part) {}

    /** First of the newest few segments whose indexes are to be in memory only. */
    private int firstWaiting;

    /** The rest of that segment after the parts that have tables. */
    private Part waitingPart = Part.WHOLE;

    private IndexTableRecovery(IndexTableStore store, int sealedSegments) {
        this.store = store;
        this.sealedSegments = sealedSegments;
        this.firstWaiting = sealedSegments;
    }

    /** Opens the existing indexes. The rest is {@link #missing}, or must {@link #waiting wait}. */
    static IndexTableRecovery begin(IndexTableStore store, int sealedSegments) throws IOException {
        IndexTableRecovery recovery = new IndexTableRecovery(store, sealedSegments);
        try {
            recovery.openRuns();
            recovery.openSegments();
            recovery.openPart =
                    Objects.requireNonNullElse(recovery.openParts(sealedSegments), Part.WHOLE);
            return recovery;
        } catch (IOException | RuntimeException | Error e) {
            recovery.discard();
            throw e;
        }
    }

    /** Indexes that have to be rebuilt. */
    List<Unindexed> missing() {
        return List.copyOf(missing);
    }

    /** The rest of the open segment after the parts that have tables. */
    Part openPart() {
        return openPart;
    }

    /** Adds the table of the open segment's next part. */
    void addOpenPart(IndexTable table) {
        tables.add(table);
        openPart = table.part().rest();
    }

    /**
     * Indexes that cannot be written, and are in memory until they can, with all later ones: those
     * in files must be older.
     */
    List<Unindexed> waiting() {
        List<Unindexed> waiting = new ArrayList<>();
        for (int segment = firstWaiting; segment < sealedSegments; segment++) {
            waiting.add(new Unindexed(segment, segment == firstWaiting ? waitingPart : Part.WHOLE));
        }
        tables.stream()
                .filter(table -> table.segments().first() == sealedSegments && isWaiting(table))
                .forEach(table -> waiting.add(new Unindexed(sealedSegments, table.part())));
        return waiting;
    }

    private boolean isWaiting(IndexTable table) {
        return firstWaiting < sealedSegments && table.segments().first() > firstWaiting;
    }

    /** Hands over the opened and rebuilt tables: all but the {@link #waiting} ones. */
    List<IndexTable> handOver() {
        List<IndexTable> all = tables.stream().filter(table -> !isWaiting(table)).toList();
        tables.removeAll(all);
        discard();
        return all;
    }

    /**
     * Rebuilds the first of the missing indexes; false if there is none. After a failure the same
     * may be tried again.
     *
     * @param readBytes takes the number of bytes read since its last call; less than 0 if so many
     *     have to be read again
     */
    boolean rebuildNext(LongConsumer readBytes) throws IOException {
        Unindexed next = missing.peek();
        if (next == null) {
            for (SegmentRange run : ofLostSegments) store.deleteRun(run);
            return false;
        }
        ReadProgressCounter read = new ReadProgressCounter(readBytes);
        boolean isMade = false;
        try {
            tables.add(rebuild(next, read));
            isMade = true;
        } catch (IOException e) {
            if (store.isCancelled() || !canWait(next)) {
                throw e;
            }
            letWait(next, e);
        } finally {
            if (!isMade) {
                read.takeBack();
            }
        }
        missing.poll();
        return true;
    }

    private IndexTable rebuild(Unindexed index, LongConsumer readBytes) throws IOException {
        store.forgetPartsFrom(index.segment(), index.part());
        IndexTable table = store.rebuild(index.segment(), index.part(), readBytes);
        return table.isPart() ? store.marked(table) : table;
    }

    /** Releases all tables. */
    void discard() {
        tables.forEach(IndexTable::discard);
        tables.clear();
    }

    /** Opens the index of a segment, rebuilt if it is missing or bad. */
    static IndexTable openOrRebuild(IndexTableStore store, int segment) throws IOException {
        store.deleteTemporaries(segment);
        try {
            return store.openSegment(segment);
        } catch (CorruptIndexException e) {
            noteMissing(e);
            return store.rebuild(segment, Part.WHOLE, _ -> {});
        }
    }

    private void openRuns() throws IOException {
        for (SegmentRange run : store.listRuns()) {
            if (run.last() >= sealedSegments) {
                ofLostSegments.add(run);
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
        for (int segment = 0; segment < firstWaiting; segment++) {
            if (!isCovered(new SegmentRange(segment, segment))) {
                try {
                    store.deleteTemporaries(segment);
                    openSegment(segment);
                } catch (IOException e) {
                    Unindexed whole = new Unindexed(segment, Part.WHOLE);
                    if (canWait(whole)) {
                        letWait(whole, e);
                    } else {
                        noteMissing(e);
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
            Part rest = openParts(segment);
            if (rest != null) {
                noteMissing(e);
                missing.add(new Unindexed(segment, rest));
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

    /** Opens the tables of a segment's parts, and returns the rest of it; null if there is none. */
    private @Nullable Part openParts(int segment) throws IOException {
        List<IndexTable> parts = store.openParts(segment);
        if (parts.isEmpty()) return Part.WHOLE;
        Part last = parts.getLast().part();
        Part rest = last.isLast() ? null : last.rest();
        if (rest != null
                && segment < sealedSegments
                && store.eventsBetween(segment, rest, segment + 1) > MAX_IN_MEMORY) {
            parts.forEach(IndexTable::discard); // a whole segment is rebuilt with little memory
            return Part.WHOLE;
        }
        tables.addAll(parts);
        return rest;
    }

    /** Logs no warning: a crash before the files were written leaves a missing index. */
    private static void noteMissing(IOException e) {
        log.info("the index of a segment must be rebuilt: {}", e.getMessage());
    }

    /** Whether the index is one of the newest few, which fit into memory if the disk is full. */
    private boolean canWait(Unindexed first) {
        int segment = first.segment();
        return sealedSegments - segment <= MAX_WAITING
                && store.eventsBetween(segment, first.part(), sealedSegments) <= MAX_IN_MEMORY
                && tables.stream()
                        .allMatch(table ->
                                table.isOfOneSegment() || table.segments().last() < segment);
    }

    /** Keeps an index in memory, and all later ones. */
    private void letWait(Unindexed first, IOException reason) {
        log.warn(
                "cannot write the index of segment {} yet; keeping it in memory: {}",
                first.segment(),
                reason.getMessage());
        firstWaiting = first.segment();
        waitingPart = first.part();
        missing.removeIf(index -> index.segment() > firstWaiting);
    }
}
