package io.sierra.backup;

import static io.sierra.storage.testing.DeletionFixture.KEY;
import static io.sierra.storage.testing.DeletionFixture.OPTIONS;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.repair.RepairExecutor;
import io.sierra.backup.repair.RepairPlan;
import io.sierra.backup.repair.RepairPlanner;
import io.sierra.backup.restore.RestoreSettings;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.EventStore;
import io.sierra.storage.TestStores;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.testing.FrameScanner;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.storage.testing.TestEventFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Builds a replica with replaced and carried entries. In a history, a letter appends an entry, a
 * dot commits, and a bar starts a segment. The final log is {@code abcde}; a deposed leader wrote
 * {@code xyz} after {@code a}. A mask corrupts the header ({@code H}) or the body ({@code B}) of
 * the entries and checkpoints after {@code a}, in file order. A digit appends the empty first entry
 * of a term, and a caret records a vote.
 */
public final class ReplicaHistory {
    public static final Instant NOW = Instant.parse("2026-11-21T12:00:00Z");

    private static final Map<Character, EncodedEntry> ENTRIES = new HashMap<>();

    static {
        try {
            createEntries();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private ReplicaHistory() {}

    private static void createEntries() throws IOException {
        lead("", "axyz", 2);
        lead("a", "bc", 3);
        lead("abc", "de", 4);
        lead("abc", "1f", 4);
        lead("abc1", "2g", 5);
        lead("ab", "3h", 4);
    }

    private static void lead(String history, String names, long term) throws IOException {
        try (EventStore store = TestStores.openReplica(new MemoryDevice(), OPTIONS)) {
            BucketStore leader = store.engine().bucket(0);
            play(leader, history + ".");
            List<EncodedEntry> entries = new ArrayList<>();
            leader.setAppendListener(entries::add);
            for (int i = 0; i < names.length(); i++) {
                if (Character.isDigit(names.charAt(i))) {
                    ENTRIES.put(
                            names.charAt(i),
                            Objects.requireNonNull(
                                    leader.replicatedLogs()
                                            .appendControlEntry(
                                                    0, FrameKind.TERM_START, term, new byte[0])));
                    continue;
                }
                var event = TestEventFactory.event(names.substring(i, i + 1), "payload");
                assertThat(leader.stageAppend(KEY, List.of(event), term, 0))
                        .isInstanceOf(AppendResult.Appended.class);
                ENTRIES.put(names.charAt(i), entries.getLast());
            }
        }
    }

    public static void play(BucketStore bucket, String history) throws IOException {
        for (int i = 0; i < history.length(); i++) {
            switch (history.charAt(i)) {
                case '.' -> {
                    bucket.commit(0, bucket.lastLogIndex(0));
                    bucket.endBatch();
                }
                case '^' -> assertThat(bucket.replicatedLogs().promiseTerm(0, 5)).isTrue();
                case '|' -> {
                    bucket.requestSegmentRoll(bucket.status().segments() - 1);
                    bucket.runMaintenance();
                }
                default -> {
                    EncodedEntry entry = Objects.requireNonNull(ENTRIES.get(history.charAt(i)));
                    assertThat(bucket.replicatedLogs().append(entry)).isTrue();
                    bucket.write();
                    bucket.sync();
                    bucket.drainStagedLogEnds((_, _) -> {});
                }
            }
        }
    }

    public static MemoryDevice replicaAfter(String history) throws IOException {
        MemoryDevice disk = new MemoryDevice();
        try (EventStore store = TestStores.openReplica(disk, OPTIONS)) {
            store.engine().addFeature(FormatFeatures.REPLICAS);
            play(store.engine().bucket(0), history);
        }
        TestStores.openReplica(disk, OPTIONS).close(); // writes the missing indexes
        return disk;
    }

    public static void corrupt(MemoryDevice disk, String mask) throws IOException {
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
    }

    public static RepairPlan repair(MemoryDevice disk, Optional<Instant> acceptLossAt)
            throws IOException {
        StoreFiles files = StoreFiles.of(disk, StoreMetadata.read(disk));
        RepairPlan plan = RepairPlanner.plan(files, Optional.empty(), acceptLossAt, _ -> {});
        var _ =
                RepairExecutor.execute(
                        files, plan, NOW, RestoreSettings.DEFAULT, BackupListener.NONE);
        return plan;
    }

    public static String eventsAfter(MemoryDevice disk, String history) throws IOException {
        try (EventStore store = TestStores.openReplica(disk, OPTIONS)) {
            play(store.engine().bucket(0), history);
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
}
