package io.sierra.storage.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests scans that filter by event name or by timestamp, which clients may set in any order. */
final class FilteredScanTest {
    private static final int EVENTS = 300;
    private static final int TIMES = 50;
    private static final ScanRange ALL = new ScanRange(0, Long.MAX_VALUE, /* isBackwards= */ false);

    private final Random random = new Random();
    private final List<StoredEvent> stored = new ArrayList<>();
    private TestStore disk;

    /** Fills several segments, each with events of the whole time range. */
    @BeforeEach
    void fill() throws IOException {
        disk = new TestStore(1);
        for (int n = 0; n < EVENTS; n++) {
            append(random.nextInt(TIMES), "x".repeat(2_500));
        }
        assertThat(disk.bucket().status().segments()).isGreaterThan(4);
        disk.store().scanPartition(0, ALL, EVENTS, event -> stored.add(StoredEvent.of(event)));
    }

    @AfterEach
    void close() throws IOException {
        disk.close();
    }

    private void append(long millis, String payload) {
        disk.append(TestStore.key(0), List.of(event(millis, payload)));
    }

    private NewEvent event(long millis, String payload) {
        return event("n" + random.nextInt(3), millis, payload);
    }

    private NewEvent event(String name, long millis, String payload) {
        return new NewEvent(
                StreamId.of("s" + random.nextInt(3)),
                TestEventFactory.utf8(name),
                null,
                new ExpectedVersion.Any(),
                millis,
                new byte[0],
                TestEventFactory.utf8(payload));
    }

    private static ScanRange range(boolean isBackwards, long fromMillis, long toMillis) {
        return new ScanRange(
                0, Long.MAX_VALUE, isBackwards, new EventSelection(fromMillis, toMillis));
    }

    /** Reads a range in pages of at most {@code count} events. */
    private List<StoredEvent> inPartition(ScanRange range, int count) throws IOException {
        List<StoredEvent> found = new ArrayList<>();
        ScanRange rest = range;
        long next = 0;
        while (next != ScanRange.NO_MORE) {
            int before = found.size();
            next =
                    disk.store()
                            .scanPartition(
                                    0, rest, count, event -> found.add(StoredEvent.of(event)));
            assertThat(found.size() - before).isLessThanOrEqualTo(count);
            rest = rest.from(next);
        }
        return found;
    }

    private List<StoredEvent> inStream(String stream, ScanRange range) throws IOException {
        List<StoredEvent> found = new ArrayList<>();
        long next =
                disk.store()
                        .engine()
                        .reader()
                        .scanStream(
                                StreamId.of(stream),
                                TestStore.key(0),
                                range,
                                EVENTS,
                                disk.store().engine().reader().watermark(0),
                                event -> found.add(StoredEvent.of(event)));
        assertThat(next).isEqualTo(ScanRange.NO_MORE);
        return found;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void timeFilter_returnsAllMatchingEvents(boolean isBackwards) throws IOException {
        for (int from = 0; from < TIMES; from += 7) {
            long start = TimeUnit.MILLISECONDS.toNanos(from);
            long end = TimeUnit.MILLISECONDS.toNanos(from + 5);
            List<StoredEvent> expected =
                    stored.stream()
                            .filter(e -> e.timestampNanos() >= start && e.timestampNanos() < end)
                            .toList();
            ScanRange range = range(isBackwards, from, from + 5);

            assertThat(inPartition(range, 4))
                    .isEqualTo(isBackwards ? expected.reversed() : expected);
            List<StoredEvent> ofOne =
                    expected.stream().filter(e -> e.streamId().equals("s1")).toList();
            assertThat(inStream("s1", range)).isEqualTo(isBackwards ? ofOne.reversed() : ofOne);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void nameFilter_returnsAllMatchingEvents(boolean isBackwards) throws IOException {
        List<StoredEvent> expected =
                stored.stream()
                        .filter(e -> !e.name().equals("n1"))
                        .filter(e -> e.timestampNanos() < TimeUnit.MILLISECONDS.toNanos(30))
                        .toList();
        List<byte[]> names = List.of(TestEventFactory.utf8("n2"), TestEventFactory.utf8("n0"));
        EventSelection selection = new EventSelection(0, 30, names);

        assertThat(inPartition(new ScanRange(0, Long.MAX_VALUE, isBackwards, selection), 10))
                .isEqualTo(isBackwards ? expected.reversed() : expected);
    }

    /** A corrupt frame would fail the scan if its segment were read. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void timeFilter_skipsSegmentsOutsideTheRange(boolean isBackwards) throws Exception {
        int segments = disk.bucket().status().segments();
        int count = 0;
        while (disk.bucket().status().segments() < segments + 2) {
            append(1_000, "x".repeat(2_500));
            count++;
        }
        awaitTimes(segments - 1);
        disk.shutDown();
        disk.flip(0, disk.entry(0, 1).start() + 200);
        disk.start();
        awaitTimes(segments - 1);

        ScanRange range = range(isBackwards, 1_000, 1_001);
        assertThat(inPartition(range, 1_000)).hasSize(count);
        assertThat(inStream("s0", range).size())
                .isEqualTo(count - inStream("s1", range).size() - inStream("s2", range).size());
        assertThatThrownBy(() -> inPartition(range(isBackwards, 0, TIMES), 1_000))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("data.evts");
    }

    /** Waits until the background task has computed the segments' time ranges. */
    private void awaitTimes(int segments) throws InterruptedException {
        SegmentTimeRanges times = disk.bucket().reader().segmentTimeRanges();
        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(2);
        for (int segment = 0; segment < segments; segment++) {
            while (times.get(segment).isEmpty()) {
                assertThat(System.nanoTime() - deadline).isNegative();
                Thread.sleep(1);
            }
        }
    }

    /** A long page for one client would delay many other clients. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void pageWithoutMatches_endsEarlyAndReturnsAResumePosition(boolean isBackwards)
            throws IOException {
        int more = 24_000;
        for (int n = 0; n < more; n += 1_000) {
            List<NewEvent> transaction = new ArrayList<>();
            for (int i = 0; i < 1_000; i++) {
                transaction.add(event(n + i == more / 2 ? "rare" : "n", 1_000, ""));
            }
            disk.append(TestStore.key(0), transaction);
        }
        EventSelection selection = EventSelection.ALL.containing("rare"); // no index serves text
        ScanRange rest = new ScanRange(0, Long.MAX_VALUE, isBackwards, selection);
        List<Long> found = new ArrayList<>();
        int pages = 0;
        long next = 0;
        while (next != ScanRange.NO_MORE) {
            next =
                    disk.store()
                            .scanPartition(
                                    0, rest, 9, event -> found.add(event.partitionSequence()));
            rest = rest.from(next);
            pages++;
        }

        assertThat(found).containsExactly((long) EVENTS + more / 2);
        assertThat(pages).isEqualTo(3);
    }

    @Test
    void pageEndingAtTheLastEvent_reportsNoMore() throws IOException {
        append(5_000, "last");

        assertThat(disk.store().scanPartition(0, range(false, 5_000, 5_001), 1, _ -> true))
                .isEqualTo(ScanRange.NO_MORE);
    }
}
