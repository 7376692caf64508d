package io.sierra.storage.index;

import io.sierra.storage.concurrent.Published;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Merges a bucket's on-disk indexes (<i>tables</i>) in the background, so that lookups search few
 * of them: the tables of a segment's parts into one per segment, and those into <i>runs</i> that
 * cover several segments. {@link MergeScheduler} schedules the required merges, and optional merges
 * run when the bucket is idle. A run is rewritten once half of it is stale; see {@link
 * ReindexedSegmentTracker}.
 */
final class IndexMerger implements AutoCloseable {
    private static final long MAX_QUIET_MILLIS = TimeUnit.DAYS.toMillis(1);

    private final IndexViewManager snapshots;
    private final IndexTableStore store;
    private final IndexReplacer replacer;
    private final MergeScheduler lanes;

    private final BackgroundTask idleMergeTask;

    private final BackgroundTask staleRewriteTask;

    /** Time without a new table before an idle merge. Written only by {@link #mergeIfIdle}. */
    @Published private volatile long quietMillis;

    /** Where the flushed tables ended at the previous call of {@link #mergeIfIdle}. */
    private long lastTablesEnd;

    IndexMerger(
            String bucketDirectory,
            IndexViewManager snapshots,
            IndexTableStore store,
            IndexReplacer replacer,
            IndexOptions options) {
        this.snapshots = snapshots;
        this.store = store;
        this.replacer = replacer;
        quietMillis = options.quietMillis();
        lanes = MergeScheduler.of(bucketDirectory, new MergeableTables(), options);
        idleMergeTask =
                new BackgroundTask(
                        "cleaning up the indexes of " + bucketDirectory,
                        options.mergingLong(),
                        options,
                        this::mergeIfIdle);
        staleRewriteTask =
                new BackgroundTask(
                        "rewriting the merged indexes of " + bucketDirectory,
                        options.mergingLong(),
                        options,
                        this::rewriteNextStaleRun);
    }

    MergeScheduler lanes() {
        return lanes;
    }

    /** Schedules the due merges now, and optional merges for the next idle period. */
    void onNewTable() {
        lanes.scheduleDueMerges();
        scheduleIdleMerge();
    }

    /** Schedules a rewrite of the runs that are at least half stale. */
    void requestStaleRewrite() {
        if (store.mayBeStale()) staleRewriteTask.schedule();
    }

    /** Returns the message of the last failure, or null once that work has succeeded. */
    @Nullable String lastError() {
        String error = lanes.lastError();
        if (error == null) error = staleRewriteTask.lastError();
        return error == null ? idleMergeTask.lastError() : error;
    }

    @Override
    public void close() {
        lanes.close();
        idleMergeTask.close(); // stopping the lanes has cancelled its merge
        staleRewriteTask.close();
    }

    private final class MergeableTables implements MergeScheduler.Merged {
        @Override
        public List<SegmentRange> ranges() {
            return snapshots.peek().wholeTables().stream().map(IndexTable::segments).toList();
        }

        @Override
        public int unjoinedSegmentCount() {
            return (int) snapshots.peek().tables().stream().filter(IndexMerger::isLastPart).count();
        }

        @Override
        public boolean joinNextSegmentParts(Supplier<WritePace> pace) throws IOException {
            return withTables(tables -> join(tables, pace));
        }

        @Override
        public boolean merge(SegmentRange range, Supplier<WritePace> pace) throws IOException {
            return withTables(tables -> writeRun(range, within(range, tables), () -> false, pace));
        }

        @Override
        public void onMerged() {
            requestStaleRewrite(); // segments may have been reindexed during the merge
        }
    }

    private void scheduleIdleMerge() {
        if (quietMillis > 0) idleMergeTask.scheduleAfter(quietMillis);
    }

    /** Runs an optional merge if no table was added after the previous call. */
    private boolean mergeIfIdle() throws IOException {
        long end = snapshots.peek().tablesEnd();
        if (end != lastTablesEnd) {
            lastTablesEnd = end;
            scheduleIdleMerge();
            return false;
        }
        try {
            return lanes.merge(TieredMergePolicy::nextWhenIdle, this::runIdleMerge);
        } catch (IOException e) {
            if (lanes.isStopped() || !lanes.isLate()) throw e;
            // A backlog cancelled the merge. Wait for a longer idle period next time.
            quietMillis = Math.min(2 * quietMillis, MAX_QUIET_MILLIS);
            onNewTable();
            return false;
        }
    }

    private boolean runIdleMerge(SegmentRange range) throws IOException {
        return withTables(tables -> {
            List<IndexTable> inputs = within(range, tables);
            return store.hasAmpleSpaceFor(inputs)
                    && writeRun(range, inputs, lanes::isLate, () -> WritePace.LEISURELY);
        });
    }

    /** Rewrites one stale run. Skips runs that are being merged, which refreshes them anyway. */
    private boolean rewriteNextStaleRun() throws IOException {
        return withTables(tables -> {
            for (IndexTable table : tables) {
                SegmentRange run = table.segments();
                if (!table.isSingleSegment()
                        && isHalfStale(table)
                        && lanes.merge(
                                (_, free) -> Optional.of(run).filter(free::contains),
                                this::rewriteRun)) {
                    return true;
                }
            }
            return false;
        });
    }

    /** See {@link BucketIndex#rewriteMergedIndexOf}. */
    boolean refreshRunOf(int segment) throws IOException {
        return lanes.merge(
                (_, free) -> free.stream().filter(range -> range.contains(segment)).findFirst(),
                range -> isFresh(range, segment) || (rewriteRun(range) && isFresh(range, segment)));
    }

    private boolean isFresh(SegmentRange table, int segment) throws IOException {
        return table.length() == 1 || !replacer.staleIn(table).contains(segment);
    }

    private boolean isHalfStale(IndexTable run) throws IOException {
        Set<Integer> stale = replacer.staleIn(run.segments());
        if (stale.isEmpty()) return false;
        PositionIndexFile partitions = run.series(IndexKind.PARTITION);
        PositionIndexCursor entries =
                partitions.copyingCursor(
                        new SegmentRange(Collections.min(stale), Collections.max(stale)));
        long staleSequences = 0;
        while (entries.next()) {
            staleSequences += stale.contains(entries.segmentNumber()) ? entries.eventCount() : 0;
        }
        IndexFileHeader header = partitions.file().header();
        return 2 * staleSequences >= header.entryCount() + header.postingCount();
    }

    private boolean rewriteRun(SegmentRange run) throws IOException {
        return withTables(tables -> {
            List<IndexTable> inputs = within(run, tables);
            return inputs.size() == 1 && writeRun(run, inputs, () -> false, () -> WritePace.STEADY);
        });
    }

    private interface TableOperation {
        /** Receives all tables, oldest first; returns true if more work may remain. */
        boolean apply(List<IndexTable> tables) throws IOException;
    }

    private boolean withTables(TableOperation work) throws IOException {
        IndexView snapshot = snapshots.acquire();
        try {
            return work.apply(snapshot.tables().reversed());
        } catch (CorruptIndexException e) {
            // If the corrupt file is not a live table, an immediate retry would fail again.
            if (!replacer.replace(e)) throw e;
            return true;
        } finally {
            snapshot.release();
        }
    }

    private static boolean isLastPart(IndexTable table) {
        return table.isPart() && table.part().isLast();
    }

    private static List<IndexTable> within(SegmentRange range, List<IndexTable> tables) {
        return tables.stream().filter(table -> range.contains(table.segments())).toList();
    }

    private boolean join(List<IndexTable> tables, Supplier<WritePace> pace) throws IOException {
        Optional<IndexTable> last = tables.stream().filter(IndexMerger::isLastPart).findFirst();
        if (last.isEmpty()) return false;
        replacer.useJoined(store.join(within(last.get().segments(), tables), pace));
        return true;
    }

    /**
     * Writes a run and, once it is durable, deletes its inputs. A failed merge is deleted, because
     * the retry may cover other segments. A rewrite of a single run replaces each file atomically.
     *
     * @param isAborted polled periodically; the merge fails once it returns true
     */
    private boolean writeRun(
            SegmentRange range,
            List<IndexTable> inputs,
            BooleanSupplier isAborted,
            Supplier<WritePace> pace)
            throws IOException {
        try (ReindexedSegmentTracker.PinnedTables renewed = replacer.pinReindexed(range)) {
            IndexTable run;
            try {
                run = store.writeRun(range, inputs, renewed.tables(), isAborted, pace);
            } catch (IOException | RuntimeException | Error e) {
                try {
                    if (inputs.size() > 1) store.deleteRun(range);
                } catch (IOException deletion) {
                    e.addSuppressed(deletion);
                }
                throw e;
            }
            replacer.useRun(run, inputs, renewed);
        }
        return true;
    }
}
