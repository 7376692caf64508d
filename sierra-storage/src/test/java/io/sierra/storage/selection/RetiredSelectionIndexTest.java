package io.sierra.storage.selection;

import static io.sierra.storage.testing.TestEventFactory.utf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.resources.HeapBudgetPlan;
import io.sierra.storage.resources.HeapBudgetPlan.Share;
import io.sierra.storage.testing.SteppedStore;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Counts the bytes that filtered scans read from the retired files of the selection index. The
 * table of one file has 6 KB.
 */
@SystemTest
final class RetiredSelectionIndexTest {
    private static final int PARTITIONS = 128;
    private static final int SEGMENTS = 12;

    /** A part has one event of each partition. */
    private static final int PARTS_PER_SEGMENT = 4;

    private static final int EVENTS_PER_PARTITION = SEGMENTS * PARTS_PER_SEGMENT;
    private static final int CHUNKS = PARTITIONS * SEGMENTS;

    @AfterEach
    void restoreHeapShare() {
        HeapBudgetPlan.CURRENT.setLimit(Share.SELECTION_INDEX, Long.MAX_VALUE);
    }

    @Test
    void trimOfAnotherStream_letsARareCategorySkipTheFiles() throws IOException {
        try (SteppedStore fixture = new SteppedStore(PARTITIONS, PARTITIONS)) {
            fill(fixture);
            StreamId sensor = StreamId.of("sensor-1");
            assertThat(fixture.store.append(eventOf(sensor)))
                    .isInstanceOf(AppendResult.Appended.class);
            appendParts(fixture, PARTS_PER_SEGMENT);

            fixture.store.trimAll(sensor);
            fixture.compact();

            assertThat(bytesToScan(fixture, "invoice-") / CHUNKS).isLessThan(200);
        }
    }

    @Test
    void smallHeap_readsOnlyAFewTableEntriesForEachChunk() throws IOException {
        HeapBudgetPlan.CURRENT.setLimit(Share.SELECTION_INDEX, 0);
        try (SteppedStore fixture = new SteppedStore(PARTITIONS, PARTITIONS)) {
            fill(fixture);

            assertThat(bytesToScan(fixture, "order-") / CHUNKS).isBetween(1L, 2_000L);
            assertThat(bytesToScan(fixture, "invoice-") / CHUNKS).isLessThan(200);
        }
    }

    private static void fill(SteppedStore fixture) {
        appendParts(fixture, EVENTS_PER_PARTITION);
    }

    private static void appendParts(SteppedStore fixture, int count) {
        for (int part = 0; part < count; part++) {
            for (int id = 0; id < PARTITIONS; id++) {
                List<NewEvent> events = List.of(eventOf(StreamId.of("order-" + id)));
                assertThat(fixture.store.append(SteppedStore.keyOf(id), events))
                        .isInstanceOf(AppendResult.Appended.class);
            }
            fixture.settle();
        }
    }

    private static NewEvent eventOf(StreamId stream) {
        return new NewEvent(
                stream,
                utf8("Added"),
                null,
                ExpectedVersion.any(),
                NewEvent.NOW,
                new byte[0],
                new byte[0]);
    }

    private static long bytesToScan(SteppedStore fixture, String prefix) throws IOException {
        long before = fixture.selectionBytesRead;
        for (int id = 0; id < PARTITIONS; id++) {
            assertThat(SelectionIndexTest.visited(fixture.store, id, prefix)).isNotEmpty();
        }
        return fixture.selectionBytesRead - before;
    }
}
