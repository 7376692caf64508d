package io.sierra.storage.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that a search by time skips the parts of a stream that earlier searches have seen. */
final class TimeSearchTest {
    private static final StreamId STREAM = StreamId.of("s");
    private static final int EVENTS = 24_000;

    private final long[] times = LongStream.range(0, EVENTS).toArray();
    private TestStore disk;

    /** Stores ascending times, except that each segment has both a very early and a late time. */
    @BeforeEach
    void fill() throws IOException {
        disk = new TestStore(1);
        for (int start = 0; start < EVENTS; start += 1_000) {
            times[start] = EVENTS - 1L - (start / 1_000);
            times[start + 1] = (start / 1_000);
            List<NewEvent> transaction = new ArrayList<>();
            for (int i = start; i < start + 1_000; i++) {
                byte[] none = {};
                byte[] name = {'E'};
                transaction.add(
                        new NewEvent(
                                STREAM, name, null, ExpectedVersion.any(), times[i], none, none));
            }
            disk.append(TestStore.key(0), transaction);
        }
    }

    @AfterEach
    void close() throws IOException {
        disk.close();
    }

    /** Checks the versions that a search finds, and returns the number of pages that it took. */
    private int search(long fromMillis, long toMillis, boolean isBackwards) throws IOException {
        EventReader reader = disk.store().engine().reader();
        ScanRange range =
                new ScanRange(
                        0, Long.MAX_VALUE, isBackwards, new EventSelection(fromMillis, toMillis));
        List<Long> found = new ArrayList<>();
        int pages = 0;
        for (long next = 0; next != ScanRange.NO_MORE; pages++) {
            next =
                    reader.scanStream(
                            STREAM,
                            TestStore.key(0),
                            range,
                            EVENTS,
                            reader.watermark(0),
                            event -> found.add(event.streamVersion()));
            range = range.from(next);
        }
        List<Long> expected =
                LongStream.range(0, EVENTS)
                        .filter(at -> times[(int) at] >= fromMillis && times[(int) at] < toMillis)
                        .boxed()
                        .toList();
        assertThat(found).isEqualTo(isBackwards ? expected.reversed() : expected);
        return pages;
    }

    @Test
    void repeatedSearch_examinesFewerEvents() throws IOException {
        assertThat(search(12_000, 12_010, /* isBackwards= */ false)).isEqualTo(3);
        assertThat(search(12_000, 12_010, /* isBackwards= */ false)).isEqualTo(2);
    }

    @Test
    void searches_findEventsWhoseTimesAreOutOfOrder() throws IOException {
        Random random = new Random(1);
        for (int round = 0; round < 30; round++) {
            long from =
                    switch (round % 3) {
                        case 0 -> random.nextInt(30);
                        case 1 -> EVENTS - 1 - random.nextInt(30);
                        default -> (512L * random.nextInt(EVENTS / 512)) + 511;
                    };
            var _ = search(from, from + 1 + random.nextInt(2), random.nextBoolean());
        }
    }
}
