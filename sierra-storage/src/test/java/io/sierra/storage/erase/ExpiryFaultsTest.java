package io.sierra.storage.erase;

import static io.sierra.storage.testing.ExpiryFixture.DELAY_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.io.DiskFaultInjector;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.read.NewTombstone;
import io.sierra.storage.read.ReaderPoolGuard;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.testing.ExpiryFixture;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests expiry together with concurrent readers, erasures, corruption and disk failures. */
final class ExpiryFaultsTest {
    private static final String SENSOR = "t-größe-客户";
    private static final String NEW_FILE = ExpiryFixture.BUCKET + "/erasing.evts";

    private static void append(ExpiryFixture fixture, String stream, int count) {
        for (int i = 0; i < count; i++) {
            fixture.append(stream);
        }
    }

    private static void compactAll(ExpiryFixture fixture) {
        try {
            fixture.compactAll();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Compaction merges expired runs that are still separate in the scan's open file. */
    @ParameterizedTest(name = "backwards: {0}")
    @ValueSource(booleans = {false, true})
    @SystemTest
    void scan_duringCompaction_returnsAllSurvivingEvents(boolean isBackwards) throws IOException {
        try (ExpiryFixture fixture = new ExpiryFixture(1, 1)) {
            List<Long> staying = new ArrayList<>();
            for (long sequence = 0; sequence < 300; sequence++) {
                fixture.append(sequence % 25 == 0 ? "order-1" : "t-" + sequence % 3);
                if (sequence % 25 == 0) staying.add(sequence);
            }
            fixture.trimAll("t-0");
            fixture.compactAll();
            fixture.trimAll("t-1");
            fixture.trimAll("t-2");
            List<Long> seen = new ArrayList<>();

            fixture.store.scanPartition(
                    0,
                    new ScanRange(0, 299, isBackwards),
                    Long.MAX_VALUE,
                    event -> {
                        seen.add(event.partitionSequence());
                        if (seen.size() == 2) compactAll(fixture);
                        return true;
                    });

            assertThat(isBackwards ? seen.reversed() : seen).isEqualTo(staying);
        }
    }

    @Test
    void eraseAndTrimOfOverlappingRanges_leaveTheSurvivorsErased() throws IOException {
        StreamId sensor = StreamId.of(SENSOR);
        try (ExpiryFixture fixture = new ExpiryFixture(1, 1)) {
            append(fixture, SENSOR, 10);
            fixture.store.erase(sensor, 2, 7);
            fixture.pass(DELAY_MILLIS / 2);
            fixture.trim(SENSOR, 5);
            fixture.pass(DELAY_MILLIS / 2);
            fixture.settle();
            fixture.pass(1_000);
            fixture.settle();
            fixture.restart();
            fixture.compactAll();

            List<String> seen = new ArrayList<>();
            fixture.store.scanStream(
                    sensor,
                    new ScanRange(0, Long.MAX_VALUE, /* isBackwards= */ false),
                    Long.MAX_VALUE,
                    event -> seen.add(event.streamVersion() + (event.isErased() ? " erased" : "")));
            assertThat(seen).containsExactly("5 erased", "6 erased", "7 erased", "8", "9");
        }
    }

    @Test
    void corruption_blocksOnlyTheTombstoneOfTheAffectedStream() throws IOException {
        try (ExpiryFixture fixture = new ExpiryFixture(1, 1)) {
            append(fixture, SENSOR, 20);
            append(fixture, "order-1", 200);
            fixture.settle();
            fixture.trimAll(SENSOR);
            fixture.trim("order-1", 1);
            fixture.device.flipBits(new SegmentId(0, 0, 0).dataFile(), 5_000, 1);

            for (int i = 0; i < 4; i++) {
                fixture.pass(DELAY_MILLIS);
                fixture.settle();
            }

            assertThat(fixture.store.eraseStatus(StreamId.of("order-1")).waiting()).isZero();
            assertThat(fixture.store.eraseStatus(StreamId.of(SENSOR)).problem()).contains("damage");
        }
    }

    @Test
    void failedCatalogueUpdate_deletesTheTemporarySegmentFile() throws IOException {
        try (ExpiryFixture fixture = new ExpiryFixture(1, 1)) {
            append(fixture, SENSOR, 200);
            fixture.trim(SENSOR, 199);
            fixture.settle();
            fixture.device.faults().failAt(DiskFaultInjector.Operation.CREATE, ".expired-");

            fixture.pass(DELAY_MILLIS);
            fixture.background.stepRebuilding();

            assertThat(fixture.store.eraseStatus(null).problem()).isNotNull();
            assertThat(fixture.disk.exists(NEW_FILE)).isFalse();
            fixture.device.faults().heal();
            fixture.compactAll();
            fixture.compareAll();
        }
    }

    /** Shutdown and other buckets wait for the current step, so a step must be short. */
    @Test
    void compactionStep_scansOnlyOneSegmentEvenIfNothingMatches() throws IOException {
        try (ExpiryFixture fixture = new ExpiryFixture(1, 1)) {
            append(fixture, "order-1", 500);
            fixture.expire("t-", 0, 0);
            fixture.settle();
            fixture.pass(DELAY_MILLIS);

            fixture.background.stepRebuilding();
            int left = fixture.store.eraseStatus(null).segmentsLeft();
            fixture.background.stepRebuilding();

            assertThat(fixture.store.eraseStatus(null).segmentsLeft()).isEqualTo(left - 1);
        }
    }

    @Test
    void outOfOrderDeletion_doesNotMoveTheStreamGenerationStart() throws IOException {
        StreamId sensor = StreamId.of(SENSOR);
        PartitionKey key = sensor.defaultPartitionKey();
        try (ExpiryFixture fixture = new ExpiryFixture(1, 1)) {
            EventReader reader = fixture.store.engine().reader();
            append(fixture, SENSOR, 2);
            NewTombstone slow =
                    Objects.requireNonNull(
                            ExpiryTombstoneFactory.createTrimAll(
                                    reader, 0, sensor, key, reader.watermark(0), null, null));
            append(fixture, SENSOR, 1);
            fixture.trimAll(SENSOR);
            fixture.settle();

            fixture.store.append(slow.partitionKey(), List.of(slow.event()));

            assertThat(reader.generationStartVersion(sensor, key, Long.MAX_VALUE)).isEqualTo(3);
        }
    }

    @Test
    void scanOverManyTrimmedEvents_isMovedOffTheSharedReaderThreads() throws IOException {
        ScanRange all = new ScanRange(0, Long.MAX_VALUE, /* isBackwards= */ false);
        try (EventStore store =
                EventStore.open(
                        new MemoryDevice(), StoreOptions.defaults().withPartitioning(1, 1))) {
            StreamId sensor = StreamId.of(SENSOR);
            NewEvent event =
                    new NewEvent(
                            sensor,
                            TestEventFactory.utf8("Measured"),
                            null,
                            ExpectedVersion.any(),
                            NewEvent.NOW,
                            new byte[0],
                            new byte[0]);
            for (int i = 0; i < 12; i++) {
                store.append(sensor.defaultPartitionKey(), Collections.nCopies(1_000, event));
            }
            store.trim(sensor, 11_999);
            List<Long> seen = new ArrayList<>();
            EventVisitor visitor = found -> seen.add(found.partitionSequence());

            assertThatThrownBy(() ->
                            ReaderPoolGuard.callWithoutColdStorage(
                                    () -> store.scanPartition(0, all, 1, visitor)))
                    .isInstanceOf(ReaderPoolGuard.InArchiveException.class);
            ReaderPoolGuard.callWithoutColdStorage(() -> store.scanStream(sensor, all, 1, visitor));
            store.scanPartition(0, all, 1, visitor);

            assertThat(seen).containsExactly(11_999L, 11_999L);
        }
    }
}
