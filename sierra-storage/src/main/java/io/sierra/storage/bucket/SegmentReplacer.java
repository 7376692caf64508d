package io.sierra.storage.bucket;

import io.sierra.storage.Features;
import io.sierra.storage.catalogue.Catalogue;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.erase.DamagedPart;
import io.sierra.storage.erase.Erasures;
import io.sierra.storage.erase.GoneRuns;
import io.sierra.storage.erase.PacedReading;
import io.sierra.storage.erase.SegmentEraser;
import io.sierra.storage.index.WritePace;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.log.SegmentEnd;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Puts a file without the events of some orders in the place of a sealed segment's, see {@link
 * Eraser} for the steps. For one thread, except where a method says otherwise.
 */
final class SegmentReplacer {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentReplacer.class);

    private final int bucketId;
    private final BucketFiles files;
    private final BucketArchive archive;
    private final Supplier<Catalogue> catalogue;
    private final GoneRuns.LastVersions lastVersions;
    private final BooleanSupplier isClosed;
    private final String temporaryPath;

    @Published private volatile boolean hasReplaced;

    /**
     * What was found in a segment.
     *
     * @param damage that is in the new file, too
     * @param unsure see {@link ReplacedEntries.Found}
     * @param isIndexStale whether the segment may have lost events that its index has
     */
    record Outcome(List<DamagedPart> damage, Set<Integer> unsure, boolean isIndexStale) {
        private static Outcome passed(String problem) {
            return new Outcome(
                    List.of(DamagedPart.wholeSegment(problem)),
                    Set.of(),
                    /* isIndexStale= */ false);
        }
    }

    SegmentReplacer(
            int bucketId,
            BucketFiles files,
            BucketArchive archive,
            Supplier<Catalogue> catalogue,
            GoneRuns.LastVersions lastVersions,
            BooleanSupplier isClosed) {
        this.bucketId = bucketId;
        this.files = files;
        this.archive = archive;
        this.catalogue = catalogue;
        this.lastVersions = lastVersions;
        this.isClosed = isClosed;
        this.temporaryPath = SegmentId.bucketDirectory(bucketId) + "/erasing.evts";
    }

    /** Deletes the new file of an attempt that has not got to its end. */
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

    /**
     * Whether a file was replaced since the last call: whoever has it open has to let it go. Any
     * thread.
     */
    boolean takeReplaced() {
        boolean result = hasReplaced;
        if (result) {
            hasReplaced = false; // never after a look that has missed one
        }
        return result;
    }

    /**
     * Writes a segment again if it has something to erase.
     *
     * @param partitionIds of the bucket
     * @param isLate whether to work without rests: appends would fill the disk otherwise
     */
    Outcome replace(SegmentId segment, Erasures orders, List<Integer> partitionIds, boolean isLate)
            throws IOException {
        BooleanSupplier isUrgent = isLate ? () -> true : isClosed;
        try (BucketArchive.Hold _ = archive.hold(segment.segmentNumber(), isClosed)) {
            Outcome outcome;
            try {
                outcome = erase(segment, orders, partitionIds, isUrgent);
            } catch (CorruptSegmentException e) {
                outcome = Outcome.passed(String.valueOf(e.getMessage()));
            }
            archive.afterErasing(segment, isClosed);
            return outcome;
        }
    }

    private Outcome erase(
            SegmentId segment,
            Erasures orders,
            List<Integer> partitionIds,
            BooleanSupplier isUrgent)
            throws IOException {
        SegmentEnd end = files.endOf(segment);
        if (end == null || !end.hasDataEnd()) {
            return Outcome.passed(
                    files.device().describe(segment.dataFile())
                            + ": cannot determine the end of the segment because the next segment"
                            + " is corrupt");
        }
        Plan plan = plan(segment, end, orders, partitionIds, isUrgent);
        SegmentEraser eraser = plan.eraser();
        if (plan.isNeeded()) {
            archive.beforeErasing(segment.segmentNumber());
            write(eraser, segment, end.dataEnd(), orders, isUrgent);
        }
        // Always: an attempt before this one may have got no further than the new name.
        files.mappings().invalidate(segment.dataFile());
        hasReplaced = true;
        files.device().syncDirectory(segment.directory());
        files.device().syncDirectory(SegmentId.bucketDirectory(bucketId));
        // A new index would end at the damage; the old one still tells what is lost.
        boolean isIndexStale = plan.hasRuns() && eraser.damage().isEmpty();
        return new Outcome(eraser.damage(), plan.unsure(), isIndexStale);
    }

    /**
     * Returns the size of the file that {@link #replace} would write, or 0 if it would write none.
     */
    long measure(SegmentId segment, Erasures orders, List<Integer> partitionIds)
            throws IOException {
        try {
            SegmentEnd end = files.endOf(segment);
            if (end == null || !end.hasDataEnd()) {
                return 0;
            }
            Plan plan = plan(segment, end, orders, partitionIds, /* isUrgent= */ () -> true);
            return plan.isNeeded() ? plan.eraser().packedBytes(open(segment), end.dataEnd()) : 0;
        } catch (CorruptSegmentException _) {
            return 0; // reported by replace
        }
    }

    /** The result of reading a segment once, before it is written. */
    private record Plan(
            SegmentEraser eraser, boolean isNeeded, boolean hasRuns, Set<Integer> unsure) {}

    private Plan plan(
            SegmentId segment,
            SegmentEnd end,
            Erasures orders,
            List<Integer> partitionIds,
            BooleanSupplier isUrgent)
            throws IOException {
        ReplacedEntries.Found dead =
                files.features().has(Features.REPLICAS)
                        ? ReplacedEntries.in(
                                PacedReading.search(segment, open(segment), isUrgent),
                                end,
                                partitionIds)
                        : ReplacedEntries.Found.NOTHING;
        GoneRuns runs =
                orders.hasExpiries()
                        ? new GoneRuns(id -> !dead.unproven().contains(id), lastVersions)
                        : null;
        SegmentEraser eraser =
                new SegmentEraser(segment, orders::erase, dead.offsets()::contains)
                        .expiring(orders::expire, runs)
                        .passingDamage()
                        .restingUnless(isUrgent);
        boolean isNeeded =
                eraser.isNeeded(open(segment), end.dataEnd())
                        || isMostlyUnused(segment, end.dataEnd());
        return new Plan(eraser, isNeeded, runs != null && runs.hasRuns(), dead.unsure());
    }

    /** Whether a file has far more room than frames: its segment may have ended for this batch. */
    private boolean isMostlyUnused(SegmentId segment, long dataEnd) throws IOException {
        try (DeviceFile file = open(segment)) {
            return file.size() - 2 * dataEnd > files.lengths().spareAfterBytes();
        }
    }

    /** Writes the new file, and gives it the name of the old one. */
    private void write(
            SegmentEraser eraser,
            SegmentId segment,
            long dataEnd,
            Erasures orders,
            BooleanSupplier isUrgent)
            throws IOException {
        try {
            eraser.writePacked(
                    open(segment),
                    dataEnd,
                    TimeUnit.MILLISECONDS.toNanos(files.clock().millis()),
                    files.device(),
                    temporaryPath,
                    () -> isUrgent.getAsBoolean() ? WritePace.PROMPT : WritePace.STEADY);
            eraser.verify(open(temporaryPath), dataEnd);
            if (orders.hasExpiries()) {
                catalogue
                        .get()
                        .beforeExpiry(
                                segment.segmentNumber(),
                                orders,
                                archive.stalls().reporting(isClosed));
            }
            ArchiveNotes.beforeReplacing(files.device(), segment);
            files.device().rename(temporaryPath, segment.dataFile());
        } catch (IOException e) {
            deleteLeftOver(); // a full disk needs the room
            throw e;
        }
    }

    private DeviceFile open(SegmentId segment) throws IOException {
        return open(segment.dataFile());
    }

    private DeviceFile open(String path) throws IOException {
        return archive.stalls().reporting(files.device().openForReading(path));
    }
}
