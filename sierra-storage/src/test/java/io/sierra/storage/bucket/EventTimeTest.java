package io.sierra.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.MonotonicTimestamp;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.EventStore;
import io.sierra.storage.TestStores;
import io.sierra.storage.engine.BackgroundExecutors;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.testing.TestOptions;
import io.sierra.storage.testing.TestStore;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the fractions of a millisecond in stored event times. */
final class EventTimeTest {

    private static EventStore openAt(long millis) throws IOException {
        return TestStores.open(
                new MemoryDevice(),
                TestOptions.smallSegments(2, 2),
                SegmentSizeThresholds.DEFAULT,
                BackgroundExecutors.withDedicatedThreads(),
                InstantSource.fixed(Instant.ofEpochMilli(millis)),
                /* seed= */ 1);
    }

    /** Appends an event and returns the timestamp in the reply. */
    private static long append(EventStore store, int partitionId, long timestamp) {
        NewEvent event = TestStore.event(partitionId, "");
        NewEvent timed =
                new NewEvent(
                        event.streamId(),
                        event.name(),
                        event.id(),
                        event.expectedVersion(),
                        timestamp,
                        event.payload(),
                        event.metadata());
        AppendResult result = store.append(TestStore.key(partitionId), List.of(timed));
        assertThat(result).isInstanceOf(AppendResult.Appended.class);
        return ((AppendResult.Appended) result).events().getFirst().timestampMillis();
    }

    private static void commit(BucketStore bucket) throws IOException {
        bucket.write();
        bucket.sync();
        bucket.drainStagedLogEnds(bucket::commit);
    }

    private static List<Long> times(EventStore store, int partitionId) throws IOException {
        List<Long> times = new ArrayList<>();
        store.scanPartition(
                partitionId,
                0,
                Long.MAX_VALUE,
                Long.MAX_VALUE,
                event -> times.add(event.timestampNanos()));
        return times;
    }

    @Test
    void assignedTimes_increaseAcrossBuckets_andRepliesKeepMilliseconds() throws IOException {
        try (EventStore store = openAt(5)) {
            assertThat(append(store, 0, NewEvent.NOW)).isEqualTo(5);
            assertThat(append(store, 1, NewEvent.NOW)).isEqualTo(5);
            assertThat(append(store, 0, MonotonicTimestamp.NOW)).isEqualTo(5);

            assertThat(times(store, 0)).containsExactly(5_000_001L, 5_000_003L);
            assertThat(times(store, 1)).containsExactly(5_000_002L);
        }
    }

    @Test
    void timesThatStemFromAClient_haveNoFraction() throws IOException {
        try (EventStore store = openAt(5)) {
            append(store, 0, 5);
            append(store, 0, MonotonicTimestamp.at(9));
            append(store, 0, MonotonicTimestamp.NOW);

            assertThat(times(store, 0)).containsExactly(5_000_000L, 9_000_000L, 9_000_000L);
        }
    }

    @Test
    void newLeaderWithASlowerClock_continuesAfterTheOldLeadersTime() throws IOException {
        try (EventStore leader = openAt(900);
                EventStore follower = openAt(5)) {
            BucketStore replica = follower.engine().bucket(0);
            leader.engine()
                    .bucket(0)
                    .setAppendListener(
                            entry -> assertThat(replica.replicatedLogs().append(entry)).isTrue());
            append(leader, 0, NewEvent.NOW);
            append(leader, 0, 950);
            commit(replica);
            replica.clearAppendCaches(0);

            List<NewEvent> events = List.of(TestStore.event(0, ""));
            assertThat(replica.stageAppend(TestStore.key(0), events, BucketStore.ALONE_TERM, 5))
                    .isInstanceOf(AppendResult.Appended.class);
            commit(replica);

            assertThat(times(follower, 0))
                    .containsExactly(900_000_001L, 950_000_000L, 900_000_002L);
        }
    }
}
