package io.sierra.backup.repair;

import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.repair.RepairPlan.SegmentRepair;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.ValidFrameFinder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Starts the repair of a bucket whose files are all missing: restores the newest segment of which a
 * backup has an intact copy, and records that any later part of the log is unknown. {@link
 * SegmentPatcher} then restores the earlier segments like any other missing segment.
 *
 * @param newestFirst the backups of this store
 */
record MissingBucketPatcher(
        StoreFiles view,
        BackupTarget target,
        List<BackupManifest> newestFirst,
        Consumer<String> problems) {

    Optional<SegmentRepair> restoreLastSegment(int bucketId) throws StorageUnavailableException {
        for (SegmentCopy copy : candidates(bucketId)) {
            try {
                return Optional.of(restore(copy));
            } catch (StorageUnavailableException e) {
                throw e; // an outage must not look like a loss
            } catch (IOException e) {
                problems.accept(String.valueOf(e.getMessage()));
            }
        }
        return Optional.empty();
    }

    /** Returns the copies by descending segment number, and for one segment newest first. */
    private List<SegmentCopy> candidates(int bucketId) {
        List<SegmentCopy> copies = new ArrayList<>();
        int last = -1;
        for (BackupManifest backup : newestFirst) {
            List<SegmentCopy> ofBucket = backup.segmentsOf(bucketId);
            ofBucket.stream().filter(copy -> copy.corruptions().isEmpty()).forEach(copies::add);
            if (last < 0 && !copies.isEmpty()) {
                last = ofBucket.getLast().segmentNumber();
            }
        }
        // Later segments of older backups belong to a log that an accepted loss has ended.
        int newest = last;
        return copies.stream()
                .filter(copy -> copy.segmentNumber() <= newest)
                .distinct()
                .sorted(Comparator.comparingInt(SegmentCopy::segmentNumber).reversed())
                .toList();
    }

    private SegmentRepair restore(SegmentCopy copy) throws IOException {
        SegmentId id = view.segmentId(copy.bucketId(), copy.segmentNumber());
        long end = copy.lengthBytes();
        AcceptedDataLossIndex losses = new AcceptedDataLossIndex(view, id.bucketId());
        DeviceFile file = target.open(copy);
        BackupSegmentScan contents =
                new BackupSegmentScan(
                        FrameWalk.upTo(new ValidFrameFinder(id, file), end),
                        file,
                        view.partitionIds(id.bucketId()),
                        List.of(new ByteRange(0, ByteRange.UNKNOWN_END)),
                        losses);
        if (!contents.isWhole()) {
            throw new IOException(target.describe(copy) + " is not used: it is also corrupt");
        }
        List<SegmentPatch> patches = new ArrayList<>();
        patches.add(
                new SegmentPatch(
                        0,
                        end,
                        SegmentPatch.bytesOf(target, copy),
                        new SegmentPatch.Source.Copy(target.describe(copy)),
                        contents.events(),
                        contents.parts().getFirst().lost));
        for (ByteRange range : contents.parts().getFirst().dropped) {
            patches.add(ReplacementFrameBuilder.fillersFor(id, range));
        }
        patches.addAll(SegmentPatch.unknownEnd(id, end, /* lengthBytes= */ 0));
        problems.accept(SegmentPatch.describeUnknownEnd(target, copy));
        return new SegmentRepair(id, patches);
    }
}
