package io.sierra.backup.repair;

import static io.sierra.backup.ReplicaHistory.eventsAfter;
import static io.sierra.backup.ReplicaHistory.replicaAfter;
import static io.sierra.storage.testing.DeletionFixture.OPTIONS;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.BackupListener;
import io.sierra.backup.ReplicaHistory;
import io.sierra.backup.restore.RestoreSettings;
import io.sierra.storage.EventStore;
import io.sierra.storage.TestStores;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.healing.IntactEventFinder;
import io.sierra.storage.index.OfflineIndexFileManager;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.SequenceSet;
import io.sierra.storage.testing.DeletionFixture;
import io.sierra.storage.testing.FrameScanner;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Accepts losses near the replaced and carried entries of a {@link ReplicaHistory}. */
final class ReplicaLossRepairTest {
    private static final Instant NOW = Instant.parse("2026-11-21T12:00:00Z");

    /** Returns the number of events that the repair marks as lost. */
    private static long corruptAndRepair(MemoryDevice disk, String mask) throws IOException {
        ReplicaHistory.corrupt(disk, mask);
        StoreFiles files = StoreFiles.of(disk, StoreMetadata.read(disk));
        RepairPlan plan = RepairPlanner.plan(files, Optional.empty(), Optional.of(NOW), _ -> {});
        assertThat(plan.problems()).as(mask).isEmpty();
        assertThat(plan.lost()).as(mask).isEmpty();
        var _ =
                RepairExecutor.execute(
                        files, plan, NOW, RestoreSettings.DEFAULT, BackupListener.NONE);
        assertThat(RepairTest.verify(disk)).as(mask).isEmpty();
        FrameScanner scanner = new FrameScanner(disk);
        List<Long> lost = new ArrayList<>();
        for (SegmentId segment : scanner.segments(0)) {
            scanner.visit(
                    segment,
                    frame -> {
                        if (frame.kind() == FrameKind.LOST) {
                            lost.add(frame.endSequence() - frame.firstSequence());
                        }
                    });
        }
        return lost.stream().mapToLong(Long::longValue).sum();
    }

    @ParameterizedTest
    @CsvSource({
        "a.xyzbcde., -B, abcde",
        "a.xyzbcde., -H, abcde",
        "a.xyzbcde., ---B, acde",
        "a.xyzbcde., ---H, acde",
        "a.xbcde., -HH, ade",
        "a.bc|de., B, abcde",
        "a.bc|de., --H, abcde",
        "a.bc|de., ---B, acde",
        "a.bcde., -B, abde",
        "a.bcde.|, -HH, abe"
    })
    void repair_losesOnlyTheCorruptEntriesOfTheFinalLog(String history, String mask, String events)
            throws IOException {
        MemoryDevice disk = replicaAfter(history);

        assertThat(corruptAndRepair(disk, mask)).isEqualTo(5 - events.length());

        assertThat(eventsAfter(disk, ".")).isEqualTo(events);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a.xybcd.e.", "a.x|bc.de.", "a.bc|de.^", "a.bxbcde.|"})
    @SystemTest
    void anyCorruption_revivesNoReplacedEntry(String history) throws IOException {
        MemoryDevice intact = replicaAfter(history);
        int stride = TestScale.sampled(11, 1);
        for (int n :
                IntStream.range(1, 243).filter(i -> (i - 1) % stride == 0 || i == 242).toArray()) {
            String mask =
                    Integer.toString(243 + n, 3)
                            .substring(1)
                            .replace('0', '-')
                            .replace('1', 'B')
                            .replace('2', 'H');
            MemoryDevice disk = intact.copy();

            long lost = corruptAndRepair(disk, mask);

            assertThat(eventsAfter(disk, "."))
                    .as(mask)
                    .matches("a?b?c?d?e")
                    .hasSize(5 - (int) lost);
        }
    }

    @Test
    void lossInTheUncommittedSuffix_canStillBeReplaced() throws IOException {
        MemoryDevice disk = replicaAfter("a.xyz");

        assertThat(corruptAndRepair(disk, "-B")).isEqualTo(1);

        assertThat(eventsAfter(disk, "")).isEqualTo("a");
        assertThat(eventsAfter(disk, "bcde.")).isEqualTo("abcde");
    }

    @Test
    void searchForGaps_readsASealedSegmentAgainOnlyIfItWasReplaced() throws IOException {
        MemoryDevice disk = replicaAfter("a.bcde.|");
        disk.create("gap-0").close();
        assertThat(searchGaps(disk)).isEqualTo(new GapSearch(1, Map.of()));
        assertThat(searchGaps(disk)).isEqualTo(new GapSearch(0, Map.of()));

        corruptAndRepair(disk, "-B");

        Map<Integer, SequenceSet> gaps = Map.of(0, SequenceSet.of(2, 3));
        assertThat(searchGaps(disk).gaps).isEqualTo(gaps);
        assertThat(searchGaps(disk)).isEqualTo(new GapSearch(0, gaps));
        assertThat(disk.flipBits("buckets/00000/gaps.txt", 3, 1)).isTrue();
        assertThat(searchGaps(disk)).isEqualTo(new GapSearch(1, gaps));
    }

    private record GapSearch(int segmentsRead, Map<Integer, SequenceSet> gaps) {}

    private static GapSearch searchGaps(MemoryDevice disk) throws IOException {
        try (EventStore store = TestStores.openReplica(disk, DeletionFixture.OPTIONS)) {
            IntactEventFinder survey = new IntactEventFinder(store.engine().buckets());
            for (int segmentsRead = 0; ; segmentsRead++) {
                Map<Integer, SequenceSet> gaps = survey.findLostSequences();
                if (gaps != null) {
                    return new GapSearch(segmentsRead, gaps);
                }
            }
        }
    }

    /** Corrupts everything between two entries, given by their positions in the first segment. */
    private static void hideBetween(MemoryDevice disk, int before, int after) throws IOException {
        FrameScanner scanner = new FrameScanner(disk);
        SegmentId segment = scanner.segments(0).getFirst();
        var frames = scanner.of(segment);
        var entries = frames.stream().filter(frame -> frame.kind().isLogEntry()).toList();
        for (FrameScanner.Frame frame : frames) {
            if (frame.start() > entries.get(before).start()
                    && frame.start() < entries.get(after).start()) {
                var _ = disk.flipBits(segment.dataFile(), frame.start() + 20, 1);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"a.bc.^1f., 4, abcf", "a.bc.^1f.|, 4, abcf", "a.bc.^12g.|, 5, abcg"})
    void hiddenChangeOfLeader_keepsTheCommittedEntries(String history, int next, String events)
            throws IOException {
        MemoryDevice disk = replicaAfter(history);
        hideBetween(disk, 2, next);

        assertThat(corruptAndRepair(disk, "")).isZero();

        assertThat(eventsAfter(disk, ".")).isEqualTo(events);
    }

    @Test
    void hiddenReplacement_isReportedAsReadable_evenWithARebuiltIndex() throws IOException {
        MemoryDevice disk = replicaAfter("a.xb3h.|");
        hideBetween(disk, 1, 4);
        OfflineIndexFileManager.deleteEventIdIndex(disk, SegmentId.bucketDirectory(0), 0);
        TestStores.openReplica(disk, OPTIONS).close();
        StoreFiles files = StoreFiles.of(disk, StoreMetadata.read(disk));
        RepairPlan plan = RepairPlanner.plan(files, Optional.empty(), Optional.of(NOW), _ -> {});

        assertThat(new RepairReport(files, plan).lines())
                .filteredOn(line -> line.contains("a readable entry"))
                .hasSize(1);
        assertThat(corruptAndRepair(disk, "")).isOne();
        assertThat(eventsAfter(disk, ".")).isEqualTo("ah");
    }
}
