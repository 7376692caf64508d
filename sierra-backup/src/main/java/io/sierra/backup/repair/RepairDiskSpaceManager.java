package io.sierra.backup.repair;

import io.sierra.backup.BackupListener;
import io.sierra.backup.repair.RepairPlan.SegmentRepair;
import io.sierra.backup.restore.ColdStorageMover;
import io.sierra.backup.restore.RestoreSettings;
import io.sierra.backup.restore.SegmentRestorePipeline;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.storage.bucket.UnopenedBucket;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.index.OfflineIndexFileManager;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.CloneId;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.resources.BulkWritePolicy;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Frees disk space for the writes of a repair. While the {@link BulkWritePolicy} finds space short,
 * intact segments are compressed and then moved to cold storage, oldest first. That includes the
 * segments that an interrupted repair has left on the disk. Not thread-safe.
 */
final class RepairDiskSpaceManager implements AutoCloseable {
    private final StoreFiles store;
    private final Device device;
    private final RestoreSettings settings;
    private final BackupListener listener;
    private final BulkWritePolicy rule;
    private final ColdStorageMover cold;
    private final Map<Integer, UnopenedBucket> buckets = new HashMap<>();
    private final Map<SegmentId, SegmentRepair> unrepaired = new HashMap<>();
    private final NavigableSet<SegmentId> toCompress =
            new TreeSet<>(SegmentRestorePipeline.OLDEST_FIRST);
    private final NavigableSet<SegmentId> toMove =
            new TreeSet<>(SegmentRestorePipeline.OLDEST_FIRST);

    RepairDiskSpaceManager(
            StoreFiles store, RepairPlan plan, RestoreSettings settings, BackupListener listener)
            throws IOException {
        this.store = store;
        this.device = store.device();
        this.settings = settings;
        this.listener = listener;
        this.rule = BulkWritePolicy.of(device, store.metadata().segmentSizeBytes());
        this.cold =
                new ColdStorageMover(
                        device,
                        store.metadata().storeId(),
                        CloneId.ofStore(device),
                        settings,
                        new RepairedSegmentEraser(store, this::repairedView, listener),
                        listener);
        plan.segments().forEach(segment -> unrepaired.put(segment.id(), segment));
        if (compresses()) {
            toCompress.addAll(finishedSegments());
        }
        if (settings.mayArchive()) {
            toMove.addAll(finishedSegments());
        }
    }

    /** Only a server enables compression, because all nodes of a cluster must agree. */
    private boolean compresses() {
        return settings.isCompressionEnabled()
                && store.metadata().features().contains(FormatFeatures.COMPRESSED);
    }

    /** Returns the store as it will be after the repair. */
    private StoreFiles repairedView() {
        PatchedStoreView view = new PatchedStoreView(device);
        unrepaired.forEach((id, segment) ->
                segment.patches().forEach(patch -> view.add(id.dataFile(), patch)));
        return StoreFiles.of(view, store.metadata());
    }

    /** Returns the sealed segments, except for the newest ones that startup has yet to index. */
    private List<SegmentId> finishedSegments() throws IOException {
        StoreFiles view = repairedView();
        List<SegmentId> finished = new ArrayList<>();
        for (int bucketId = 0; bucketId < store.metadata().bucketCount(); bucketId++) {
            boolean isFinished = false;
            for (SegmentFile segment : view.segments(bucketId).reversed()) {
                SegmentId id = segment.id();
                if (segment.kind() == SegmentFile.Kind.SEALED) {
                    String directory = SegmentId.bucketDirectory(bucketId);
                    isFinished =
                            isFinished
                                    || unrepaired.containsKey(id)
                                    || OfflineIndexFileManager.hasIndexFiles(
                                            device, directory, id.segmentNumber());
                    if (isFinished) {
                        finished.add(id);
                    }
                }
            }
        }
        return finished;
    }

    /** Throws if the repair cannot fit, even with the help of cold storage. */
    void requireFit(long totalBytes) throws IOException {
        long missingBytes = totalBytes - device.usableBytes();
        if (missingBytes > 0 && !compresses() && missingBytes > cold.usableBytes()) {
            throw shortage(totalBytes);
        }
    }

    /**
     * Waits while compression or cold storage can free the space for a write. If neither can, the
     * write may use the rest of the disk, because no live appends need that space.
     *
     * @throws IOException if the write does not fit
     */
    void await(long lengthBytes) throws IOException {
        freeWhileShort(lengthBytes);
        while (rule.decide(
                        device.usableBytes(),
                        lengthBytes,
                        /* canFreeSpace= */ cold.pendingBytes() > 0)
                == BulkWritePolicy.Decision.WAIT) {
            cold.awaitNextGracePeriodEnd();
            freeWhileShort(lengthBytes);
        }
        if (device.usableBytes() < lengthBytes) {
            throw shortage(lengthBytes);
        }
    }

    private void freeWhileShort(long lengthBytes) throws IOException {
        cold.completeDueMoves();
        if (rule.isLowOnDiskSpace(device.usableBytes() - lengthBytes)) {
            compressAll();
        }
        while (cold.pendingBytes() < rule.bytesToArchive(device.usableBytes() - lengthBytes)
                && (cold.moveNext() || offerNext())) {
            cold.completeDueMoves();
        }
    }

    private void compressAll() throws IOException {
        for (Optional<SegmentId> next = takeReady(toCompress);
                next.isPresent();
                next = takeReady(toCompress)) {
            String problem = bucketOf(next.get()).compress(next.get().segmentNumber(), () -> false);
            if (!problem.isEmpty()) {
                listener.onWarning(problem + "; the server will try again");
            }
        }
    }

    /** Offers the oldest segment to cold storage if it may move. Returns false if none is left. */
    private boolean offerNext() throws IOException {
        Optional<SegmentId> next =
                cold.blockedReason().isEmpty() ? takeReady(toMove) : Optional.empty();
        if (next.isPresent() && mayMove(next.get())) {
            cold.offer(next.get(), bucketOf(next.get()).archiver());
        }
        return next.isPresent();
    }

    /** Takes the oldest local segment that is final, as is the next one, which records its end. */
    private Optional<SegmentId> takeReady(NavigableSet<SegmentId> segments) throws IOException {
        for (Iterator<SegmentId> oldestFirst = segments.iterator(); oldestFirst.hasNext(); ) {
            SegmentId segment = oldestFirst.next();
            if (!unrepaired.containsKey(segment) && !unrepaired.containsKey(segment.next())) {
                oldestFirst.remove();
                if (device.linkTarget(segment.dataFile()).isEmpty()) {
                    return Optional.of(segment);
                }
            }
        }
        return Optional.empty();
    }

    /** As in a running server, a segment stays local if it is corrupt or has user accounts. */
    private boolean mayMove(SegmentId segment) throws IOException {
        long dataEnd = store.dataEndOffset(segment);
        if (dataEnd == SegmentFile.UNKNOWN_END || store.headerCorruption(segment) != null) {
            return false;
        }
        try (FrameWalk frames = FrameWalk.upTo(store.openFrameFinder(segment), dataEnd)) {
            while (frames.next()) {
                if (frames.corruptRange() != null || hasUsers(frames.frame())) {
                    return false;
                }
            }
        }
        return true;
    }

    private static boolean hasUsers(FrameReader frame) {
        while (frame.kind().hasEvents() && frame.nextEvent()) {
            if (frame.hasStreamId(SystemStreams.USERS.utf8())) {
                return true;
            }
        }
        return false;
    }

    private UnopenedBucket bucketOf(SegmentId segment) throws IOException {
        UnopenedBucket bucket = buckets.get(segment.bucketId());
        if (bucket == null) {
            // Only local segments reach the bucket, and the repair may still replace any link.
            bucket =
                    new UnopenedBucket(
                            device, store.metadata(), segment.bucketId(), /* segmentCount= */ 0);
            buckets.put(segment.bucketId(), bucket);
            cold.configure(bucket.archiver());
        }
        return bucket;
    }

    void onRepaired(SegmentId segment) {
        unrepaired.remove(segment);
    }

    /** Frees the space that the server needs, and waits for the end of all grace periods. */
    void finish() throws IOException {
        if (!compresses() && !settings.mayArchive()) {
            return;
        }
        await(0);
        while (cold.pendingBytes() > 0) {
            cold.awaitNextGracePeriodEnd();
        }
        cold.warnIfLowOnDiskSpace(rule);
    }

    private IOException shortage(long neededBytes) throws IOException {
        List<String> lines = new ArrayList<>();
        lines.add(
                "not enough disk space in %s: the repair needs %,d bytes, but only %,d are free"
                        .formatted(device.describe(""), neededBytes, device.usableBytes()));
        lines.add(
                settings.isCompressionEnabled() || settings.mayArchive()
                        ? "enlarge the volume, and run the repair again"
                        : "enlarge the volume, or pass the settings of the server with --config,"
                                + " and run the repair again");
        cold.describeSpaceShortage(neededBytes).ifPresent(lines::add);
        return new IOException(String.join("\n  ", lines));
    }

    @Override
    public void close() {
        buckets.values().forEach(UnopenedBucket::close);
    }
}
