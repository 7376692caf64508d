package io.sierra.storage.selection;

import static io.sierra.storage.testing.TestEventFactory.utf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.ScanSkipPolicy;
import io.sierra.storage.resources.HeapBudgetPlan;
import io.sierra.storage.resources.HeapBudgetPlan.Share;
import io.sierra.storage.testing.SteppedStore;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what the selection index saves, what it costs, and how it recovers. */
public final class SelectionIndexTest {

    private static void append(SteppedStore fixture, String stream, String name) {
        NewEvent event =
                new NewEvent(
                        StreamId.of(stream),
                        utf8(name),
                        null,
                        ExpectedVersion.any(),
                        NewEvent.NOW,
                        new byte[0],
                        new byte[0]);
        assertThat(fixture.store.append(event)).isInstanceOf(AppendResult.Appended.class);
        fixture.settle();
    }

    /** Fills two segments and two parts. The last event, 100, is not indexed. */
    private static SteppedStore withRareStream(String stream) throws IOException {
        SteppedStore fixture = new SteppedStore(1, 10);
        for (int i = 0; i <= 100; i++) {
            append(fixture, i % 40 == 7 ? stream : "order-" + i, "Added");
        }
        return fixture;
    }

    private static List<Long> visited(SteppedStore fixture, String prefix) throws IOException {
        return visited(fixture.store, 0, prefix);
    }

    /** Returns the sequences of the events that a feed with a prefix reads. */
    public static List<Long> visited(EventStore store, int partitionId, String prefix)
            throws IOException {
        IndexQuery query =
                IndexQuery.of(List.of(), List.of(utf8(prefix)))
                        .withOrderPreserved()
                        .withExpiryGaps();
        EventReader reader = store.engine().reader();
        List<Long> sequences = new ArrayList<>();
        reader.scanPartition(
                partitionId,
                ScanRange.ascending(0, Long.MAX_VALUE),
                Long.MAX_VALUE,
                reader.watermark(partitionId),
                ScanSkipPolicy.of(query),
                event -> sequences.add(event.partitionSequence()));
        return sequences;
    }

    @ParameterizedTest
    @CsvSource({"invoice-17,invoice-", "invoice:{17},invoice:{1", "größe_1,größe_", "客户/1,客户/1"})
    void prefixWithACategory_readsOnlyTheCategoryAndTheEnd(String stream, String prefix)
            throws IOException {
        try (SteppedStore fixture = withRareStream(stream)) {
            assertThat(visited(fixture, prefix)).containsExactly(7L, 47L, 87L, 99L, 100L);
            assertThat(visited(fixture, prefix.substring(0, 1))).hasSize(101);
        }
    }

    @Test
    void deletedStream_addsOnlyItsOwnRange() throws IOException {
        try (SteppedStore fixture = new SteppedStore(1, 100)) {
            for (int i = 0; i <= 100; i++) {
                append(fixture, "order-" + i, "Added");
            }
            fixture.store.trimAll(StreamId.of("order-50"));
            fixture.settle();
            assertThat(visited(fixture, "invoice-")).containsExactly(49L, 99L, 100L, 101L);
        }
    }

    @Test
    @SystemTest
    void anyCorruptByte_hidesNoEvent_andIsRepairedIfRead() throws IOException {
        try (SteppedStore fixture = withRareStream("invoice-1")) {
            String path = fixture.selectionFiles().getFirst();
            byte[] intact = AtomicFile.read(fixture.disk, path);
            for (int offset = 0; offset < intact.length; offset++) {
                AtomicFile.write(fixture.disk, path, intact);
                fixture.disk.flipBits(path, offset, 1 << (offset % Byte.SIZE));
                fixture.restart();
                fixture.settle();
                assertThat(visited(fixture, "invoice-")).contains(7L, 47L, 87L);
                fixture.settle();
                assertThat(visited(fixture, "invoice-")).startsWith(7L, 47L, 87L);
            }
        }
    }

    @Test
    void temporaryReadError_causesAScan_andKeepsTheFiles() throws IOException {
        try (SteppedStore fixture = withRareStream("invoice-1")) {
            List<String> files = fixture.selectionFiles();
            fixture.lacksDescriptors = true;
            assertThat(visited(fixture, "invoice-")).hasSize(101);
            fixture.lacksDescriptors = false;
            fixture.settle();
            assertThat(fixture.selectionFiles()).isEqualTo(files);
            assertThat(visited(fixture, "invoice-")).hasSize(5);
        }
    }

    @Test
    void missingFiles_areRebuilt_onceTheDiskHasSpace() throws IOException {
        try (SteppedStore fixture = withRareStream("invoice-1")) {
            for (String path : fixture.selectionFiles()) {
                fixture.disk.delete(path);
            }
            fixture.restart();
            fixture.disk.setUsableBytes(0);
            assertThat(fixture.trySettle()).isFalse();
            assertThat(visited(fixture, "invoice-")).hasSize(101);
            fixture.disk.setUsableBytes(1L << 40);
            fixture.settle();
            assertThat(visited(fixture, "invoice-")).startsWith(7L, 47L).contains(87L);
        }
    }

    @Test
    void distinctNamesAndCategories_takeBoundedSpace_andAreFound() throws IOException {
        try (SteppedStore fixture = new SteppedStore(1, 1_000)) {
            for (int i = 0; i <= 4_000; i++) {
                append(fixture, i + "-id", "Name" + i);
            }
            assertThat(fixture.selectionFiles()).hasSize(1);
            assertThat(AtomicFile.read(fixture.disk, fixture.selectionFiles().getFirst()).length)
                    .isLessThan(200);
            for (long i = 0; i < 4_000; i += 199) {
                assertThat(visited(fixture, i + "-")).contains(i);
            }
        }
    }

    @Test
    void deletedLongLivedStream_addsOnlyItsOwnCategory() throws IOException {
        try (SteppedStore fixture = withRareStream("account-1")) {
            fixture.store.trimAll(StreamId.of("account-1"));
            fixture.settle();
            assertThat(visited(fixture, "invoice-")).containsExactly(6L, 46L, 86L, 99L, 100L, 101L);
            fixture.compact();
            fixture.restart();
            fixture.settle();
            assertThat(visited(fixture, "invoice-")).startsWith(6L, 46L, 86L);
        }
    }

    @Test
    void unreadableSegment_delaysOnlyItsOwnRebuild() throws IOException {
        try (SteppedStore fixture = withRareStream("invoice-1")) {
            List<String> files = fixture.selectionFiles();
            fixture.disk.delete(files.get(0));
            fixture.disk.delete(files.get(1));
            fixture.restart();
            fixture.unreadablePath = TestStore.dataFile(1);
            assertThat(fixture.trySettle()).isFalse();
            assertThat(fixture.selectionFiles())
                    .contains(files.get(0))
                    .doesNotContain(files.get(1));
            fixture.unreadablePath = "";
            fixture.settle();
            assertThat(visited(fixture, "invoice-")).startsWith(7L, 47L, 87L);
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {4_000, 0})
    void fullHeapShare_leavesTheOldestSegmentsOnDisk_andReadsStillSkip(long shareBytes)
            throws IOException {
        HeapBudgetPlan.CURRENT.setLimit(Share.SELECTION_INDEX, shareBytes);
        try (SteppedStore fixture = new SteppedStore(1, 10)) {
            for (int i = 0; i <= 400; i++) {
                append(fixture, i % 40 == 7 ? "invoice-1" : "order-1", "Added");
            }
            Long[] expected = {7L, 47L, 87L, 127L, 167L, 207L, 247L, 287L, 327L, 367L, 399L, 400L};
            assertThat(visited(fixture, "invoice-")).containsExactly(expected);
            fixture.restart();
            fixture.settle();
            assertThat(visited(fixture, "invoice-")).containsExactly(expected);
            assertThat(fixture.selectionFiles()).hasSize(10);
        } finally {
            HeapBudgetPlan.CURRENT.setLimit(Share.SELECTION_INDEX, Long.MAX_VALUE);
        }
    }
}
