package io.sierra.backup.restore;

import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.RecoveryPoints;
import io.sierra.backup.targets.BackupId;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.CloneId;
import io.sierra.storage.meta.StoreMetadata;
import java.io.IOException;
import java.util.Map;
import java.util.Set;

/**
 * Copies a full backup into a directory, which then holds the verified and indexed segments of that
 * backup and nothing else. This is the first phase of a restore, and nearly all the work of
 * preparing a {@link StandbyDataDirectory}.
 */
public final class BaseBackupCopier implements AutoCloseable {
    private final BackupTarget source;
    private final BackupManifest manifest;
    private final long untilMillis;
    private final long deltaBytes;
    private final Device device;
    private final RestoreSettings settings;
    private final BackupListener listener;
    private final StandbySegmentSet prepared;
    private final RestoreWorkers workers;
    private final StandbyScrubber scrubber;

    /** The steps that copy the segments, and that continue with the result. */
    public interface Steps<T> {
        T run(SegmentRestorePipeline segments, ColdStorageMover cold) throws IOException;
    }

    /**
     * @param untilMillis the time up to which the deltas need space too
     */
    public BaseBackupCopier(
            BackupTarget source,
            BackupManifest manifest,
            long untilMillis,
            Device device,
            RestoreSettings settings,
            BackupListener listener)
            throws IOException {
        if (device.exists(StoreMetadata.PATH)) {
            throw new IOException(
                    device.describe("") + " already holds a store: specify an empty directory");
        }
        StandbyOwnerCheck.requireSameStore(device, source, manifest);
        this.source = source;
        this.manifest = manifest;
        this.untilMillis = untilMillis;
        this.deltaBytes =
                hasDeltas(manifest, untilMillis)
                        ? new RecoveryPoints(source).deltaBytesAfter(manifest)
                        : 0;
        this.device = device;
        this.settings = settings;
        this.listener = listener;
        this.prepared = new StandbySegmentSet(device, manifest, settings);
        this.workers = new RestoreWorkers(source);
        this.scrubber = new StandbyScrubber(device, prepared, workers, listener);
    }

    /** Returns true if a restore up to this time applies deltas to a backup. */
    public static boolean hasDeltas(BackupManifest backup, long untilMillis) {
        return BackupId.isBase(backup.id()) && BackupId.millisOf(backup.id()) < untilMillis;
    }

    public StandbySegmentSet standbySegments() {
        return prepared;
    }

    /** Returns the size of the deltas that follow the backup. */
    long deltaBytes() {
        return deltaBytes;
    }

    /** Verifies the prepared segments that are due, so that {@link #run} replaces corrupt files. */
    void scrub(long nowMillis) throws IOException {
        scrubber.verifyDue(nowMillis);
    }

    /**
     * Deletes what the backup lacks, checks that the rest fits, and runs the steps. Call at most
     * once.
     *
     * @param corrupt the unusable segments with the reasons, to which this call adds
     * @param salvages true to accept unusable segments
     * @param erasures runs before a segment moves to cold storage
     */
    public <T> T run(
            Map<SegmentCopy, String> corrupt,
            boolean salvages,
            ColdStorageMover.Eraser erasures,
            Steps<T> steps)
            throws IOException {
        scrubber.verifySuccessors();
        BackupSegmentSource backup =
                new BackupSegmentSource(source, manifest, corrupt, salvages, prepared, workers);
        backup.requireUsable();

        CloneId cloneId = CloneId.ofTarget(source.device());
        ColdStorageMover cold =
                new ColdStorageMover(
                        device, manifest.storeId(), cloneId, settings, erasures, listener);
        if (device.exists("buckets") && !settings.mayArchive() && device.totalBytes() > 0) {
            // A rerun that lacks the settings must not delete the work of the earlier run.
            new RestoreSpaceCheck(device, settings, cold, backup, Set.of(), device.totalBytes())
                    .requireFit();
        }
        RestoreDirectory directory = new RestoreDirectory(device);
        Set<SegmentCopy> kept = directory.keepSegmentsOf(manifest, prepared, settings, workers);
        RestoreSpaceCheck space =
                new RestoreSpaceCheck(device, settings, cold, backup, kept, device.usableBytes());
        plan(space);
        if (!kept.isEmpty() && !prepared.isStandby()) {
            listener.onWarning(
                    "reusing %,d verified segments of an earlier attempt".formatted(kept.size()));
        }
        directory.begin(manifest.store().bucketCount());
        cloneId.writeToStore(device);
        try (SegmentRestorePipeline segments =
                new SegmentRestorePipeline(
                        device, backup, kept, prepared, settings, workers, cold, listener)) {
            return steps.run(segments, cold);
        } catch (IOException e) {
            throw space.explain(e);
        }
    }

    private void plan(RestoreSpaceCheck space) throws IOException {
        long unindexedBytes =
                manifest.segments().stream()
                        .filter(copy -> !prepared.contains(manifest.segmentIdOf(copy)))
                        .mapToLong(SegmentCopy::lengthBytes)
                        .sum();
        // All data is copied, and then read for the indexes.
        listener.onBytesPlanned(space.dataBytes() + unindexedBytes + 2 * deltaBytes);
        if (deltaBytes > 0) {
            space.addDeltas(
                    deltaBytes,
                    /* mayShrink= */ untilMillis < Long.MAX_VALUE
                            || new RecoveryPoints(source).mayHaveTombstonesAfter(manifest));
        }
        space.requireFit();
    }

    @Override
    public void close() {
        workers.close();
    }
}
