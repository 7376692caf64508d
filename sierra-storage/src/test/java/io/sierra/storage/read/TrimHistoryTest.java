package io.sierra.storage.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.event.MonotonicTimestamp;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.CurrentVersion;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TrimTombstoneMetadata;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.testing.ExpiryFixture;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestOptions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests reads at a fixed watermark, and what tombstones record about the removed events. */
final class TrimHistoryTest {
    private static final String NAME = "größe-客户";
    private static final StreamId STREAM = StreamId.of(NAME);
    private static final PartitionKey KEY = STREAM.defaultPartitionKey();

    private final ExpiryFixture disk = new ExpiryFixture(1, /* seed= */ 1);

    TrimHistoryTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        disk.close();
    }

    private AppendResult append(long timestamp) {
        disk.settle();
        return disk.store.append(
                new NewEvent(
                        STREAM,
                        TestEventFactory.utf8("Measured"),
                        null,
                        ExpectedVersion.any(),
                        timestamp,
                        new byte[0],
                        new byte[0]));
    }

    private void appendAll(long... timestamps) {
        for (long timestamp : timestamps) {
            assertThat(append(timestamp)).isInstanceOf(AppendResult.Appended.class);
        }
    }

    private long watermark() {
        return disk.store.engine().reader().watermark(0);
    }

    private NewTombstone trim(long before) throws IOException {
        return Objects.requireNonNull(
                ExpiryTombstoneFactory.createTrim(
                        disk.store.engine().reader(),
                        0,
                        STREAM,
                        KEY,
                        watermark(),
                        before,
                        null,
                        null));
    }

    private void store(NewEvent tombstone) {
        disk.settle();
        assertThat(disk.store.append(Tombstone.partitionKeyOf(0), List.of(tombstone)))
                .isInstanceOf(AppendResult.Appended.class);
    }

    private long latestTrimmed() throws IOException {
        return disk.store
                .engine()
                .reader()
                .latestTrimMetadata(STREAM, KEY, watermark())
                .latestMillis();
    }

    private List<Long> versionsAt(long watermark, boolean isBackwards) throws IOException {
        List<Long> versions = new ArrayList<>();
        disk.store
                .engine()
                .reader()
                .scanStream(
                        STREAM,
                        KEY,
                        new ScanRange(0, Long.MAX_VALUE, isBackwards),
                        100,
                        watermark,
                        event -> versions.add(event.streamVersion()));
        return versions;
    }

    @Test
    void read_ignoresTrimsAboveItsWatermark() throws IOException {
        List<Long> watermarks = new ArrayList<>();
        for (int version = 0; version < 20; version++) {
            appendAll(1);
            disk.store.trim(STREAM, version);
            watermarks.add(watermark());
        }
        disk.store.trimAll(STREAM);
        store(ExpiryTombstoneFactory.createPrefixExpiry(0, "", List.of(), 0, watermark()));

        EventReader reader = disk.store.engine().reader();
        for (int version = 0; version < 20; version++) {
            long watermark = watermarks.get(version);
            assertThat(versionsAt(watermark, /* isBackwards= */ false))
                    .containsExactly((long) version);
            assertThat(versionsAt(watermark, /* isBackwards= */ true))
                    .containsExactly((long) version);
            assertThat(reader.hasStream(STREAM, new long[] {watermark})).isTrue();
            assertThat(reader.generationStartVersion(STREAM, KEY, watermark)).isZero();
            List<String> streams = new ArrayList<>();
            reader.scanPartition(
                    0,
                    0,
                    Long.MAX_VALUE,
                    100,
                    watermark,
                    event -> streams.add(StoredEvent.of(event).streamId()));
            assertThat(streams).containsOnlyOnce(NAME);
        }
        assertThat(versionsAt(watermark(), /* isBackwards= */ false)).isEmpty();
        assertThat(reader.generationStartVersion(STREAM, KEY, watermark())).isEqualTo(20);
    }

    @Test
    void latestTrimmedTimestamp_survivesCompactionAndRestart() throws IOException {
        appendAll(1_000, 9_000, 3_000, 4_000, 9_500);
        assertThat(latestTrimmed()).isEqualTo(TrimTombstoneMetadata.UNKNOWN);
        store(trim(3).event());
        assertThat(latestTrimmed()).isEqualTo(9_000);
        store(trim(4).event());
        disk.compactAll();
        disk.restart();

        assertThat(latestTrimmed()).isEqualTo(9_000);
        disk.verify();
    }

    @Test
    void latestTrimmedTime_includesTombstonesThatWereCreatedConcurrently() throws IOException {
        appendAll(1_000, 2_000, 3_000, 4_000);
        NewTombstone smallest = trim(1);
        NewTombstone small = trim(2);
        store(trim(4).event());
        store(smallest.event());
        store(small.event());

        assertThat(latestTrimmed()).isEqualTo(4_000);
    }

    @Test
    void latestTrimmedTime_includesPrefixTombstonesThatCoverTheStream() throws IOException {
        appendAll(1_000);
        store(
                ExpiryTombstoneFactory.createPrefixExpiry(
                        0,
                        "grö",
                        List.of(NAME),
                        0,
                        1,
                        new TrimTombstoneMetadata(7_000, -1, /* isByAge= */ false)));
        store(
                ExpiryTombstoneFactory.createPrefixExpiry(
                        0,
                        "other",
                        List.of(),
                        0,
                        1,
                        new TrimTombstoneMetadata(8_000, -1, /* isByAge= */ false)));
        assertThat(latestTrimmed()).isEqualTo(TrimTombstoneMetadata.UNKNOWN);

        store(
                ExpiryTombstoneFactory.createPrefixExpiry(
                        0,
                        "größe-客",
                        List.of(),
                        0,
                        1,
                        new TrimTombstoneMetadata(1_000, -1, /* isByAge= */ false)));
        assertThat(latestTrimmed()).isEqualTo(1_000);
    }

    @Test
    void trim_rejectsAVersionBeyondTheEnd() throws IOException {
        appendAll(1_800_000_000_000L);

        assertThatThrownBy(() -> disk.store.trim(STREAM, 2))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("beyond the end of the stream");
        assertThat(disk.store.trim(STREAM, 1)).isEqualTo(1);
    }

    @Test
    void xaddTimestamp_doesNotDecrease_afterAnEmptiedStreamIsCompacted() throws IOException {
        long future = 1_900_000_000_000L;
        appendAll(future);
        disk.store.trim(STREAM, 1);
        disk.compactAll();
        disk.restart();

        var entry = (AppendResult.Appended) append(MonotonicTimestamp.NOW);
        assertThat(entry.events().getFirst().timestampMillis()).isEqualTo(future);
    }

    @Test
    void deletion_removesAnEventThatIsAppendedBeforeItsTombstone() throws IOException {
        appendAll(1_000);
        StreamTrimOperation trim = new StreamTrimOperation(STREAM, KEY, /* id= */ null);
        List<Long> checkedVersions = new ArrayList<>();
        StreamTrimOperation.appendTombstone(
                () ->
                        trim.createTrimAll(
                                disk.store.engine().reader(), 0, watermark(), /* user= */ null),
                (tombstone, checks) -> {
                    assertThat(checks)
                            .extracting(StreamCheck::expectedVersion)
                            .containsExactly(ExpectedVersion.at(tombstone.lastVersion()));
                    checkedVersions.add(tombstone.lastVersion());
                    if (checkedVersions.size() > 1) {
                        return disk.store.append(
                                tombstone.partitionKey(), List.of(tombstone.event()));
                    }
                    appendAll(2_000);
                    return new AppendResult.Refused(
                            new Failure.WrongExpectedVersion(
                                    STREAM, KEY, ExpectedVersion.at(0), new CurrentVersion(1)));
                });

        assertThat(checkedVersions).containsExactly(0L, 1L);
        assertThat(versionsAt(watermark(), /* isBackwards= */ false)).isEmpty();
    }

    @Test
    void embeddedDeletion_leavesNoEventThatPrecedesItsTombstone() throws Exception {
        try (EventStore store =
                EventStore.open(new MemoryDevice(), TestOptions.smallSegments(1, 1))) {
            for (int i = 0; i < 100; i++) {
                String cart = "cart-" + i;
                store.append(TestEventFactory.event(cart, "first"));
                Thread writer =
                        Thread.ofPlatform()
                                .start(() -> store.append(TestEventFactory.event(cart, "second")));
                store.trimAll(StreamId.of(cart));
                writer.join();

                long last = store.engine().reader().watermark(0) - 1;
                List<Long> left = new ArrayList<>();
                store.scanStream(
                        StreamId.of(cart),
                        0,
                        Long.MAX_VALUE,
                        10,
                        event -> left.add(event.partitionSequence()));
                assertThat(left).isSubsetOf(last);
            }
        }
    }

    @Test
    void embeddedTrim_keepsTheLatestCheckpoint_andRejectsReservedStreams() throws IOException {
        StreamId processor = StreamId.of("$processor-mail");
        for (int i = 0; i < 3; i++) {
            disk.store.append(
                    new NewEvent(
                            processor,
                            TestEventFactory.utf8("ProcessorChanged"),
                            null,
                            ExpectedVersion.any(),
                            NewEvent.NOW,
                            new byte[0],
                            new byte[0]));
        }

        assertThat(disk.store.trim(processor, 3)).isEqualTo(2);
        assertThatThrownBy(() -> disk.store.trimAll(processor)).hasMessageContaining("KEEP 1");
        assertThatThrownBy(() -> disk.store.trim(SystemStreams.USERS, 1))
                .hasMessageContaining("reserved");
    }
}
