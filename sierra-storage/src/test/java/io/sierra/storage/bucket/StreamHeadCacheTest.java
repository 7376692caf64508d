package io.sierra.storage.bucket;

import static io.sierra.storage.testing.TestEventFactory.event;
import static io.sierra.storage.testing.TestStore.key;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.MonotonicTimestamp;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.read.NewTombstone;
import io.sierra.storage.testing.TestOptions;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Tests more streams than the stream head cache can hold: eight heads, in one set. */
final class StreamHeadCacheTest {
    private static final StoreOptions TINY_CACHE =
            TestOptions.smallSegments(2, 1).withCacheBytes(0);
    private static final int STREAMS = 100;

    private static ExpectedVersion before(long streamVersion) {
        return streamVersion == 0
                ? new ExpectedVersion.Empty()
                : new ExpectedVersion.Exactly(streamVersion - 1);
    }

    private static void assertAppends(BucketStore bucket, int stream, long version) {
        NewEvent event = event("stream-" + stream, before(version));
        assertThat(bucket.stageAppend(key(stream % 2), List.of(event), 1, 0))
                .as("version %d of stream %d", version, stream)
                .isInstanceOf(AppendResult.Appended.class);
        assertThat(bucket.stageAppend(key(stream % 2), List.of(event), 1, 0))
                .as("version %d of stream %d once more", version, stream)
                .isInstanceOf(AppendResult.Refused.class);
    }

    @Test
    void uncommittedStreamHeads_areNotEvictedFromAFullCache() throws IOException {
        try (TestStore disk = new TestStore(TINY_CACHE)) {
            BucketStore bucket = disk.bucket();
            for (int batch = 0; batch < 3; batch++) {
                for (int round = 0; round < 3; round++) {
                    for (int stream = 0; stream < STREAMS; stream++) {
                        assertAppends(bucket, stream, batch * 3L + round);
                    }
                }
                disk.commit();
            }
        }
    }

    @Test
    void evictedHeads_areReadFromTheIndexes() throws IOException {
        try (TestStore disk = new TestStore(TINY_CACHE)) {
            for (int round = 0; round < 8; round++) {
                for (int stream = 0; stream < STREAMS; stream++) {
                    assertAppends(disk.bucket(), stream, round);
                    disk.commit();
                }
            }
            BucketStatus status = disk.bucket().status();
            assertThat(status.headMisses()).isGreaterThan(7 * STREAMS);
            assertThat(status.segments()).isGreaterThan(1);
            disk.restart();
            for (int stream = 0; stream < STREAMS; stream++) {
                assertAppends(disk.bucket(), stream, 8);
            }
        }
    }

    @Test
    void xaddTimestamps_neverDecrease_evenAfterCacheEviction() throws IOException {
        try (TestStore disk = new TestStore(TINY_CACHE)) {
            for (int stream = 0; stream < STREAMS; stream++) {
                assertTime(disk, stream, MonotonicTimestamp.at(1_000 + stream), 0, 1_000 + stream);
            }
            for (int round = 0; round < 8; round++) {
                for (int stream = 0; stream < STREAMS; stream++) {
                    assertThat(stageAt(disk, stream, MonotonicTimestamp.at(999 + stream), 0))
                            .isEqualTo(new AppendResult.Refused(MonotonicTimestamp.TOO_EARLY));
                    assertTime(disk, stream, MonotonicTimestamp.NOW, 5, 1_000 + stream);
                }
                disk.commit();
            }
            assertThat(disk.bucket().status().segments()).isGreaterThan(1);

            disk.restart();
            for (int stream = 0; stream < STREAMS; stream++) {
                assertTime(
                        disk,
                        stream,
                        MonotonicTimestamp.NOW,
                        1_050,
                        Math.max(1_050, 1_000 + stream));
            }
        }
    }

    @Test
    void uncommittedDeletion_makesTheStreamEmptyForLaterAppends() throws IOException {
        try (TestStore disk = new TestStore(TINY_CACHE)) {
            BucketStore bucket = disk.bucket();
            assertAppends(bucket, 0, 0);
            disk.commit();
            StreamId stream = StreamId.of("stream-0");
            NewTombstone order =
                    Objects.requireNonNull(
                            ExpiryTombstoneFactory.createTrimAll(
                                    disk.store().engine().reader(),
                                    0,
                                    stream,
                                    key(0),
                                    1,
                                    null,
                                    null));
            List<NewEvent> ifExists = List.of(event("stream-0", ExpectedVersion.exists()));
            List<NewEvent> ifEmpty = List.of(event("stream-0", ExpectedVersion.empty()));

            assertThat(bucket.stageAppend(order.partitionKey(), List.of(order.event()), 1, 0))
                    .isInstanceOf(AppendResult.Appended.class);

            assertThat(bucket.stageAppend(key(0), ifExists, 1, 0))
                    .isInstanceOf(AppendResult.Refused.class);
            assertThat(bucket.stageAppend(key(0), ifEmpty, 1, 0))
                    .isInstanceOf(AppendResult.Appended.class);
            assertThat(bucket.stageAppend(key(0), ifExists, 1, 0))
                    .isInstanceOf(AppendResult.Appended.class);
        }
    }

    private static void assertTime(
            TestStore disk, int stream, long time, long nowMillis, long expected) {
        assertThat(stageAt(disk, stream, time, nowMillis))
                .isInstanceOfSatisfying(
                        AppendResult.Appended.class,
                        appended ->
                                assertThat(appended.events().getFirst().timestampMillis())
                                        .isEqualTo(expected));
    }

    private static AppendResult stageAt(TestStore disk, int stream, long time, long nowMillis) {
        byte[] none = {};
        NewEvent event =
                new NewEvent(
                        StreamId.of("stream-" + stream),
                        none,
                        null,
                        ExpectedVersion.any(),
                        time,
                        new byte[100],
                        none);
        return disk.bucket().stageAppend(key(stream % 2), List.of(event), 1, nowMillis);
    }

    @Test
    void cachedHeads_needNoIndexLookup() throws IOException {
        try (TestStore disk = new TestStore(TINY_CACHE)) {
            for (int round = 0; round < 5; round++) {
                for (int stream = 0; stream < 8; stream++) {
                    assertAppends(disk.bucket(), stream, round);
                }
                disk.commit();
            }
            assertThat(disk.bucket().status().headMisses()).isEqualTo(8);
        }
    }

    @Test
    void committedHeads_areEvictedForOtherStreams() throws IOException {
        try (TestStore disk = new TestStore(TINY_CACHE)) {
            for (int first = 0; first < 24; first += 8) {
                for (int round = 0; round < 5; round++) {
                    for (int stream = first; stream < first + 8; stream++) {
                        assertAppends(disk.bucket(), stream, round);
                    }
                    disk.commit();
                }
            }
            assertThat(disk.bucket().status().headMisses()).isEqualTo(24);
        }
    }
}
