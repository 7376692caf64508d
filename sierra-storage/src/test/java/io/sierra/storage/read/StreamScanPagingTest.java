package io.sierra.storage.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests stream scans whose index lookups are paged, with pages that span segments. */
final class StreamScanPagingTest {
    private static final StreamId STREAM = StreamId.of("counted");

    /** More events than one lookup page, so that some pages span two segments. */
    private static final int EVENTS = 400;

    private static final int FILLER_BYTES = 2_500;

    /** Each segment holds about fifty events. */
    private static final int MIN_SEGMENTS = 7;

    private TestStore disk;

    @BeforeEach
    void fill() throws IOException {
        disk = new TestStore(1);
        String filler = "x".repeat(FILLER_BYTES);
        for (int n = 0; n < EVENTS; n++) {
            List<NewEvent> events = new ArrayList<>();
            events.add(TestEventFactory.event(STREAM.toString(), String.valueOf(n)));
            events.add(TestEventFactory.event("filler", filler));
            disk.append(TestStore.key(0), events);
        }
        assertThat(disk.bucket().status().segments()).isGreaterThanOrEqualTo(MIN_SEGMENTS);
    }

    @AfterEach
    void close() throws IOException {
        disk.close();
    }

    @Test
    void scanAcrossSegments_returnsEveryEventInOrder() throws IOException {
        for (int first = 0; first < EVENTS; first += 7) {
            assertThat(payloads(first, Long.MAX_VALUE)).isEqualTo(numbers(first, EVENTS));
        }
        disk.awaitIndexes();
        disk.shutDown();
        disk.start();
        for (int first = 0; first < EVENTS; first += 7) {
            assertThat(payloads(first, 150))
                    .isEqualTo(numbers(first, Math.min(EVENTS, first + 150)));
        }
    }

    @Test
    void backwardScan_returnsEveryEventInReverseOrder() throws IOException {
        List<String> found = new ArrayList<>();
        ScanRange rest = new ScanRange(0, Long.MAX_VALUE, /* isBackwards= */ true);
        long next = Long.MAX_VALUE;
        while (next != ScanRange.NO_MORE) {
            rest = rest.from(next);
            next =
                    disk.store()
                            .engine()
                            .reader()
                            .scanStream(
                                    STREAM,
                                    TestStore.key(0),
                                    rest,
                                    37,
                                    disk.store().engine().reader().watermark(0),
                                    event -> found.add(StoredEvent.of(event).payload()));
        }

        assertThat(found.reversed()).isEqualTo(numbers(0, EVENTS));
    }

    /** The transaction's single frame alternates between two streams. */
    @Test
    void longTransaction_canBeReadBackwards() throws IOException {
        int events = 1_000;
        StreamId stream = StreamId.of("long");
        List<NewEvent> transaction = new ArrayList<>();
        for (int n = 0; n < events; n++) {
            transaction.add(TestEventFactory.event(stream.toString(), "" + n));
            transaction.add(TestEventFactory.event("other", "x"));
        }
        disk.append(TestStore.key(0), transaction);
        long watermark = disk.store().engine().reader().watermark(0);
        List<Long> versions = new ArrayList<>();
        List<Long> sequences = new ArrayList<>();
        ScanRange all = new ScanRange(0, Long.MAX_VALUE, /* isBackwards= */ true);
        disk.store()
                .engine()
                .reader()
                .scanStream(
                        stream,
                        TestStore.key(0),
                        all,
                        events,
                        watermark,
                        event -> versions.add(event.streamVersion()));
        disk.store()
                .scanPartition(
                        0, all, 2L * events, event -> sequences.add(event.partitionSequence()));

        assertThat(versions.reversed()).isEqualTo(LongStream.range(0, events).boxed().toList());
        assertThat(sequences.reversed())
                .isEqualTo(LongStream.range(watermark - 2L * events, watermark).boxed().toList());
    }

    @Test
    void streamWithOneEventPerSegment_isReturnedInOrder() throws IOException {
        int segments = 40;
        disk.close();
        disk = new TestStore(1);
        for (int n = 0; n < segments; n++) {
            disk.append(
                    TestStore.key(0), List.of(TestEventFactory.event(STREAM.toString(), "" + n)));
            while (disk.bucket().status().segments() <= n + 1) {
                disk.append(0, "x".repeat(20_000));
            }
        }
        disk.awaitIndexes();

        for (int first = 0; first < segments; first += 9) {
            assertThat(payloads(first, 99)).isEqualTo(numbers(first, segments));
        }
    }

    private static List<String> numbers(int first, int end) {
        return IntStream.range(first, end).mapToObj(String::valueOf).toList();
    }

    private List<String> payloads(long firstVersion, long count) throws IOException {
        List<String> payloads = new ArrayList<>();
        disk.store()
                .engine()
                .reader()
                .scanStream(
                        STREAM,
                        TestStore.key(0),
                        firstVersion,
                        Long.MAX_VALUE,
                        count,
                        disk.store().engine().reader().watermark(0),
                        event -> payloads.add(StoredEvent.of(event).payload()));
        return payloads;
    }
}
