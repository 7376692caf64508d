package io.sierra.storage.compaction;

import io.sierra.storage.archive.ArchiveIntentLog;
import io.sierra.storage.archive.BucketArchiver;
import io.sierra.storage.catalogue.Catalogue;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.erase.GoneFramePlanner;
import io.sierra.storage.erase.RetainedCorruptRange;
import io.sierra.storage.erase.SegmentEraser;
import io.sierra.storage.erase.SegmentReadThrottle;
import io.sierra.storage.erase.TombstoneSet;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.log.SegmentEnd;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.write.BucketFiles;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces a sealed segment's file with a compacted file; {@link SegmentCompactor} lists the steps.
 * Not thread-safe, except where a method says otherwise.
 */
final class CompactedSegmentInstaller {
    private static final Logger LOG = LoggerFactory.getLogger(CompactedSegmentInstaller.class);

    private final int bucketId;
    private final BucketFiles files;
    private final BucketArchiver archive;
    private final SegmentCompressor compressor;
    private final Supplier<Catalogue> catalogue;
    private final GoneFramePlanner.LastVersions lastVersions;
    private final BooleanSupplier isClosed;
    private final String temporaryPath;

    /** Reports each read as progress, so that a long compaction is not taken for a stall. */
    private final Device watchedDevice;

    @Published private volatile boolean hasReplaced;

    /**
     * The result of compacting a segment.
     *
     * @param corruption corrupt parts, which were copied to the new file
     * @param unsure see {@link ObsoleteEntryFinder.Result}
     * @param isIndexStale true if the index may refer to events that were removed
     */
    record Outcome(
            List<RetainedCorruptRange> corruption, Set<Integer> unsure, boolean isIndexStale) {
        private static Outcome skipped(String problem) {
            return new Outcome(
                    List.of(RetainedCorruptRange.wholeSegment(problem)),
                    Set.of(),
                    /* isIndexStale= */ false);
        }
    }

    CompactedSegmentInstaller(
            int bucketId,
            BucketFiles files,
            BucketArchiver archive,
            SegmentCompressor compressor,
            Supplier<Catalogue> catalogue,
            GoneFramePlanner.LastVersions lastVersions,
            BooleanSupplier isClosed) {
        this.bucketId = bucketId;
        this.files = files;
        this.archive = archive;
        this.compressor = compressor;
        this.catalogue = catalogue;
        this.lastVersions = lastVersions;
        this.isClosed = isClosed;
        this.temporaryPath = SegmentId.bucketDirectory(bucketId) + "/erasing.evts";
        this.watchedDevice = archive.stallDetector().withProgressTracking(files.device());
    }

    /** Deletes the temporary file of an interrupted compaction. */
    void deleteLeftOver() {
        try {
            files.device().delete(temporaryPath);
        } catch (IOException e) {
            LOG.warn(
                    "failed to delete {}; the next compaction will remove it: {}",
                    temporaryPath,
                    e.toString());
        }
    }

    /** Returns true, once, after a segment file has been replaced. Any thread. */
    boolean takeReplaced() {
        boolean result = hasReplaced;
        if (result) {
            hasReplaced = false; // only after reading true, so that no update is lost
        }
        return result;
    }

    /**
     * Rewrites a segment if the tombstones affect it.
     *
     * @param isLate true to work without pauses, because appends would otherwise fill the disk
     */
    Outcome replace(
            SegmentId segment, TombstoneSet tombstones, List<Integer> partitionIds, boolean isLate)
            throws IOException {
        BooleanSupplier isUrgent = isLate ? () -> true : isClosed;
        try (BucketArchiver.SegmentLock _ =
                archive.lockSegment(segment.segmentNumber(), isClosed)) {
            Outcome outcome;
            try {
                outcome = erase(segment, tombstones, partitionIds, isUrgent);
            } catch (CorruptSegmentException e) {
                outcome = Outcome.skipped(String.valueOf(e.getMessage()));
            } catch (NoSuchFileException e) {
                if (files.device().exists(segment.dataFile())) {
                    throw e;
                }
                outcome =
                        Outcome.skipped(
                                files.device().describe(segment.dataFile()) + " is missing");
            }
            archive.afterCompaction(segment, isClosed);
            return outcome;
        }
    }

    private Outcome erase(
            SegmentId segment,
            TombstoneSet tombstones,
            List<Integer> partitionIds,
            BooleanSupplier isUrgent)
            throws IOException {
        SegmentEnd end = files.endOf(segment);
        if (end == null || !end.hasDataEndOffset()) {
            return Outcome.skipped(
                    files.device().describe(segment.dataFile())
                            + ": cannot determine the end of the segment because the next segment"
                            + " is corrupt");
        }
        CompactionPlan plan = plan(segment, end, tombstones, partitionIds, isUrgent);
        SegmentEraser eraser = plan.eraser();
        if (plan.isNeeded()) {
            archive.beforeCompaction(segment.segmentNumber());
            write(eraser, segment, end.dataEndOffset(), tombstones);
        }
        // Unconditional, because an earlier attempt may have stopped right after its rename.
        files.mappings().invalidate(segment.dataFile());
        hasReplaced = true;
        compressor.afterCompaction(segment);
        // An interrupted repair may have left this copy.
        files.device().delete(segment.dataFile() + AtomicFile.TEMPORARY_SUFFIX);
        files.device().syncDirectory(segment.directory());
        files.device().syncDirectory(SegmentId.bucketDirectory(bucketId));
        // A rebuilt index would stop at the corruption; the old index still shows what is lost.
        boolean isIndexStale = plan.hasRuns() && eraser.corruptRanges().isEmpty();
        return new Outcome(eraser.corruptRanges(), plan.unsure(), isIndexStale);
    }

    /** Returns the size of the file that {@link #replace} would write, or 0 for no file. */
    long measure(SegmentId segment, TombstoneSet tombstones, List<Integer> partitionIds)
            throws IOException {
        try {
            SegmentEnd end = files.endOf(segment);
            if (end == null || !end.hasDataEndOffset()) {
                return 0;
            }
            CompactionPlan plan =
                    plan(segment, end, tombstones, partitionIds, /* isUrgent= */ () -> true);
            return plan.isNeeded()
                    ? plan.eraser().maxPackedBytes(open(segment), end.dataEndOffset())
                    : 0;
        } catch (CorruptSegmentException _) {
            return 0; // reported by replace
        }
    }

    /** What compaction will remove from a segment, as found by a read-only pass. */
    private record CompactionPlan(
            SegmentEraser eraser, boolean isNeeded, boolean hasRuns, Set<Integer> unsure) {}

    private CompactionPlan plan(
            SegmentId segment,
            SegmentEnd end,
            TombstoneSet tombstones,
            List<Integer> partitionIds,
            BooleanSupplier isUrgent)
            throws IOException {
        ObsoleteEntryFinder.Result obsolete =
                files.features().isEnabled(FormatFeatures.REPLICAS)
                        ? ObsoleteEntryFinder.in(
                                SegmentReadThrottle.newFrameFinder(
                                        segment, open(segment), isUrgent),
                                end,
                                partitionIds)
                        : ObsoleteEntryFinder.Result.NOTHING;
        GoneFramePlanner runs =
                tombstones.hasExpiryTombstones()
                        ? new GoneFramePlanner(
                                id -> !obsolete.unproven().contains(id), lastVersions)
                        : null;
        SegmentEraser eraser =
                new SegmentEraser(segment, tombstones::isErased, obsolete.offsets()::contains)
                        .withExpiry(tombstones::isExpired, runs)
                        .withCorruptFramesRetained()
                        .withThrottlingUnless(isUrgent);
        boolean isNeeded =
                eraser.needsRewrite(open(segment), end.dataEndOffset())
                        || isMostlyUnused(segment, end.dataEndOffset());
        return new CompactionPlan(
                eraser, isNeeded, runs != null && runs.hasExpiredRanges(), obsolete.unsure());
    }

    /** Returns true if the file is mostly unused space, as after an early roll for compaction. */
    private boolean isMostlyUnused(SegmentId segment, long dataEnd) throws IOException {
        try (DeviceFile file = open(segment)) {
            return file.size() - 2 * dataEnd > files.lengths().spareAfterBytes();
        }
    }

    /** Writes and verifies the new file, and renames it over the old file. */
    private void write(
            SegmentEraser eraser, SegmentId segment, long dataEnd, TombstoneSet tombstones)
            throws IOException {
        try {
            long nowNanos = TimeUnit.MILLISECONDS.toNanos(files.clock().millis());
            eraser.rewrite(
                    open(segment),
                    dataEnd,
                    nowNanos,
                    /* packs= */ true,
                    watchedDevice,
                    temporaryPath);
            if (tombstones.hasExpiryTombstones()) {
                catalogue
                        .get()
                        .recordExpiringEvents(
                                segment.segmentNumber(),
                                tombstones,
                                /* isCorrupt= */ !eraser.corruptRanges().isEmpty(),
                                archive.stallDetector().withProgressTracking(isClosed));
            }
            ArchiveIntentLog.recordReplaceIntent(files.device(), segment);
            files.device().rename(temporaryPath, segment.dataFile());
        } catch (IOException e) {
            deleteLeftOver(); // frees the space if the disk is full
            throw e;
        }
    }

    private DeviceFile open(SegmentId segment) throws IOException {
        return watchedDevice.openForReading(segment.dataFile());
    }
}
