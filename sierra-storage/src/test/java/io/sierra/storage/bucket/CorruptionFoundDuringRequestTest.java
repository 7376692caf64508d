package io.sierra.storage.bucket;

import static io.sierra.storage.testing.TestStore.key;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.testing.FrameScanner.Frame;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * A stream's last event is lost in a sealed segment, and the first request finds that the index is
 * corrupt too. The rebuilt index omits the event, which must not look like the stream's end.
 */
final class CorruptionFoundDuringRequestTest {
    private static final String INDEX = "buckets/00000/segments/0000000000/stream.sidx";
    private static final int STREAMS = 2_500;

    /** Block size of an index file. Startup reads only the first block. */
    private static final int BLOCK_BYTES = 64 << 10;

    /** A lookup verifies only the pages that it reads. */
    private static final int PAGE_BYTES = 4 << 10;

    /** The stream whose key sorts last in the index. */
    private static final String STREAM =
            IntStream.range(0, STREAMS)
                    .mapToObj(i -> "s-" + i)
                    .max((a, b) -> Long.compareUnsigned(keyHigh(a), keyHigh(b)))
                    .orElseThrow();

    private static final int LENGTH_OFFSET = 12;
    private TestStore disk;

    @BeforeEach
    void loseTheLastEvents() throws IOException {
        disk = new TestStore(options(1 << 20));
        append(STREAM);
        append(STREAM);
        for (int stream = 0; stream < STREAMS; stream++) {
            if (!STREAM.equals("s-" + stream)) {
                append("s-" + stream);
            }
        }
        endSegment();
        corruptIndex(INDEX);
    }

    private static StoreOptions options(int segmentSizeBytes) {
        return StoreOptions.defaults()
                .withPartitioning(2, 1)
                .withSegmentSizeBytes(segmentSizeBytes);
    }

    private void endSegment() {
        while (disk.bucket().status().segments() < 2) {
            disk.append(1, "x".repeat(20_000));
        }
        disk.awaitIndexes();
    }

    /** Corrupts an entry of partition 0, and an index beyond the part that startup reads. */
    private void corruptIndex(String index) throws IOException {
        Frame lost = disk.entry(0, 1);
        disk.shutDown();
        disk.flip(0, lost.start() + LENGTH_OFFSET);
        try (DeviceFile file = disk.disk().openForReading(index)) {
            assertThat(file.size()).as("more than one block").isGreaterThan(BLOCK_BYTES);
            for (long page = BLOCK_BYTES; page < file.size(); page += PAGE_BYTES) {
                disk.disk().flipBits(index, page + 8, 1);
            }
        }
        disk.start();
        assertThat(disk.bucket().corruptionOf(0))
                .as("the corruption has not been read yet")
                .isNull();
    }

    private static long keyHigh(String stream) {
        return StreamKey.of(StreamId.of(stream), 0).high();
    }

    private AppendResult append(String stream) {
        return appendAll(List.of(stream));
    }

    private AppendResult appendAll(List<String> streams) {
        return disk.store()
                .append(
                        key(0),
                        streams.stream().map(CorruptionFoundDuringRequestTest::event).toList());
    }

    private static NewEvent event(String stream) {
        return TestEventFactory.event(
                stream,
                (EventId) null,
                new ExpectedVersion.Any(),
                TestEventFactory.utf8("payload"));
    }

    @AfterEach
    void close() throws IOException {
        disk.close();
    }

    @Test
    void append_isRejectedInsteadOfReusingTheLostVersion() {
        assertThat(append(STREAM))
                .isInstanceOfSatisfying(
                        AppendResult.Refused.class,
                        rejected ->
                                assertThat(rejected.failure())
                                        .isInstanceOf(Failure.PartitionFailed.class));
    }

    @Test
    void streamScan_failsInsteadOfEndingEarly() {
        assertThatThrownBy(() ->
                        disk.store()
                                .engine()
                                .reader()
                                .scanStream(
                                        StreamId.of(STREAM), key(0), 0, 99, 99, 99_999, _ -> true))
                .hasMessageContainingAll("partition 0 is offline", "data.evts");
    }

    @Test
    void partitionScan_reportsDataLossRatherThanIndexCorruption() throws IOException {
        disk.close();
        disk = new TestStore(options(2 << 20));
        for (int transaction = 0; transaction < 20; transaction++) {
            appendAll(Collections.nCopies(1_000, STREAM));
        }
        endSegment();
        corruptIndex(INDEX.replace("stream.sidx", "partition.pidx"));
        for (int scan = 0; scan < 2; scan++) { // the second scan starts on an offline partition
            assertThatThrownBy(() ->
                            disk.store()
                                    .engine()
                                    .reader()
                                    .scanPartition(0, 19_000, 19_999, 9, 99_999, _ -> true))
                    .hasMessageContainingAll("partition 0 is offline", "data.evts");
        }
    }

    @Test
    void streamVersion_failsInsteadOfReturningAnOlderVersion() {
        assertThatThrownBy(() ->
                        disk.store()
                                .engine()
                                .reader()
                                .streamVersion(StreamId.of(STREAM), key(0), 99_999))
                .hasMessageContainingAll("partition 0 is offline", "data.evts");
    }
}
