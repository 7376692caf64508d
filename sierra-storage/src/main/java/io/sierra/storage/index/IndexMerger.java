package io.sierra.storage.index;

import io.sierra.storage.concurrent.Published;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Merges the tables of a bucket in the background, so that look-ups ask few of them: the parts of a
 * segment into its table, and those into runs. {@link MergeLanes} says when; further merges are
 * made while no table is being added. A run is written again once half of it is stale, see {@link
 * ReindexedSegmentTracker}.
 */
final class IndexMerger implements AutoCloseable {
    private static final long MAX_QUIET_MILLIS = TimeUnit.DAYS.toMillis(1);

    private final IndexSnapshotManager snapshots;
    private final IndexTableStore store;
    private final IndexReplacer replacer;
    private final MergeLanes lanes;

    /** Merges that can wait. */
    private final BackgroundTask tidying;

    /** Writes stale runs again. */
    private final BackgroundTask renewing;

    /** Time without a new table that {@link #tidyUp} waits for, and alone changes. */
    @Published private volatile long quietMillis;

    /** Position of the index in memory when {@link #tidyUp} looked last. Only that uses it. */
    private long endSeen;

    /** Merges nothing before it is asked to. */
    IndexMerger(
            String bucketDirectory,
            IndexSnapshotManager snapshots,
            IndexTableStore store,
            IndexReplacer replacer,
            IndexOptions options) {
        this.snapshots = snapshots;
        this.store = store;
        this.replacer = replacer;
        quietMillis = options.quietMillis();
        lanes = MergeLanes.of(bucketDirectory, new Tables(), options);
        tidying =
                new BackgroundTask(
                        "cleaning up the indexes of " + bucketDirectory,
                        options.mergingLong(),
                        options,
                        this::tidyUp);
        renewing =
                new BackgroundTask(
                        "rewriting the merged indexes of " + bucketDirectory,
                        options.mergingLong(),
                        options,
                        this::renewNext);
    }

    MergeLanes lanes() {
        return lanes;
    }

    /** Requests due merges soon, and further ones when there was no new table for a while. */
    void onNewTable() {
        lanes.request();
        tidyUpLater();
    }

    /** Requests that runs are written again if half of them is stale. */
    void requestRenewal() {
        if (store.mayBeStale()) renewing.request();
    }

    /** Last failure, null once the work has succeeded. */
    @Nullable String lastError() {
        String error = lanes.lastError();
        if (error == null) error = renewing.lastError();
        return error == null ? tidying.lastError() : error;
    }

    /** Cancels the merges. */
    @Override
    public void close() {
        lanes.close();
        tidying.close(); // its merge is cancelled because the lanes are stopped
        renewing.close();
    }

    private final class Tables implements MergeLanes.Merged {
        @Override
        public List<SegmentRange> ranges() {
            return snapshots.peek().wholeTables().stream().map(IndexTable::segments).toList();
        }

        @Override
        public int unjoined() {
            return (int) snapshots.peek().tables().stream().filter(IndexMerger::endsParts).count();
        }

        @Override
        public boolean joinNext(Supplier<WritePace> pace) throws IOException {
            return withTables(tables -> join(tables, pace));
        }

        @Override
        public boolean merge(SegmentRange range, Supplier<WritePace> pace) throws IOException {
            return withTables(tables -> writeRun(range, within(range, tables), () -> false, pace));
        }

        @Override
        public void onMerged() {
            requestRenewal(); // segments may have been renewed meanwhile
        }
    }

    private void tidyUpLater() {
        if (quietMillis > 0) tidying.requestAfter(quietMillis);
    }

    /** Makes merges that can wait, if there was no new table since the last call. */
    private boolean tidyUp() throws IOException {
        long end = snapshots.peek().tablesEnd();
        if (end != endSeen) {
            endSeen = end;
            tidyUpLater();
            return false;
        }
        try {
            return lanes.merge(MergePlan::inQuiet, this::mergeInQuiet);
        } catch (IOException e) {
            if (lanes.isStopped() || !lanes.isLate()) throw e;
            // The cancelled merge was in vain. The next one waits for a longer quiet time.
            quietMillis = Math.min(2 * quietMillis, MAX_QUIET_MILLIS);
            onNewTable();
            return false;
        }
    }

    private boolean mergeInQuiet(SegmentRange range) throws IOException {
        return withTables(tables -> {
            List<IndexTable> inputs = within(range, tables);
            return store.hasAmpleRoomFor(inputs)
                    && writeRun(range, inputs, lanes::isLate, () -> WritePace.LEISURELY);
        });
    }

    /** Writes a stale run again; one that is being merged gets its turn by that. */
    private boolean renewNext() throws IOException {
        return withTables(tables -> {
            for (IndexTable table : tables) {
                SegmentRange run = table.segments();
                if (!table.isOfOneSegment()
                        && isHalfStale(table)
                        && lanes.merge(
                                (_, free) -> Optional.of(run).filter(free::contains),
                                this::renew)) {
                    return true;
                }
            }
            return false;
        });
    }

    private boolean isHalfStale(IndexTable run) throws IOException {
        Set<Integer> stale = replacer.staleIn(run.segments());
        if (stale.isEmpty()) return false;
        long surplus = 0;
        for (SeriesCursor sequences = run.series(IndexKind.PARTITION).cursor();
                sequences.next(); ) {
            surplus +=
                    stale.contains(sequences.segmentNumber())
                            ? sequences.count()
                            : -sequences.count();
        }
        return surplus >= 0;
    }

    private boolean renew(SegmentRange run) throws IOException {
        return withTables(tables -> {
            List<IndexTable> inputs = within(run, tables);
            return inputs.size() == 1 && writeRun(run, inputs, () -> false, () -> WritePace.STEADY);
        });
    }

    private interface Work {
        /** Takes all tables, oldest first; returns whether there may be more to do. */
        boolean on(List<IndexTable> tables) throws IOException;
    }

    private boolean withTables(Work work) throws IOException {
        IndexSnapshot snapshot = snapshots.acquire();
        try {
            return work.on(snapshot.tables().reversed());
        } catch (CorruptIndexException e) {
            // If the bad file is no input, trying again at once would not help.
            if (!replacer.replace(e)) throw e;
            return true;
        } finally {
            snapshot.release();
        }
    }

    private static boolean endsParts(IndexTable table) {
        return table.isPart() && table.part().isLast();
    }

    private static List<IndexTable> within(SegmentRange range, List<IndexTable> tables) {
        return tables.stream().filter(table -> range.contains(table.segments())).toList();
    }

    private boolean join(List<IndexTable> tables, Supplier<WritePace> pace) throws IOException {
        Optional<IndexTable> last = tables.stream().filter(IndexMerger::endsParts).findFirst();
        if (last.isEmpty()) return false;
        replacer.useJoined(store.join(within(last.get().segments(), tables), pace));
        return true;
    }

    /**
     * Writes a run, and deletes the tables in it once it is durable; or leaves nothing of it, since
     * another try may be of other segments. A run that is written again keeps its directory, of
     * which each file is the stale one or the new one.
     *
     * @param brokenOff asked now and then; the merge fails once it is true
     */
    private boolean writeRun(
            SegmentRange range,
            List<IndexTable> inputs,
            BooleanSupplier brokenOff,
            Supplier<WritePace> pace)
            throws IOException {
        try (ReindexedSegmentTracker.Held renewed = replacer.holdRenewed(range)) {
            IndexTable run;
            try {
                run = store.writeRun(range, inputs, renewed.tables(), brokenOff, pace);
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
