package io.sierra.backup.repair;

import io.sierra.backup.BackupTarget;
import io.sierra.backup.repair.RepairPlan.BadIndex;
import io.sierra.backup.repair.RepairPlan.SegmentRepair;
import io.sierra.storage.check.LogEnd;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreCheck;
import io.sierra.storage.check.StoreCheckFinding;
import io.sierra.storage.check.StoreCheckFinding.Kind;
import io.sierra.storage.check.StoreCheckListener;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongConsumer;

/**
 * Plans a repair without changing the store: overlays the corrupt ranges with bytes from backups,
 * then checks the result as {@code verify} does.
 *
 * <pre>
 * problem                                     action
 * corrupt or missing meta.json                restore it from a backup manifest
 * corrupt or missing frames, header, segment  copy the bytes from the newest backup with them
 * missing bucket                              copy the newest backup, and mark the end unknown
 * partition offline in a checkpoint           restore its position, if its log is intact so far
 * partition offline in damage.json            remove the entry, if its log is intact
 * index that differs from the frames          rebuild it
 * anything else                               report as lost; write LOST frames if accepted
 * </pre>
 */
public final class RepairPlanner {
    /** The minimum number of passes over the store's data before the plan is verified. */
    private static final int PASSES = 2;

    private static final long NANOS_PER_MILLI = 1_000_000;

    private final StoreFiles store;
    private final LongConsumer bytesRead;
    private final PatchedStoreView patched;
    private final StoreFiles view;
    private final SegmentPatcher patcher;
    private final Optional<Instant> acceptedAt;
    private final List<SegmentRepair> beforehand = new ArrayList<>();
    private final List<SegmentRepair> segments = new ArrayList<>();
    private final Map<Integer, NavigableSet<Integer>> backInService = new TreeMap<>();
    private final Map<Integer, NavigableSet<Integer>> unfinished = new TreeMap<>();
    private final Set<BadIndex> badIndexes = new LinkedHashSet<>();
    private final List<AcceptedDataLoss> accepted = new ArrayList<>();
    private final List<StoreCheckFinding> lost = new ArrayList<>();

    private final Set<String> problems = new LinkedHashSet<>();

    private RepairPlanner(
            StoreFiles store,
            Optional<BackupTarget> backups,
            Optional<Instant> acceptedAt,
            LongConsumer bytesRead)
            throws IOException {
        this.store = store;
        this.acceptedAt = acceptedAt;
        this.bytesRead = bytesRead;
        this.patched = new PatchedStoreView(store.device());
        this.view = StoreFiles.of(patched, store.metadata());
        this.patcher = new SegmentPatcher(store, view, backups, bytesRead, problems::add);
    }

    /** Estimates the bytes that {@link #plan} will read. */
    public static long plannedBytes(StoreFiles store) throws IOException {
        long data = 0;
        for (int bucketId = 0; bucketId < store.metadata().bucketCount(); bucketId++) {
            for (SegmentFile segment : store.segments(bucketId)) {
                data += segment.dataBytes();
            }
        }
        return PASSES * data + StoreCheck.bytesToVerify(store);
    }

    /**
     * Plans the repair of a store, which must not change in the meantime.
     *
     * @param store the store as opened by {@link StoreMetadataPatcher}
     * @param acceptLossAt the current time, to accept data that no backup has as lost; else empty
     * @param bytesRead called with the byte count after each read, from several threads
     */
    public static RepairPlan plan(
            StoreFiles store,
            Optional<BackupTarget> backups,
            Optional<Instant> acceptLossAt,
            LongConsumer bytesRead)
            throws IOException {
        return new RepairPlanner(store, backups, acceptLossAt, bytesRead).plan();
    }

    private RepairPlan plan() throws IOException {
        for (int bucketId = 0; bucketId < store.metadata().bucketCount(); bucketId++) {
            planBucket(bucketId);
        }
        new StoreCheck(view, new FindingCollector()).verify(StoreCheck.defaultThreadCount());
        return new RepairPlan(
                StoreMetadataPatcher.isNeeded(store),
                beforehand,
                segments,
                backInService,
                unfinished,
                List.copyOf(badIndexes),
                accepted,
                lost,
                List.copyOf(problems));
    }

    private void planBucket(int bucketId) throws IOException {
        NavigableSet<Integer> affected = new TreeSet<>();
        List<SegmentFile> remaining =
                store.isBucketMissing(bucketId)
                        ? patchMissingBucket(bucketId, affected)
                        : patchLostNewest(bucketId, affected);
        for (SegmentFile segment : remaining.reversed()) { // each records its predecessor's end
            addPatches(segment.id(), patcher.patch(withEnd(view, segment)), affected);
        }
        if (acceptedAt.isPresent()) {
            affected.addAll(acceptLosses(bucketId, acceptedAt.get()));
        }
        SegmentCheckpointPatcher checkpoints =
                new SegmentCheckpointPatcher(view, bucketId, bytesRead);
        checkpoints.partitionsWithoutPosition().forEach(this::reportUnknownCommit);
        Map<SegmentId, SegmentPatch> rewritten = checkpoints.patches();
        for (SegmentFile segment : view.segments(bucketId)) {
            String path = segment.id().dataFile();
            SegmentPatch checkpoint = rewritten.get(segment.id());
            if (checkpoint != null) {
                patched.add(path, checkpoint);
            }
            if (!patched.patchesOf(path).isEmpty()) {
                segments.add(new SegmentRepair(segment.id(), patched.patchesOf(path)));
                if (segment.hasSuccessor()
                        && store.metadata().features().contains(FormatFeatures.EXPIRED)) {
                    // The index may lack events that a copy restores, which no check can detect.
                    int number = segment.id().segmentNumber();
                    badIndexes.add(new BadIndex(bucketId, number, number));
                }
            }
        }
        NavigableSet<Integer> offline =
                new TreeSet<>(view.corruptionByPartition(bucketId).keySet());
        offline.retainAll(checkpoints.intactPartitions());
        if (!offline.isEmpty()) {
            backInService.put(bucketId, offline);
        }
        affected.retainAll(checkpoints.intactPartitions());
        if (!affected.isEmpty()) {
            unfinished.put(bucketId, affected);
        }
    }

    /** Patches the last segment of a missing bucket, and returns the earlier segments. */
    private List<SegmentFile> patchMissingBucket(int bucketId, Set<Integer> affected)
            throws IOException {
        patched.hide(SegmentId.bucketDirectory(bucketId)); // see RepairExecutor#saveRemains
        patcher.patchMissingBucket(bucketId)
                .ifPresent(last -> addPatches(last.id(), last.patches(), affected));
        List<SegmentFile> restored = view.segments(bucketId);
        return restored.subList(0, restored.size() - 1);
    }

    /** Patches the newest segment if it is entirely lost, and returns the other segments. */
    private List<SegmentFile> patchLostNewest(int bucketId, Set<Integer> affected)
            throws IOException {
        List<SegmentFile> begun = new ArrayList<>(store.segments(bucketId));
        begun.removeIf(segment -> segment.kind() == SegmentFile.Kind.NOT_BEGUN);
        Optional<SegmentId> lostNewest = lostNewest(bucketId, begun);
        if (lostNewest.isPresent()) {
            begun.removeIf(segment -> segment.id().equals(lostNewest.get()));
            addPatches(lostNewest.get(), repairNewest(lostNewest.get(), begun), affected);
        }
        return begun;
    }

    private void reportUnknownCommit(int partitionId) {
        problems.add(
                "partition "
                        + partitionId
                        + " stays offline, even with --accept-loss:"
                        + " this replica cannot determine whether its last entries"
                        + " are committed. If the other replicas are intact, replace this node."
                        + " Otherwise, save the events with sierradb dump --for-import");
    }

    private void addPatches(SegmentId segment, List<SegmentPatch> patches, Set<Integer> affected) {
        for (SegmentPatch patch : patches) {
            patched.add(segment.dataFile(), patch);
            patch.events().forEach(events -> affected.add(events.partitionId()));
            patch.givenUp().forEach(loss -> affected.add(loss.partitionId()));
        }
    }

    /** Returns the newest segment if it is entirely lost. A backed-up store had a segment 0. */
    private Optional<SegmentId> lostNewest(int bucketId, List<SegmentFile> begun) {
        if (begun.isEmpty()) {
            return Optional.of(store.segmentId(bucketId, 0));
        }
        SegmentFile last = begun.getLast();
        return last.kind() == SegmentFile.Kind.MISSING ? Optional.of(last.id()) : Optional.empty();
    }

    /** Returns the patches for a lost newest segment that follows the segments {@code before}. */
    private List<SegmentPatch> repairNewest(SegmentId newest, List<SegmentFile> before)
            throws IOException {
        long length =
                store.device().exists(newest.dataFile()) ? store.lengthOf(newest.dataFile()) : 0;
        SegmentFile file =
                new SegmentFile(
                        newest,
                        SegmentFile.Kind.MISSING,
                        SegmentFile.UNKNOWN_END,
                        length,
                        List.of());
        LogEnd end = LogEnd.of(0, List.of());
        if (!before.isEmpty() && before.getLast().hasFrames()) {
            end = LogEnd.scan(store.walkFrames(before.getLast(), _ -> {}));
        }
        return patcher.patchNewest(file, end);
    }

    /** Plans the acceptance of a bucket's losses; returns the affected partitions. */
    private Set<Integer> acceptLosses(int bucketId, Instant now) throws IOException {
        if (store.metadata().features().contains(FormatFeatures.REPLICAS)) {
            new RepairObsoleteEntryFinder(view, bucketId, bytesRead)
                    .forEachFiller((id, filler) -> patched.add(id.dataFile(), filler));
        }
        DataLossPlanner lossPlan = new DataLossPlanner(view, bucketId, bytesRead, problems::add);
        DataLossPatchBuilder patches =
                new DataLossPatchBuilder(view, lossPlan, now.toEpochMilli() * NANOS_PER_MILLI);
        List<AcceptedDataLoss> losses = patches.losses(bucketId, bytesRead);
        accepted.addAll(losses);
        if (!patches.beforehand().isEmpty()) {
            beforehand.add(
                    new SegmentRepair(lossPlan.segments.getLast().file.id(), patches.beforehand()));
        }
        patches.patches()
                .forEach((id, list) -> list.forEach(patch -> patched.add(id.dataFile(), patch)));
        Set<Integer> partitions = new TreeSet<>();
        losses.forEach(loss -> partitions.add(loss.loss().partitionId()));
        return partitions;
    }

    /** Returns the segment with its end reread from the next header, which may just be patched. */
    static SegmentFile withEnd(StoreFiles view, SegmentFile segment) throws IOException {
        return segment.hasSuccessor()
                ? segment.withDataEnd(view.dataEndOffset(segment.id()))
                : segment;
    }

    /** Collects the lost data and corrupt indexes found by verifying the patched store. */
    private final class FindingCollector implements StoreCheckListener {
        @Override
        public void onBytesRead(long lengthBytes) {
            bytesRead.accept(lengthBytes);
        }

        @Override
        public synchronized void onFinding(StoreCheckFinding finding) {
            if (finding.kind() == Kind.DATA) {
                lost.add(finding);
            }
        }

        @Override
        public synchronized void onCorruptIndex(int bucketId, int firstSegment, int lastSegment) {
            badIndexes.add(new BadIndex(bucketId, firstSegment, lastSegment));
        }

        @Override
        public void onNote(String note) {}
    }
}
