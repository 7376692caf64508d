package io.sierra.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The ids of a transaction are looked up in several batches, none of which may miss a stored id.
 */
class TransactionIdsTest {
    private static final int EVENTS = 150;
    private static final PartitionKey KEY = TestStore.key(0);

    private final Random random = new Random(1);

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void reusedId_isFoundAtEveryPosition(boolean isCommitted) throws IOException {
        try (TestStore store = new TestStore(1)) {
            List<NewEvent> first = transaction();
            AppendResult stored = stage(store, first);
            assertThat(stored).isInstanceOf(AppendResult.Appended.class);
            if (isCommitted) {
                store.commit();
            }

            for (int position = 0; position < EVENTS; position++) {
                List<NewEvent> other = transaction();
                other.set(position, first.get(position));
                assertThat(failureOf(stage(store, other)))
                        .isInstanceOf(Failure.EventIdConflict.class);
            }
            assertThat(stage(store, first)).isEqualTo(stored);
        }
    }

    @Test
    void idThatOccursTwice_isRejected_andLeavesTheOtherIdsUnused() throws IOException {
        try (TestStore store = new TestStore(1)) {
            List<NewEvent> events = transaction();
            events.add(events.get(3));

            assertThat(failureOf(stage(store, events))).isInstanceOf(Failure.InvalidArgument.class);
            assertThat(stage(store, events.subList(0, EVENTS)))
                    .isInstanceOf(AppendResult.Appended.class);
        }
    }

    @Test
    void alternatingStreams_getConsecutiveVersions() throws IOException {
        try (TestStore store = new TestStore(1)) {
            List<NewEvent> events =
                    Stream.of("größe", "größe", "客户", "größe", "客户", "客户")
                            .map(stream -> TestEventFactory.event(stream, ""))
                            .toList();
            store.append(KEY, events);

            assertThat(store.append(KEY, events).events())
                    .extracting(event -> event.streamVersion())
                    .containsExactly(3L, 4L, 3L, 5L, 4L, 5L);
        }
    }

    private List<NewEvent> transaction() {
        List<NewEvent> events = new ArrayList<>();
        for (int i = 0; i < EVENTS; i++) {
            events.add(
                    TestEventFactory.event(
                            "order-" + i / 7,
                            new EventId(random.nextLong(), random.nextLong()),
                            ""));
        }
        return events;
    }

    private static AppendResult stage(TestStore store, List<NewEvent> events) {
        return store.bucket().stageAppend(KEY, events, BucketStore.ALONE_TERM, /* nowMillis= */ 0);
    }

    private static Failure failureOf(AppendResult result) {
        return ((AppendResult.Refused) result).failure();
    }
}
