package io.sierra.storage;

import static io.sierra.storage.DeletionFixture.KEY;
import static io.sierra.storage.DeletionFixture.OPTIONS;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.index.IndexFiles;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.repair.RepairPlan;
import io.sierra.storage.repair.RepairPlanner;
import io.sierra.storage.repair.RepairReport;
import io.sierra.storage.repair.RepairRun;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.testing.ScaledTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Accepts losses near replaced and carried entries. In a history, a letter appends an entry, a dot
 * commits, and a bar starts a segment. The final log is {@code abcde}; a deposed leader wrote
 * {@code xyz} after {@code a}. A mask corrupts the header ({@code H}) or the body ({@code B}) of
 * the entries and checkpoints after {@code a}, in file order. A digit appends the empty first entry
 * of a term, and a caret records a vote.
 */
final class ReplicaLossRepairTest {
    private static final Instant NOW = Instant.parse("2026-11-21T12:00:00Z");
    private static final Map<Character, EncodedEntry> ENTRIES = new HashMap<>();

    @BeforeAll
    static void createEntries() throws IOException {
        lead("", "axyz", 2);
        lead("a", "bc", 3);
        lead("abc", "de", 4);
        lead("abc", "1f", 4);
        lead("abc1", "2g", 5);
        lead("ab", "3h", 4);
    }

    private static void lead(String history, String names, long term) throws IOException {
        try (EventStore store = EventStore.openReplica(new MemoryDevice(), OPTIONS)) {
            BucketStore leader = store.bucket(0);
            play(leader, history + ".");
            List<EncodedEntry> entries = new ArrayList<>();
            leader.onAppended(entries::add);
            for (int i = 0; i < names.length(); i++) {
                if (Character.isDigit(names.charAt(i))) {
                    ENTRIES.put(
                            names.charAt(i),
                            Objects.requireNonNull(
                                    leader.replicatedLogs()
                                            .add(0, FrameKind.TERM_START, term, new byte[0])));
                    continue;
                }
                var event = TestEventFactory.event(names.substring(i, i + 1), "payload");
                assertThat(leader.stage(KEY, List.of(event), term, 0))
                        .isInstanceOf(AppendResult.Appended.class);
                ENTRIES.put(names.charAt(i), entries.getLast());
            }
        }
    }

    private static void play(BucketStore bucket, String history) throws IOException {
        for (int i = 0; i < history.length(); i++) {
            switch (history.charAt(i)) {
                case '.' -> {
                    bucket.confirm(0, bucket.lastLogIndex(0));
                    bucket.endBatch();
                }
                case '^' -> assertThat(bucket.replicatedLogs().promise(0, 5)).isTrue();
                case '|' -> {
                    bucket.endSegmentSoon(bucket.status().segments() - 1);
                    bucket.runMaintenance();
                }
                default -> {
                    EncodedEntry entry = Objects.requireNonNull(ENTRIES.get(history.charAt(i)));
                    assertThat(bucket.replicatedLogs().append(entry)).isTrue();
                    bucket.write();
                    bucket.sync();
                    bucket.drainStaged((_, _) -> {});
                }
            }
        }
    }

    private static MemoryDevice replicaAfter(String history) throws IOException {
        MemoryDevice disk = new MemoryDevice();
        try (EventStore store = EventStore.openReplica(disk, OPTIONS)) {
            store.addFeature(Features.REPLICAS);
            play(store.bucket(0), history);
        }
        EventStore.openReplica(disk, OPTIONS).close(); // writes the missing indexes
        return disk;
    }

    /** Returns the number of events that the repair marks as lost. */
    private static long corruptAndRepair(MemoryDevice disk, String mask) throws IOException {
        FrameScanner scanner = new FrameScanner(disk);
        var marks = ("--" + mask).chars().iterator();
        for (SegmentId segment : scanner.segments(0)) {
            for (FrameScanner.Frame frame : scanner.of(segment)) {
                boolean counts = frame.kind().isLogEntry() || frame.kind() == FrameKind.CHECKPOINT;
                int mark = counts && marks.hasNext() ? marks.nextInt() : '-';
                if (mark != '-') {
                    long offset = frame.start() + (mark == 'B' ? FrameReader.HEADER_BYTES : 20);
                    var _ = disk.flipBits(segment.dataFile(), offset, 1);
                }
            }
        }
        StoreFiles files = StoreFiles.of(disk, MetaFile.read(disk));
        RepairPlan plan = RepairPlanner.plan(files, Optional.empty(), Optional.of(NOW), _ -> {});
        assertThat(plan.problems()).as(mask).isEmpty();
        assertThat(plan.lost()).as(mask).isEmpty();
        var _ = RepairRun.carryOut(files, plan, NOW, _ -> {});
        assertThat(RepairTest.verify(disk)).as(mask).isEmpty();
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

    private static String eventsAfter(MemoryDevice disk, String history) throws IOException {
        try (EventStore store = EventStore.openReplica(disk, OPTIONS)) {
            play(store.bucket(0), history);
            List<String> names = new ArrayList<>();
            store.scanPartition(
                    0,
                    0,
                    Long.MAX_VALUE,
                    Long.MAX_VALUE,
                    event -> names.add(StoredEvent.of(event).streamId()));
            return String.join("", names);
        }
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
    @ValueSource(strings = {"a.xybcd.e.", "a.x|bc.de.", "a.bc|de.", "a.bxbcde.|"})
    @ScaledTest
    void anyCorruption_revivesNoReplacedEntry(String history) throws IOException {
        MemoryDevice intact = replicaAfter(history);
        for (int n : TestScale.sample(IntStream.range(1, 243).toArray(), 11)) {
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
        IndexFiles.forgetEvents(disk, SegmentId.bucketDirectory(0), 0);
        EventStore.openReplica(disk, OPTIONS).close();
        StoreFiles files = StoreFiles.of(disk, MetaFile.read(disk));
        RepairPlan plan = RepairPlanner.plan(files, Optional.empty(), Optional.of(NOW), _ -> {});

        assertThat(new RepairReport(files, plan).lines())
                .filteredOn(line -> line.contains("a readable entry"))
                .hasSize(1);
        assertThat(corruptAndRepair(disk, "")).isOne();
        assertThat(eventsAfter(disk, ".")).isEqualTo("ah");
    }
}
