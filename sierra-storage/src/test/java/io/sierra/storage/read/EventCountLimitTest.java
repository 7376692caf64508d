package io.sierra.storage.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.testing.TestEventFactory;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests that event counts are rejected or abandoned if they would be too expensive. */
final class EventCountLimitTest {
    /** A fake reader with one stream of the given length, which fails if an event is read. */
    private record LongStreamReader(long events, boolean hasEndlessList) implements StubReader {
        @Override
        public StreamListPage listStreams(StreamNameRange range, int count, long[] watermarks) {
            StreamId id = StreamId.of("s");
            return new StreamListPage(
                    List.of(new ListedStream(id, id.defaultPartitionKey(), 0, events - 1, 0)),
                    hasEndlessList ? Optional.of(id) : Optional.empty());
        }

        @Override
        public long watermark(int partitionId) {
            return events;
        }

        @Override
        public boolean get(EventId id, EventVisitor visitor) {
            throw new AssertionError("an event is looked for");
        }

        @Override
        public long scanStream(
                StreamId streamId,
                PartitionKey partitionKey,
                ScanRange range,
                long count,
                long watermark,
                EventVisitor visitor) {
            throw new AssertionError("events are read");
        }

        @Override
        public long streamVersion(StreamId streamId, PartitionKey partitionKey, long watermark) {
            return events - 1;
        }

        @Override
        public long scanPartition(
                int partitionId,
                ScanRange range,
                long count,
                long watermark,
                ScanSkipPolicy skips,
                EventVisitor visitor) {
            throw new AssertionError("events are read");
        }
    }

    @Test
    void countEvents_byName_overTheLimit_failsWithTheEventCount() throws IOException {
        LongStreamReader reader = new LongStreamReader(1_000_001, /* hasEndlessList= */ false);
        byte[] prefix = TestEventFactory.utf8("s");
        long[] ends = {reader.events};

        assertThat(reader.countEvents(prefix, EventGrouping.NONE, ends).events())
                .isEqualTo(reader.events);
        assertThatThrownBy(() -> reader.countEvents(prefix, EventGrouping.NAME, ends))
                .isInstanceOf(CountTooExpensiveException.class)
                .hasMessageContaining("limited to 1000000 events, but they have 1000001");
    }

    @Test
    void countEvents_whenAbandoned_stopsAfterTheCurrentPage() {
        LongStreamReader reader = new LongStreamReader(1, /* hasEndlessList= */ true);
        AtomicInteger pages = new AtomicInteger();

        ReadCancellation.run(
                () -> pages.incrementAndGet() >= 3,
                () ->
                        assertThatThrownBy(() ->
                                        reader.countEvents(
                                                TestEventFactory.utf8("s"),
                                                EventGrouping.NONE,
                                                new long[] {1}))
                                .isInstanceOf(ReadCancellation.AbandonedException.class));
        assertThat(pages).hasValue(3);
    }

    @Test
    void counts_withTooManyDistinctEventNames_areRejected() throws IOException {
        EventCountAccumulator tally = new EventCountAccumulator();
        for (int i = 0; i < 100_000; i++)
            tally.addCountForName(TestEventFactory.utf8("name-" + i), 1);
        assertThat(tally.counts().groups()).hasSize(100_000);

        tally.addCountForName(TestEventFactory.utf8("another"), 1);
        assertThatThrownBy(tally::counts)
                .isInstanceOf(CountTooExpensiveException.class)
                .hasMessageContaining("more than 100000 distinct names");
    }
}
