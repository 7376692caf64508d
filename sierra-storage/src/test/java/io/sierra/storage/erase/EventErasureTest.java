package io.sierra.storage.erase;

import static io.sierra.storage.testing.CheckFindingRecorder.assertVerifies;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestStores;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.storage.testing.ErasurePayloads;
import io.sierra.storage.testing.EventErasureTestBase;
import io.sierra.storage.testing.ManuallySteppedExecutors;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestStore;
import io.sierra.storage.write.SegmentSizeThresholds;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that erased contents are hidden immediately, and removed from the files later. */
@IntegrationTest
final class EventErasureTest extends EventErasureTestBase {
    @Test
    void erase_hidesContentsImmediatelyAndKeepsPositions() throws IOException {
        try (EventStore store = open(disk)) {
            append(store, 0, 5);
            List<StoredEvent> before = read(store, PERSON);
            List<StoredEvent> others = read(store, OTHER);

            assertThat(store.erase(PERSON, 1, 3)).isEqualTo(3);

            List<StoredEvent> after = read(store, PERSON);
            assertThat(after).hasSize(5);
            assertThat(after.get(0)).isEqualTo(before.get(0));
            assertThat(after.get(4)).isEqualTo(before.get(4));
            for (int i = 1; i < 4; i++) {
                assertThat(after.get(i).withoutContent()).isEqualTo(before.get(i).withoutContent());
                assertThat(after.get(i).name()).isEqualTo("$erased");
                assertThat(after.get(i).payload()).isEmpty();
                assertThat(after.get(i).metadata()).isEmpty();
            }
            assertThat(read(store, OTHER)).isEqualTo(others);
            assertThat(store.append(event(PERSON, "next", id(77))))
                    .isInstanceOf(AppendResult.Appended.class);
            assertThat(store.streamVersion(PERSON)).isEqualTo(5);
        }
        try (EventStore store = open(disk)) {
            assertThat(read(store, PERSON)).filteredOn(e -> e.name().equals("$erased")).hasSize(3);
        }
    }

    @Test
    void erase_ofAnEmptyRange_writesNoTombstone() throws IOException {
        try (EventStore store = open(disk)) {
            append(store, 0, 2);
            assertThat(store.erase(StreamId.of("nobody"), 0, Long.MAX_VALUE)).isZero();
            assertThat(store.erase(PERSON, 2, Long.MAX_VALUE)).isZero();
            assertThat(store.erase(PERSON, 1, 0)).isZero();
            assertThat(store.engine().features()).doesNotContain(FormatFeatures.ERASURES);
        }
    }

    @Test
    void retryOfAnErasedEvent_returnsTheOriginalResult() throws IOException {
        try (EventStore store = open(disk)) {
            append(store, 0, 2);
            AppendResult first = store.append(event(PERSON, SECRET, id(50)));
            store.erase(PERSON, 0, Long.MAX_VALUE);
            assertThat(store.append(event(PERSON, SECRET, id(50)))).isEqualTo(first);
            compactAll(store);
            assertThat(store.append(event(PERSON, SECRET, id(50)))).isEqualTo(first);
            assertThat(DiskContentSearcher.in(disk, SECRET)).isEmpty();
        }
    }

    @Test
    void compaction_removesErasedBytesFromAllSegmentsAfterTheDelay() throws IOException {
        try (EventStore store = open(disk)) {
            append(store, 0, 100);
            background.settle(SETTLE_LIMIT);
            List<StoredEvent> others = read(store, OTHER);
            assertThat(store.erase(PERSON, 0, Long.MAX_VALUE)).isEqualTo(100);
            append(store, 100, 101); // not erased
            background.settle(SETTLE_LIMIT);
            store.engine().bucket(0).runMaintenance();
            background.settle(SETTLE_LIMIT);
            assertThat(DiskContentSearcher.in(disk, SECRET + 7)).isNotEmpty();

            compactAll(store);

            assertThat(DiskContentSearcher.in(disk, SECRET))
                    .hasSize(1)
                    .allMatch(file -> DiskContentSearcher.count(disk, file, SECRET) == 2);
            assertThat(read(store, OTHER).subList(0, 100)).isEqualTo(others);
            assertThat(read(store, PERSON))
                    .hasSize(101)
                    .filteredOn(e -> e.name().equals("$erased"))
                    .hasSize(100);
        }
        assertVerifies(disk);
        try (EventStore store = open(disk)) {
            assertThat(store.engine().recoveryFindings(0)).isEmpty();
            assertThat(read(store, PERSON)).hasSize(101);
            assertThat(store.engine().bucket(0).eraseStatus(null).waiting()).isZero();
        }
    }

    @Test
    void compaction_freesTheDiskSpaceOfErasedEvents() throws IOException {
        int payloadBytes = 3_000;
        String long1 = "x".repeat(payloadBytes);
        try (EventStore store = open(disk)) {
            append(store, 0, 1);
            for (int i = 1; i < 12; i++) {
                store.append(event(PERSON, long1 + i, id(i)));
                store.append(event(OTHER, "kept " + i, id(1_000 + i)));
            }
            append(store, 12, 30);
            List<StoredEvent> others = read(store, OTHER);
            String file = new SegmentId(0, 0, 0).dataFile();
            long before = sizeOf(file);

            store.erase(PERSON, 1, 11);
            compactAll(store);

            assertThat(before - sizeOf(file)).isGreaterThan(9L * payloadBytes);
            assertThat(read(store, OTHER)).isEqualTo(others);
            assertThat(read(store, PERSON)).hasSize(30);

            store.erase(PERSON, 0, 0); // compacts an already packed file
            compactAll(store);
            assertThat(read(store, OTHER)).isEqualTo(others);
            assertThat(read(store, PERSON).getFirst().name()).isEqualTo("$erased");
        }
        assertVerifies(disk);
        try (EventStore store = open(disk)) {
            assertThat(store.engine().recoveryFindings(0)).isEmpty();
            assertThat(read(store, PERSON)).hasSize(30);
        }
    }

    /** Returns the file's size on disk. */
    private long sizeOf(String path) throws IOException {
        try (DeviceFile file = disk.open(path)) {
            return file.size();
        }
    }

    @Test
    @SystemTest
    void crashAtAnyOperation_losesNoEventsAndCompletesTheErasure() throws IOException {
        List<StoredEvent> others;
        try (EventStore store = open(disk)) {
            append(store, 0, 30);
            others = read(store, OTHER);
            background.settle(SETTLE_LIMIT);
            store.erase(PERSON, 0, Long.MAX_VALUE);
        }
        boolean isFinished = false;
        for (int operations = 0; !isFinished; operations += TestScale.sampled(11, 1)) {
            MemoryDevice copy = disk.copy();
            FaultyDevice device = new FaultyDevice(copy);
            device.faults().crashAfter(operations);
            try (EventStore store = open(device)) {
                for (int i = 0; i < 3; i++) {
                    nowMillis += HOUR;
                    store.engine().bucket(0).runMaintenance();
                    background.settle(SETTLE_LIMIT);
                }
            } catch (IOException _) {
                // the injected crash
            }
            isFinished = device.faults().count() < operations;
            MemoryDevice left = operations % 2 == 0 ? copy : copy.crash(new Random(operations));
            try (EventStore store = open(left)) {
                assertThat(read(store, OTHER)).as("after %d", operations).isEqualTo(others);
                assertThat(read(store, PERSON))
                        .hasSize(30)
                        .allMatch(e -> e.name().equals("$erased") && e.payload().isEmpty());
                compactAll(store);
                assertThat(DiskContentSearcher.in(left, SECRET))
                        .as("after %d", operations)
                        .isEmpty();
                assertThat(read(store, OTHER)).isEqualTo(others);
            }
        }
    }

    @Test
    void failedDirectorySync_doesNotRestoreErasedContents() throws IOException {
        try (EventStore store = open(disk)) {
            append(store, 0, 30);
            background.settle(SETTLE_LIMIT);
            store.erase(PERSON, 0, Long.MAX_VALUE);
        }
        for (int nth = 1; nth <= 8; nth++) {
            MemoryDevice copy = disk.copy();
            FaultyDevice device = new FaultyDevice(copy);
            EventStore store = open(device);
            read(store, PERSON); // maps the files
            device.faults().failOnce(Operation.SYNC_DIRECTORY, nth);
            compactAll(store);
            assertThat(read(store, PERSON))
                    .as("after failure %d", nth)
                    .allMatch(e -> e.name().equals("$erased"));
            MemoryDevice left = copy.crashLosingAllUnsynced();
            assertThat(DiskContentSearcher.in(left, SECRET)).as("after failure %d", nth).isEmpty();
        }
    }

    @Test
    void scanStartedBeforeCompaction_returnsNoErasedContents() throws IOException {
        try (EventStore store = open(disk)) {
            append(store, 0, 5);
            List<StoredEvent> seen = new ArrayList<>();
            store.scanStream(
                    PERSON,
                    0,
                    Long.MAX_VALUE,
                    Long.MAX_VALUE,
                    event -> {
                        seen.add(StoredEvent.of(event));
                        if (seen.size() == 1) {
                            eraseAll(store);
                        }
                        return true;
                    });
            assertThat(seen).hasSize(5);
            assertThat(seen.subList(1, 5)).allMatch(e -> e.name().equals("$erased"));
        }
    }

    private void eraseAll(EventStore store) {
        try {
            store.erase(PERSON, 0, Long.MAX_VALUE);
            compactAll(store);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void fullDisk_delaysCompactionWithoutBlockingAppends() throws IOException {
        try (EventStore store = open(disk)) {
            append(store, 0, 3);
            store.erase(PERSON, 0, 1);
            disk.setUsableBytes(0);
            append(store, 3, 4);
            for (int i = 0; i < 3; i++) {
                nowMillis += HOUR;
                store.engine().bucket(0).runMaintenance();
                background.settle(SETTLE_LIMIT);
            }
            append(store, 4, 5);
            assertThat(store.engine().bucket(0).eraseStatus(null).waiting()).isEqualTo(1);

            disk.setUsableBytes(Long.MAX_VALUE);
            compactAll(store);
            assertThat(DiskContentSearcher.in(disk, SECRET + 1)).isEmpty();
        }
    }

    /** A replica rolls its open segment for each compaction, even if nothing in it is erased. */
    @Test
    void segmentRolledForCompaction_releasesItsUnusedSpace() throws IOException {
        try (EventStore store =
                openReplica(
                        OPTIONS.withSegmentSizeBytes(4 << 20), /* spareAfterBytes= */ 100_000)) {
            stage(store, OTHER.defaultPartitionKey(), event(OTHER, "kept", id(1)));
            stage(store, Tombstone.partitionKeyOf(0), tombstone());
            store.engine().bucket(0).commit(0, 2);

            compactAll(store);

            assertThat(sizeOf(new SegmentId(0, 0, 0).dataFile())).isLessThan(2_000);
            assertThat(read(store, OTHER)).hasSize(1);
        }
        assertVerifies(disk);
    }

    /** Opens a replicated store, in which only {@link BucketStore#commit} commits entries. */
    private EventStore openReplica(StoreOptions options) throws IOException {
        return openReplica(options, /* spareAfterBytes= */ Long.MAX_VALUE);
    }

    private EventStore openReplica(StoreOptions options, long spareAfterBytes) throws IOException {
        background = new ManuallySteppedExecutors(2);
        EventStore store =
                TestStores.open(
                        disk,
                        options,
                        new SegmentSizeThresholds(
                                spareAfterBytes,
                                Long.MAX_VALUE,
                                /* maxEvents= */ 20,
                                /* maxParts= */ 1),
                        background,
                        (InstantSource) () -> Instant.ofEpochMilli(nowMillis),
                        /* seed= */ 1,
                        (_, _) -> 0);
        store.engine().addFeature(FormatFeatures.REPLICAS);
        store.engine().addFeature(FormatFeatures.ERASURES);
        return store;
    }

    private void stage(EventStore store, PartitionKey key, NewEvent event) throws IOException {
        BucketStore bucket = store.engine().bucket(0);
        assertThat(bucket.stageAppend(key, List.of(event), /* term= */ 1, nowMillis))
                .isInstanceOf(AppendResult.Appended.class);
        bucket.write();
        bucket.sync();
        bucket.drainStagedLogEnds((_, _) -> {});
        bucket.endBatch();
    }

    private static byte[] firstEventErasure() {
        return ErasurePayloads.of(PERSON, PERSON.defaultPartitionKey(), 0, 0, 0, 0);
    }

    @Test
    void erasure_alsoErasesUncommittedEntriesOnARemovedReplica() throws IOException {
        try (EventStore store = openReplica(OPTIONS)) {
            stage(store, PERSON.defaultPartitionKey(), event(PERSON, SECRET, id(1)));
            store.engine()
                    .bucket(0)
                    .applyTombstoneToRemovedReplica(
                            0, 0, nowMillis * 1_000_000, firstEventErasure(), Long.MAX_VALUE);
            compactAll(store);
            assertThat(DiskContentSearcher.in(disk, SECRET)).isEmpty();
            store.engine().bucket(0).commit(0, 1);
            assertThat(read(store, PERSON)).hasSize(1).allMatch(e -> e.name().equals("$erased"));
        }
        assertVerifies(disk);
    }

    /** The partition had left this node, which applied the other replicas' tombstones meanwhile. */
    @Test
    void partitionThatReturnsToTheNode_appliesItsTombstonesAgain() throws IOException {
        try (EventStore store = openReplica(OPTIONS)) {
            BucketStore bucket = store.engine().bucket(0);
            bucket.applyTombstoneToRemovedReplica(
                    0, 0, nowMillis * 1_000_000, firstEventErasure(), Long.MAX_VALUE);
            compactAll(store);
            stage(store, PERSON.defaultPartitionKey(), event(PERSON, SECRET, id(1)));
            stage(store, Tombstone.partitionKeyOf(0), tombstone());
            bucket.commit(0, 2);
            assertThat(read(store, PERSON)).hasSize(1).allMatch(e -> e.name().equals("$erased"));
            compactAll(store);
            assertThat(DiskContentSearcher.in(disk, SECRET)).isEmpty();
        }
    }

    private static NewEvent tombstone() {
        return new NewEvent(
                Tombstone.STREAM,
                TestEventFactory.utf8(Tombstone.EVENT_NAME),
                id(2),
                new ExpectedVersion.Any(),
                NewEvent.NOW,
                firstEventErasure(),
                new byte[0]);
    }

    @Test
    void compaction_erasesCopiesCarriedOverToLaterSegments() throws IOException {
        StoreOptions options = OPTIONS.withPartitioning(2, 1);
        PartitionKey key = PERSON.defaultPartitionKey();
        int partitionId = options.partitioning().partitionOf(key);
        try (EventStore store = openReplica(options)) {
            BucketStore bucket = store.engine().bucket(0);
            stage(store, key, event(PERSON, SECRET, id(1)));
            stage(store, Tombstone.partitionKeyOf(partitionId), tombstone());
            for (int i = 0; bucket.status().segments() < 5; i++) {
                stage(store, TestStore.key(1 - partitionId), event(OTHER, "o" + i, id(10 + i)));
                bucket.commit(1 - partitionId, bucket.lastLogIndex(1 - partitionId));
                background.settle(SETTLE_LIMIT);
            }
            bucket.commit(partitionId, 2);
            compactAll(store);
            assertThat(DiskContentSearcher.in(disk, SECRET)).isEmpty();
        }
        assertVerifies(disk);
    }

    /** Fills segments while an event and its tombstone are uncommitted. Returns their partition. */
    private int carryOverEventAndTombstone(EventStore store) throws IOException {
        BucketStore bucket = store.engine().bucket(0);
        int partitionId = store.partitioning().partitionOf(PERSON.defaultPartitionKey());
        int other = 1 - partitionId;
        stage(store, PERSON.defaultPartitionKey(), event(PERSON, SECRET, id(1)));
        stage(store, Tombstone.partitionKeyOf(partitionId), tombstone());
        for (int i = 0; bucket.status().segments() < 3; i++) {
            stage(store, TestStore.key(other), event(OTHER, "kept " + i, id(10 + i)));
            bucket.commit(other, bucket.lastLogIndex(other));
            background.settle(SETTLE_LIMIT);
        }
        return partitionId;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void corruptFrameOnAReplica_blocksNoTombstoneOfAnotherPartition(boolean isInHeader)
            throws IOException {
        try (EventStore store = openReplica(OPTIONS.withPartitioning(2, 1))) {
            int partitionId = carryOverEventAndTombstone(store);
            corruptFrameWith("kept 3", isInHeader);
            store.engine().bucket(0).commit(partitionId, 2);
            compactAll(store);

            assertThat(DiskContentSearcher.in(disk, SECRET)).isEmpty();
            for (int i : new int[] {2, 4}) {
                assertThat(DiskContentSearcher.in(disk, "by kept " + i)).isNotEmpty();
            }
        }
    }

    /** The corrupt frame is in no index, because its entry was copied to the next segment. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void corruptUnindexedCopyOfAnEvent_blocksItsErasure(boolean isInHeader) throws IOException {
        try (EventStore store = openReplica(OPTIONS.withPartitioning(2, 1))) {
            int partitionId = carryOverEventAndTombstone(store);
            corruptFrameWith(SECRET, isInHeader);
            store.engine().bucket(0).commit(partitionId, 2);
            runDueCompaction(store);

            assertThat(store.eraseStatus(PERSON).problem())
                    .contains("copy of an event", "sierradb cluster status");
        }
    }
}
