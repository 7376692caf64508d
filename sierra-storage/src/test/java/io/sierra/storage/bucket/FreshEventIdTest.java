package io.sierra.storage.bucket;

import static io.sierra.storage.testing.TestEventFactory.event;
import static io.sierra.storage.testing.TestStore.key;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An id that is newer than all indexed ids needs no lookup. No retry may pass for such an id. */
final class FreshEventIdTest {
    private static final long MILLIS = 1_800_000_000_000L;

    private static EventId idAt(long millis, long number) {
        return new EventId(millis << 16 | 0x7000, Long.MIN_VALUE | number);
    }

    @Test
    void onlyIdsAfterTheNewestMillisecond_skipTheLookup() throws IOException {
        try (TestStore store = new TestStore(1)) {
            store.append(key(0), List.of(event("order", idAt(MILLIS, 1), "placed")));

            assertThat(store.bucket().reader().canHoldEvent(idAt(MILLIS + 1, 2))).isFalse();
            assertThat(store.bucket().reader().canHoldEvent(idAt(MILLIS, 2))).isTrue();
            assertThat(store.bucket().reader().canHoldEvent(new EventId(0x4000, 2))).isTrue();
        }
    }

    @Test
    void retryOfAnUncommittedFreshId_getsTheFirstResult() throws IOException {
        try (TestStore store = new TestStore(1)) {
            List<NewEvent> events = List.of(event("order", idAt(MILLIS, 1), "placed"));

            AppendResult first = store.bucket().stageAppend(key(0), events, 1, 0);

            assertThat(store.bucket().stageAppend(key(0), events, 1, 0)).isEqualTo(first);
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void retries_getTheFirstResult_acrossSegmentsAndCrashes(long seed) throws IOException {
        Random random = new Random(seed);
        Map<List<NewEvent>, AppendResult> stored = new LinkedHashMap<>();
        try (TestStore store = new TestStore(1)) {
            for (int n = 0; n < 200; n++) {
                List<NewEvent> events = new ArrayList<>();
                for (int i = random.nextInt(3); i >= 0; i--) {
                    EventId id = idAt(MILLIS + n + random.nextInt(3), 3L * n + i);
                    events.add(event("order-" + n % 7, id, "x".repeat(500)));
                }
                stored.put(events, store.append(key(0), events));
                if (random.nextInt(40) == 0) {
                    store.kill();
                    store.start();
                }
                assertThat(store.append(key(0), events)).isEqualTo(stored.get(events));
            }

            assertThat(store.bucket().segmentCount()).isGreaterThan(1);
            stored.forEach(
                    (events, first) -> assertThat(store.append(key(0), events)).isEqualTo(first));
        }
    }
}
