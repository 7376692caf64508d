package io.sierra.storage.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Reads single streams and events of a transaction that is large enough to get a directory. */
final class LargeTransactionReadTest {
    private static final int STREAMS = 500;
    private static final List<NewEvent> EVENTS =
            IntStream.range(0, 3 * STREAMS)
                    .mapToObj(i ->
                            TestEventFactory.event(
                                    "客户-" + i % STREAMS, TestEventFactory.id(i + 1), "p" + i))
                    .toList();

    private TestStore disk;
    private AppendResult.Appended appended;

    @BeforeEach
    void appendTransaction() throws IOException {
        disk = new TestStore(1);
        appended = disk.append(TestStore.key(0), EVENTS);
    }

    @AfterEach
    void close() throws IOException {
        disk.close();
    }

    private List<String> load(int stream, boolean isBackwards) throws IOException {
        List<String> payloads = new ArrayList<>();
        disk.store()
                .engine()
                .reader()
                .scanStream(
                        StreamId.of("客户-" + stream),
                        TestStore.key(0),
                        new ScanRange(0, Long.MAX_VALUE, isBackwards),
                        10,
                        EVENTS.size(),
                        event -> payloads.add(StoredEvent.of(event).payload()));
        return payloads;
    }

    private List<String> get(int event) throws IOException {
        List<String> payloads = new ArrayList<>();
        disk.store()
                .engine()
                .reader()
                .get(
                        TestEventFactory.id(event + 1),
                        found -> payloads.add(StoredEvent.of(found).payload()));
        return payloads;
    }

    /** Reads every event, because other tests may have filled the cache. */
    private void cacheDirectory() throws IOException {
        assertThat(disk.payloads(0)).hasSameSizeAs(EVENTS);
    }

    private void corruptLastEvent() throws IOException {
        disk.flip(0, disk.entry(0, 0).end() - 9);
    }

    @Test
    void everyEvent_isFoundByVersionIdAndSequence() throws IOException {
        List<String> all = disk.payloads(0);
        for (int i = 0; i < EVENTS.size(); i++) {
            assertThat(all.get(i)).isEqualTo("p" + i);
            assertThat(get(i)).containsExactly("p" + i);
        }
        for (int i = 0; i < STREAMS; i++) {
            List<String> expected = List.of("p" + i, "p" + (i + STREAMS), "p" + (i + 2 * STREAMS));
            assertThat(load(i, false)).isEqualTo(expected);
            assertThat(load(i, true)).isEqualTo(expected.reversed());
        }
    }

    @Test
    void firstRead_verifiesTheWholeTransaction() throws IOException {
        corruptLastEvent();

        assertThatThrownBy(() -> load(0, false)).isInstanceOf(CorruptSegmentException.class);
    }

    @Test
    void laterReads_verifyExactlyTheEventsThatTheyReturn() throws IOException {
        cacheDirectory();
        corruptLastEvent();

        assertThat(load(1, false)).containsExactly("p1", "p501", "p1001");
        assertThat(get(7)).containsExactly("p7");
        assertThatThrownBy(() -> load(STREAMS - 1, false))
                .isInstanceOf(CorruptSegmentException.class);
        assertThatThrownBy(() -> get(EVENTS.size() - 1))
                .isInstanceOf(CorruptSegmentException.class);
        assertThatThrownBy(() -> disk.payloads(0)).isInstanceOf(CorruptSegmentException.class);
    }

    @Test
    void retry_isComparedWithVerifiedEventsOnly() throws IOException {
        cacheDirectory();
        assertThat(disk.append(TestStore.key(0), EVENTS)).isEqualTo(appended);

        corruptLastEvent();

        assertThat(disk.store().append(TestStore.key(0), EVENTS))
                .isInstanceOf(AppendResult.Refused.class)
                .asString()
                .contains("checksum");
    }
}
