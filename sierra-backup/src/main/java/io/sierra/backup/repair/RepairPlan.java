package io.sierra.backup.repair;

import io.sierra.storage.check.StoreCheckFinding;
import io.sierra.storage.segment.SegmentId;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;

/**
 * The actions of a repair, and the corruption that it cannot repair.
 *
 * @param restoresMeta whether {@code meta.json} is rewritten
 * @param beforehand the patches from {@code segments} that must be applied before all others
 * @param segments the segments whose data files are replaced, ordered by bucket and number
 * @param backInService by bucket, the offline partitions with intact logs, which come back online
 * @param unfinished by bucket, the partitions that are intact only once the segments are replaced
 * @param badIndexes the indexes to rebuild
 * @param accepted the events that are accepted as lost
 * @param lost the corruption that remains after the repair
 * @param problems messages about unusable backups
 */
public record RepairPlan(
        boolean restoresMeta,
        List<SegmentRepair> beforehand,
        List<SegmentRepair> segments,
        Map<Integer, NavigableSet<Integer>> backInService,
        Map<Integer, NavigableSet<Integer>> unfinished,
        List<BadIndex> badIndexes,
        List<AcceptedDataLoss> accepted,
        List<StoreCheckFinding> lost,
        List<String> problems) {

    /** A segment whose data file is replaced. */
    record SegmentRepair(SegmentId id, List<SegmentPatch> patches) {
        SegmentRepair {
            patches = List.copyOf(patches);
        }

        boolean hasAcceptedLoss() {
            return patches.stream().anyMatch(SegmentPatch::isOfAcceptedLoss);
        }
    }

    /** An index that does not match the frames, for an inclusive range of segments. */
    record BadIndex(int bucketId, int firstSegment, int lastSegment) {}

    public RepairPlan {
        beforehand = List.copyOf(beforehand);
        segments = List.copyOf(segments);
        backInService = Map.copyOf(backInService);
        unfinished = Map.copyOf(unfinished);
        badIndexes = List.copyOf(badIndexes);
        accepted = List.copyOf(accepted);
        lost = List.copyOf(lost);
        problems = List.copyOf(problems);
    }

    public boolean isEmpty() {
        return !restoresMeta
                && segments.isEmpty()
                && backInService.isEmpty()
                && badIndexes.isEmpty();
    }
}
