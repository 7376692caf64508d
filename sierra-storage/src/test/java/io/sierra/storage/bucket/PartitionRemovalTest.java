package io.sierra.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.archive.ArchiveGracePeriod;
import io.sierra.storage.archive.ArchiveOptions;
import io.sierra.storage.archive.ColdStorageRoot;
import io.sierra.storage.engine.Archiver;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.read.BatchReadPrefetcher;
import io.sierra.storage.read.PartitionUnreachableException;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.selection.SelectionIndexTest;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.storage.testing.PartitionRemovalTestBase;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Removes one of two interleaved partitions from a replicated bucket. */
final class PartitionRemovalTest extends PartitionRemovalTestBase {
    private static final String MOUNT = "/mnt/archive";

    private void assertRemoved() throws IOException {
        assertThat(bucket().lastLogIndex(MOVED)).isZero();
        assertThat(store.engine().reader().watermark(MOVED)).isZero();
        assertThat(logs().configuration(MOVED)).isEmpty();
        assertThat(logs().promisedTerm(MOVED)).isEqualTo(TERM);
        assertThat(DiskContentSearcher.in(disk, "moved-")).isEmpty();
    }

    @Test
    void removal_keepsConcurrentAndUncommittedAppends() throws IOException {
        stage(TestStore.key(MOVED), TestStore.event(MOVED, "moved-uncommitted"));
        PartitionRemoval removal = start();
        while (bucket().status().segments() < 4) {
            kept.add(append(KEPT, "y".repeat(8_000)));
        }
        stage(TestStore.key(KEPT), TestStore.event(KEPT, "uncommitted"));
        finish(removal);

        assertRemoved();
        assertThat(TestStore.payloads(store, KEPT)).isEqualTo(kept);
        commit(KEPT);
        assertThat(TestStore.payloads(store, KEPT)).endsWith("uncommitted");
    }

    @Test
    void readWithAWatermarkFromBeforeTheRemoval_failsInsteadOfFindingNothing() throws IOException {
        finish(start());
        assertThatThrownBy(() ->
                        store.engine()
                                .reader()
                                .streamVersion(
                                        StreamId.of("stream-1"),
                                        TestStore.key(MOVED),
                                        moved.size()))
                .isInstanceOf(PartitionUnreachableException.class);
    }

    @Test
    void hintFromBeforeTheRemoval_isNotReportedAsCorruption() throws IOException {
        StreamId stream = StreamId.of("stream-1");
        BatchReadPrefetcher ahead = store.engine().reader().newPrefetcher();
        ahead.addVersionLookup(stream, TestStore.key(MOVED));
        ahead.addVersionLookup(StreamId.of("stream-0"), TestStore.key(KEPT));
        ahead.fetch();
        finish(start());
        assertThatThrownBy(() ->
                        store.engine()
                                .reader()
                                .streamVersion(
                                        stream,
                                        TestStore.key(MOVED),
                                        moved.size(),
                                        ahead.lookupResult(0)))
                .isInstanceOf(PartitionUnreachableException.class);
    }

    @Test
    void removedPartition_canReturn_andLeaveAgain() throws IOException {
        List<EncodedEntry> entries = new ArrayList<>();
        while (entries.size() < bucket().lastLogIndex(MOVED)) {
            entries.addAll(logs().read(MOVED, entries.size() + 1, 1 << 20));
        }
        finish(start());
        for (EncodedEntry entry : entries) {
            assertThat(logs().append(entry)).isTrue();
            commit(MOVED);
        }
        close();
        open();

        assertThat(TestStore.payloads(store, MOVED)).isEqualTo(moved);
        assertThat(
                        store.engine()
                                .reader()
                                .countEvents(
                                        new byte[0],
                                        EventGrouping.NONE,
                                        new long[] {0, moved.size()})
                                .events())
                .isEqualTo(moved.size());
        finish(start());
        assertRemoved();
        assertThat(TestStore.payloads(store, KEPT)).isEqualTo(kept);
    }

    @Test
    void partitionThatReturnsWithOtherEvents_isIndexedAgain() throws IOException {
        assertThat(SelectionIndexTest.visited(store, MOVED, "invoice-")).doesNotContain(0L);
        finish(start());
        stage(TestStore.key(MOVED), TestEventFactory.event("invoice-1", ""));
        commit(MOVED);
        assertIndexFindsInvoice(0);
    }

    /**
     * A partition that is recovered from another survivor replaces this node's uncommitted entries.
     */
    @Test
    void sequenceThatALaterTermReuses_isIndexedWithItsNewEvent() throws IOException {
        close();
        MemoryDevice follower = disk.copy();
        open();
        assertThat(logs().promiseTerm(MOVED, 2 * TERM)).isTrue();
        assertThat(
                        bucket().stageAppend(
                                        TestStore.key(MOVED),
                                        List.of(TestEventFactory.event("invoice-1", "")),
                                        2 * TERM,
                                        0))
                .isInstanceOf(AppendResult.Appended.class);
        commit(MOVED);
        EncodedEntry replacement = logs().read(MOVED, bucket().lastLogIndex(MOVED), 1).getFirst();
        close();

        disk = follower;
        open();
        stage(TestStore.key(MOVED), TestStore.event(MOVED, "discarded"));
        sealSegment(KEPT);
        assertThat(logs().promiseTerm(MOVED, 2 * TERM) && logs().append(replacement)).isTrue();
        commit(MOVED);
        bucket().clearAppendCaches(MOVED);
        assertIndexFindsInvoice(moved.size());
    }

    private void sealSegment(int partitionId) throws IOException {
        for (int before = bucket().status().segments(); bucket().status().segments() == before; ) {
            assertThat(
                            bucket().stageAppend(
                                            TestStore.key(partitionId),
                                            List.of(
                                                    TestStore.event(
                                                            partitionId, "y".repeat(8_000))),
                                            logs().promisedTerm(partitionId),
                                            0))
                    .isInstanceOf(AppendResult.Appended.class);
            commit(partitionId);
        }
        background.settle(500);
    }

    private void assertIndexFindsInvoice(long sequence) throws IOException {
        assertThat(SelectionIndexTest.visited(store, MOVED, "invoice-")).contains(sequence);
        sealSegment(MOVED);
        assertThat(SelectionIndexTest.visited(store, MOVED, "invoice-"))
                .contains(sequence)
                .doesNotContain(sequence + 1);
        close();
        open();
        background.settle(500);
        assertThat(SelectionIndexTest.visited(store, MOVED, "invoice-"))
                .contains(sequence)
                .doesNotContain(sequence + 1);
    }

    @Test
    void erasureDuringTheRemoval_isCompactedAfterwards() throws IOException {
        PartitionRemoval removal = start();
        eraseKept();
        compact();
        finish(removal);
        assertThat(TestStore.payloads(store, KEPT)).doesNotContainAnyElementsOf(kept);
        compact();
        assertThat(store.eraseStatus(null).waiting()).isZero();
        assertThat(DiskContentSearcher.in(disk, "kept-")).isEmpty();
    }

    @Test
    void fullDiskAtTheStart_doesNotPauseCompactionForever() throws IOException {
        disk.setUsableBytes(0);
        PartitionRemoval removal = start();
        IntStream.range(0, 100).forEach(_ -> step(removal));
        finish(removal);
        disk.setUsableBytes(1L << 40);
        assertThat(TestStore.payloads(store, MOVED)).isEqualTo(moved);
    }

    private void compact() throws IOException {
        for (int i = 0; i < 4; i++) {
            now = now.plusSeconds(2);
            bucket().runMaintenance();
            background.settle(100);
        }
    }

    @Test
    void removal_alsoDeletesTheEventsInColdStorage() throws IOException {
        MemoryDevice archive = new MemoryDevice();
        AtomicFile.write(archive, ColdStorageRoot.MARKER, new byte[0]);
        disk.mount(MOUNT, archive);
        Archiver archiver =
                new Archiver(
                        store.engine(),
                        device,
                        new ArchiveOptions(MOUNT, Duration.ZERO),
                        () -> now,
                        new ArchiveGracePeriod(Duration.ZERO, System::nanoTime));
        archiver.archiveDueSegments();
        assertThat(DiskContentSearcher.in(archive, "moved-")).isNotEmpty();
        now = now.plusSeconds(1);
        finish(start());
        archiver.archiveDueSegments();

        assertThat(archiver.status().problem()).isEmpty();
        assertThat(DiskContentSearcher.in(archive, "moved-")).isEmpty();
        assertThat(bucket().archiver().isArchived(0)).isTrue();
        assertThat(TestStore.payloads(store, KEPT)).isEqualTo(kept);
    }

    @Test
    void fullDiskAtTheSwap_keepsBothPartitions() throws IOException {
        PartitionRemoval removal = start();
        disk.setUsableBytes(100_000);
        finish(removal);
        disk.setUsableBytes(1L << 40);
        kept.add(append(KEPT, "later"));
        assertThat(TestStore.payloads(store, KEPT)).isEqualTo(kept);
        assertThat(TestStore.payloads(store, MOVED)).isEqualTo(moved);
    }

    @Test
    void corruptSegment_isLeftForTheRepair() throws IOException {
        disk.flipBits(TestStore.dataFile(0), 5_000, 1);
        finish(start());
        disk.flipBits(TestStore.dataFile(0), 5_000, 1);
        assertThat(TestStore.payloads(store, MOVED)).isEqualTo(moved);
    }

    @Test
    @SystemTest
    void powerLossAtAnyPoint_leavesThePartitionCompleteOrAbsent() throws IOException {
        store.close();
        MemoryDevice original = disk.copy();
        open();
        long first = device.faults().count();
        finish(start());
        int[] points =
                IntStream.of(device.faults().crashPoints())
                        .filter(point -> point >= first)
                        .toArray();
        Set<Boolean> outcomes = new HashSet<>();
        for (int point : TestScale.sample(points, 5)) {
            close();
            disk = original.copy();
            open();
            device.faults().crashAfter(point - first);
            step(start());
            disk = disk.crash(new SplittableRandom(point));
            var _ = catchThrowable(store::close);
            open();

            assertThat(TestStore.payloads(store, KEPT)).as("crash point %d", point).isEqualTo(kept);
            assertNoTemporaryFiles();
            boolean isRemoved = bucket().lastLogIndex(MOVED) == 0;
            outcomes.add(isRemoved);
            if (isRemoved) {
                assertRemoved();
            } else {
                assertThat(TestStore.payloads(store, MOVED)).isEqualTo(moved);
            }
        }
        assertThat(outcomes).hasSize(2);
    }

    @ParameterizedTest
    @EnumSource(names = {"OPEN", "CREATE", "LIST", "SYNC_DIRECTORY"})
    @SystemTest
    void lackOfDescriptorsAtAnyStepOfTheSwap_doesNotFailTheBucket(Operation operation)
            throws IOException {
        for (int skipped = 0; ; skipped += TestScale.sampled(3, 1)) {
            PartitionRemoval removal = start();
            AtomicBoolean isArmed = new AtomicBoolean(true);
            device.faults().runBefore(operation, skipped, () -> {});
            device.faults()
                    .runBefore(
                            operation,
                            /* times= */ 1,
                            () -> {
                                if (isArmed.getAndSet(false)) {
                                    throw new StorageUnavailableException("Too many open files");
                                }
                            });

            assertThat(removal.advance()).as("step %d", skipped).isTrue();

            if (isArmed.getAndSet(false)) {
                return;
            }
            finish(removal);
            kept.add(append(KEPT, "later"));
            assertThat(TestStore.payloads(store, KEPT)).isEqualTo(kept);
            close();
            disk = new MemoryDevice();
            kept.clear();
            moved.clear();
            fill();
        }
    }
}
