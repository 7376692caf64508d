package io.sierra.storage.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.erase.Expiry;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstonePayload;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.testing.ExpiryFixture;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestStore;
import io.sierra.storage.write.BackPressureCounts.Cause;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that a bucket attributes each {@link Failure.MailboxFull} to the right cause. */
final class BackPressureCountsTest {
    private static final AppendResult REJECTED =
            new AppendResult.Refused(new Failure.MailboxFull(0));

    @Test
    void appendRejectedByIndexBacklog_incrementsTheIndexingCounter() throws IOException {
        try (ExpiryFixture fixture = new ExpiryFixture(1, /* seed= */ 1)) {
            AppendResult result;
            do {
                result = fixture.store.append(TestEventFactory.event("stream", "payload"));
            } while (result instanceof AppendResult.Appended);

            assertThat(result).isEqualTo(REJECTED);
            assertCountedOnce(fixture.store, Cause.INDEXING);
        }
    }

    @Test
    @SystemTest
    void trimRejectedByTombstoneBacklog_incrementsTheTombstoneCounter() throws IOException {
        try (ExpiryFixture fixture = new ExpiryFixture(1, /* seed= */ 1)) {
            NewEvent tombstone =
                    ExpiryTombstoneFactory.createPrefixExpiry(0, "stream", List.of(), 0, 1);
            for (int i = 0; i < 90_000; i++) {
                fixture.store
                        .engine()
                        .bucket(0)
                        .applyTombstoneEarly(0, i, 0, trimPayload(StreamId.of("stream-" + i)));
            }

            assertThat(fixture.store.append(Tombstone.partitionKeyOf(0), List.of(tombstone)))
                    .isEqualTo(REJECTED);
            assertCountedOnce(fixture.store, Cause.TOMBSTONES);
        }
    }

    private static byte[] trimPayload(StreamId stream) {
        Expiry trim = new Expiry.Trim(/* isAll= */ false, /* snapshotsEnd= */ 0);
        Tombstone tombstone = new Tombstone(0, 0, 0, 0, stream, 0, 0, 0, 0, trim);
        return TombstonePayload.encode(tombstone, TestStore.key(0), /* user= */ null);
    }

    private static void assertCountedOnce(EventStore store, Cause expected) {
        BackPressureCounts total = new BackPressureCounts();
        total.add(store.engine().buckets().getFirst().backPressureCounts());
        for (Cause cause : Cause.values()) {
            assertThat(total.get(cause)).as("%s", cause).isEqualTo(cause == expected ? 1 : 0);
        }
    }
}
