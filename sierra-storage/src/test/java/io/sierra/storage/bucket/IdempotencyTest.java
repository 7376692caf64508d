package io.sierra.storage.bucket;

import static io.sierra.storage.testing.TestEventFactory.event;
import static io.sierra.storage.testing.TestEventFactory.id;
import static io.sierra.storage.testing.TestStore.key;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that an append with a known event id gets the original result, or a conflict. */
final class IdempotencyTest {
    /** What happens between the original append and its retry. */
    enum RetryGap {
        NOTHING,
        CONFIRMATION,
        RESTART,
        SEALED_SEGMENT,
        MERGED_SEGMENTS
    }

    /** Stages appends in one batch until the test commits it. */
    private static final class Batch implements AutoCloseable {
        private final TestStore disk;

        Batch() throws IOException {
            this.disk = new TestStore(2);
        }

        AppendResult append(PartitionKey key, NewEvent... events) {
            return bucket().stageAppend(key, List.of(events), BucketStore.ALONE_TERM, 1_000);
        }

        AppendResult appendReportingIdConflictLast(NewEvent event) {
            return bucket().stageAppend(
                            new BucketStore.PlainTransaction(
                                    key(0),
                                    List.of(event),
                                    /* checks= */ List.of(),
                                    /* reportsIdConflictLast= */ true),
                            new BucketStore.Leader(
                                    BucketStore.ALONE_TERM, 1_000, /* newAppendRejection= */ null));
        }

        private BucketStore bucket() {
            return disk.bucket();
        }

        void pass(RetryGap between) throws IOException {
            if (between == RetryGap.NOTHING) {
                return;
            }
            commit();
            switch (between) {
                case NOTHING, CONFIRMATION -> {}
                case RESTART -> disk.restart();
                case SEALED_SEGMENT -> rollOver(1);
                case MERGED_SEGMENTS -> rollOver(9);
            }
        }

        private void commit() throws IOException {
            disk.commit();
        }

        private void rollOver(int times) throws IOException {
            for (int segments = 2; segments <= times + 1; segments++) {
                while (bucket().status().segments() < segments) {
                    assertThat(append(key(1), event("filler", "x".repeat(60_000))))
                            .isInstanceOf(AppendResult.Appended.class);
                    commit();
                }
                disk.awaitIndexes();
            }
        }

        long watermark(int partitionId) {
            return bucket().watermark(partitionId).endSequence();
        }

        @Override
        public void close() throws IOException {
            disk.close();
        }
    }

    private static void assertConflict(
            AppendResult result, EventId id, String stream, long version) {
        assertThat(result).isInstanceOf(AppendResult.Refused.class);
        assertThat(((AppendResult.Refused) result).failure())
                .isEqualTo(new Failure.EventIdConflict(id, StreamId.of(stream), version));
    }

    @ParameterizedTest
    @EnumSource
    void retry_returnsTheOriginalResultRegardlessOfExpectedVersion(RetryGap between)
            throws IOException {
        try (Batch batch = new Batch()) {
            AppendResult first = batch.append(key(0), event("a", id(1), "x"));
            batch.append(key(0), event("a", id(2), "y"));
            batch.pass(between);
            for (ExpectedVersion expected :
                    List.of(
                            new ExpectedVersion.Any(),
                            new ExpectedVersion.Empty(),
                            new ExpectedVersion.Exactly(77))) {
                NewEvent repeat = with(event("a", id(1), "x"), expected, 555);
                assertThat(batch.append(key(0), repeat)).isEqualTo(first);
            }
            batch.commit();
            assertThat(batch.watermark(0)).isEqualTo(2);
        }
    }

    /** A long payload is compared in parts. */
    @Test
    void longPayload_isComparedCompletely() throws IOException {
        String payload = "x".repeat(20_001);
        try (Batch batch = new Batch()) {
            AppendResult first = batch.append(key(0), event("a", id(1), payload));
            batch.commit();

            assertThat(batch.append(key(0), event("a", id(1), payload))).isEqualTo(first);
            for (int at : new int[] {0, 8_191, 8_192, 16_384, 20_000}) {
                String changed = payload.substring(0, at) + "y" + payload.substring(at + 1);
                assertConflict(batch.append(key(0), event("a", id(1), changed)), id(1), "a", 0);
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void sameIdWithDifferentContent_isAConflict(RetryGap between) throws IOException {
        try (Batch batch = new Batch()) {
            NewEvent event = event("a", id(1), "x");
            batch.append(key(0), event("a", id(9), "before"));
            batch.append(key(0), event);
            batch.pass(between);
            byte[] other = {1};
            List<NewEvent> different = new ArrayList<>();
            different.add(event("b", id(1), "x"));
            different.add(event("a", id(1), "y"));
            different.add(copy(event, other, event.payload(), event.metadata()));
            different.add(copy(event, event.name(), event.payload(), other));
            for (NewEvent conflicting : different) {
                assertConflict(batch.append(key(0), conflicting), id(1), "a", 1);
            }
            PartitionKey otherKey =
                    new PartitionKey(99, key(0).leastSignificantBits()); // in the same partition
            assertConflict(batch.append(otherKey, event), id(1), "a", 1);
            batch.commit();
            assertThat(batch.watermark(0)).isEqualTo(2);
        }
    }

    /** A client without read permission must not learn that an id exists unless it appends. */
    @ParameterizedTest
    @EnumSource
    void restrictedClient_seesVersionConflictBeforeIdConflict(RetryGap between) throws IOException {
        try (Batch batch = new Batch()) {
            AppendResult first = batch.append(key(0), event("a", id(1), "x"));
            batch.pass(between);
            NewEvent probe = event("b", id(1), "x");
            NewEvent wrong = with(probe, new ExpectedVersion.Exactly(99), 555);

            assertThat(batch.appendReportingIdConflictLast(wrong))
                    .isEqualTo(
                            batch.append(
                                    key(0),
                                    with(
                                            event("b", id(2), "x"),
                                            new ExpectedVersion.Exactly(99),
                                            555)));
            assertConflict(batch.append(key(0), wrong), id(1), "a", 0);
            assertConflict(batch.appendReportingIdConflictLast(probe), id(1), "a", 0);
            NewEvent repeat = with(event("a", id(1), "x"), new ExpectedVersion.Exactly(99), 555);
            assertThat(batch.appendReportingIdConflictLast(repeat)).isEqualTo(first);
            batch.commit();
            assertThat(batch.watermark(0)).isEqualTo(1);
        }
    }

    @ParameterizedTest
    @EnumSource
    void retriedTransaction_conflictsUnlessAllEventsMatch(RetryGap between) throws IOException {
        try (Batch batch = new Batch()) {
            NewEvent[] events = {event("a", id(1), "1"), event("b", "2"), event("a", id(3), "3")};
            AppendResult first = batch.append(key(0), events);
            batch.append(key(0), event("c", id(4), "4"));
            batch.pass(between);
            assertThat(batch.append(key(0), events)).isEqualTo(first);

            NewEvent fresh = event("d", id(5), "5");
            assertConflict(batch.append(key(0), events[0], events[1]), id(1), "a", 0);
            assertConflict(
                    batch.append(key(0), events[0], events[1], events[2], fresh), id(1), "a", 0);
            assertConflict(batch.append(key(0), events[2], events[1], events[0]), id(3), "a", 1);
            assertConflict(batch.append(key(0), fresh, event("c", id(4), "4")), id(4), "c", 0);
            assertConflict(batch.append(key(0), event("c", id(4), "4"), fresh), id(4), "c", 0);
            assertConflict(
                    batch.append(key(0), events[0], events[1], event("a", id(3), "other")),
                    id(1),
                    "a",
                    0);
            batch.commit();
            assertThat(batch.watermark(0)).as("nothing of these was written").isEqualTo(4);
        }
    }

    @ParameterizedTest
    @EnumSource
    void retryOfOneEventOfATransaction_returnsThatEventsResult(RetryGap between)
            throws IOException {
        try (Batch batch = new Batch()) {
            batch.append(key(0), event("z", "zero"));
            AppendResult.Appended first =
                    (AppendResult.Appended)
                            batch.append(key(0), event("a", id(1), "1"), event("a", id(2), "2"));
            batch.pass(between);
            assertThat(batch.append(key(0), event("a", id(2), "2")))
                    .isEqualTo(
                            new AppendResult.Appended(
                                    key(0), 0, 2, List.of(first.events().get(1))));
        }
    }

    @ParameterizedTest
    @EnumSource
    void sameIdInTwoPartitions_storesTwoEvents(RetryGap between) throws IOException {
        try (Batch batch = new Batch()) {
            AppendResult first = batch.append(key(0), event("a", id(1), "0"));
            AppendResult second = batch.append(key(1), event("a", id(1), "1"));
            assertThat(second).isInstanceOf(AppendResult.Appended.class);
            batch.pass(between);
            assertThat(batch.append(key(0), event("a", id(1), "0"))).isEqualTo(first);
            assertThat(batch.append(key(1), event("a", id(1), "1"))).isEqualTo(second);
            assertConflict(batch.append(key(0), event("a", id(1), "1")), id(1), "a", 0);
        }
    }

    @ParameterizedTest
    @EnumSource
    void sameIdTwiceInOneTransaction_isRejected(RetryGap between) throws IOException {
        try (Batch batch = new Batch()) {
            NewEvent stored = event("a", id(1), "1");
            batch.append(key(0), stored);
            batch.pass(between);
            for (NewEvent event : List.of(stored, event("a", id(2), "2"))) {
                AppendResult result = batch.append(key(0), event("c", "c"), event, event);
                assertThat(result).isInstanceOf(AppendResult.Refused.class);
                assertThat(((AppendResult.Refused) result).failure())
                        .isInstanceOf(Failure.InvalidArgument.class);
            }
            batch.commit();
            assertThat(batch.watermark(0)).isEqualTo(1);
        }
    }

    private static NewEvent with(NewEvent event, ExpectedVersion expected, long timestampMillis) {
        return new NewEvent(
                event.streamId(),
                event.name(),
                event.id(),
                expected,
                timestampMillis,
                event.payload(),
                event.metadata());
    }

    private static NewEvent copy(NewEvent event, byte[] name, byte[] payload, byte[] metadata) {
        @Nullable EventId id = event.id();
        return new NewEvent(
                event.streamId(),
                name,
                id,
                event.expectedVersion(),
                event.timestampMillis(),
                payload,
                metadata);
    }
}
