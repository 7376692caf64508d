package io.sierra.storage;

import static io.sierra.storage.ExpiringStore.DELAY_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.io.Faults;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.read.EraseOrder;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ExpiryOrders;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.SharedThreads;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Expiry beside readers, other orders, damage and failures of the disk. */
@DisplayName("expiry under faults")
final class ExpiryFaultsTest {
    private static final String SENSOR = "t-größe-客户";
    private static final String NEW_FILE = ExpiringStore.BUCKET + "/erasing.evts";

    private static void append(ExpiringStore world, String stream, int count) {
        for (int i = 0; i < count; i++) {
            world.append(stream);
        }
    }

    private static void carryOut(ExpiringStore world) {
        try {
            world.carryOut();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Each rewrite joins runs that the scan's places and its file still have apart. */
    @ParameterizedTest(name = "backwards: {0}")
    @ValueSource(booleans = {false, true})
    void scan_besideRewrites_seesAllThatStays(boolean isBackwards) throws IOException {
        try (ExpiringStore world = new ExpiringStore(1, 1)) {
            List<Long> staying = new ArrayList<>();
            for (long sequence = 0; sequence < 300; sequence++) {
                world.append(sequence % 25 == 0 ? "order-1" : "t-" + sequence % 3);
                if (sequence % 25 == 0) staying.add(sequence);
            }
            world.trimAll("t-0");
            world.carryOut();
            world.trimAll("t-1");
            world.trimAll("t-2");
            List<Long> seen = new ArrayList<>();

            world.store.scanPartition(
                    0,
                    new ScanRange(0, 299, isBackwards),
                    Long.MAX_VALUE,
                    event -> {
                        seen.add(event.partitionSequence());
                        if (seen.size() == 2) carryOut(world);
                        return true;
                    });

            assertThat(isBackwards ? seen.reversed() : seen).isEqualTo(staying);
        }
    }

    @Test
    void eraseAndTrim_ofTheSameEvents_leaveTheRestErased() throws IOException {
        StreamId sensor = StreamId.of(SENSOR);
        try (ExpiringStore world = new ExpiringStore(1, 1)) {
            append(world, SENSOR, 10);
            world.store.erase(sensor, 2, 7);
            world.pass(DELAY_MILLIS / 2);
            world.trim(SENSOR, 5);
            world.pass(DELAY_MILLIS / 2);
            world.settle();
            world.pass(1_000);
            world.settle();
            world.restart();
            world.carryOut();

            List<String> seen = new ArrayList<>();
            world.store.scanStream(
                    sensor,
                    new ScanRange(0, Long.MAX_VALUE, /* isBackwards= */ false),
                    Long.MAX_VALUE,
                    event -> seen.add(event.streamVersion() + (event.isErased() ? " erased" : "")));
            assertThat(seen).containsExactly("5 erased", "6 erased", "7 erased", "8", "9");
        }
    }

    @Test
    void damage_holdsUpOnlyTheOrderForItsEvent_whichStaysHidden() throws IOException {
        try (ExpiringStore world = new ExpiringStore(1, 1)) {
            append(world, SENSOR, 20);
            append(world, "order-1", 200);
            world.settle();
            world.trimAll(SENSOR);
            world.trim("order-1", 1);
            world.device.flipBits(new SegmentId(0, 0, 0).dataFile(), 5_000, 1);

            for (int i = 0; i < 4; i++) {
                world.pass(DELAY_MILLIS);
                world.settle();
            }

            assertThat(world.store.eraseStatus(StreamId.of("order-1")).waiting()).isZero();
            assertThat(world.store.eraseStatus(StreamId.of(SENSOR)).problem()).contains("damage");
        }
    }

    @Test
    void failedNoteOfTheCatalogue_leavesNoNewFile() throws IOException {
        try (ExpiringStore world = new ExpiringStore(1, 1)) {
            append(world, SENSOR, 200);
            world.trim(SENSOR, 199);
            world.settle();
            world.device.faults().failAt(Faults.Operation.CREATE, ".expired-");

            world.pass(DELAY_MILLIS);
            world.background.stepRebuilding();

            assertThat(world.store.eraseStatus(null).problem()).isNotNull();
            assertThat(world.disk.exists(NEW_FILE)).isFalse();
            world.device.faults().heal();
            world.carryOut();
            world.compareAll();
        }
    }

    /** A stop waits for the step under way, and so do the other buckets. */
    @Test
    void prefixWithoutEvents_takesOneSegmentInAStep() throws IOException {
        try (ExpiringStore world = new ExpiringStore(1, 1)) {
            append(world, "order-1", 500);
            world.expire("t-", 0, 0);
            world.settle();
            world.pass(DELAY_MILLIS);

            world.background.stepRebuilding();
            int left = world.store.eraseStatus(null).segmentsLeft();
            world.background.stepRebuilding();

            assertThat(world.store.eraseStatus(null).segmentsLeft()).isEqualTo(left - 1);
        }
    }

    @Test
    void lifeStart_staysIfAnOlderOrderIsStoredLater() throws IOException {
        StreamId sensor = StreamId.of(SENSOR);
        PartitionKey key = sensor.defaultPartitionKey();
        try (ExpiringStore world = new ExpiringStore(1, 1)) {
            EventReader reader = world.store.reader();
            append(world, SENSOR, 2);
            EraseOrder slow =
                    Objects.requireNonNull(
                            ExpiryOrders.trimAll(
                                    reader, 0, sensor, key, reader.watermark(0), null, null));
            append(world, SENSOR, 1);
            world.trimAll(SENSOR);
            world.settle();

            world.store.append(slow.partitionKey(), List.of(slow.event()));

            assertThat(reader.lifeStart(sensor, key)).isEqualTo(3);
        }
    }

    @Test
    void scan_overManyHiddenEvents_leavesTheSharedThreads() throws IOException {
        ScanRange all = new ScanRange(0, Long.MAX_VALUE, /* isBackwards= */ false);
        try (EventStore store =
                EventStore.open(
                        new MemoryDevice(), StoreOptions.defaults().withPartitioning(1, 1))) {
            StreamId sensor = StreamId.of(SENSOR);
            NewEvent event =
                    new NewEvent(
                            sensor,
                            NewEvents.utf8("Measured"),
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

            assertThatThrownBy(
                            () -> SharedThreads.call(() -> store.scanPartition(0, all, 1, visitor)))
                    .isInstanceOf(SharedThreads.InArchiveException.class);
            SharedThreads.call(() -> store.scanStream(sensor, all, 1, visitor));
            store.scanPartition(0, all, 1, visitor);

            assertThat(seen).containsExactly(11_999L, 11_999L);
        }
    }
}
