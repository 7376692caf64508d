package io.sierra.storage.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.EventStore;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestStores;
import io.sierra.storage.compaction.CompressionStatus;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/** A one-partition store with the zstd codec, whose background work runs only on request. */
public final class CompressionFixture implements AutoCloseable {
    public static final StoreOptions OPTIONS =
            TestOptions.smallSegments(1, 1).withEraseDelayMillis(0);
    public static final StreamId PERSON = StreamId.of("person");
    public static final String SECRET = "Erika Mustermann, Heidestrasse 17";
    public static final String FIRST = TestStore.dataFile(0);

    public final Device device;
    public final EventStore store;
    private final ManuallySteppedExecutors background = new ManuallySteppedExecutors(2);
    private Instant now = Instant.parse("2026-01-01T00:00:00Z");

    public CompressionFixture(Device device) throws IOException {
        this.device = device;
        this.store =
                TestStores.open(
                        device,
                        OPTIONS,
                        SegmentSizeThresholds.DEFAULT,
                        background,
                        () -> now,
                        /* seed= */ device.list("").size());
        store.setSegmentCodec(SegmentCodec.ZSTD);
    }

    /** Returns a closed store whose first segment is compressed. */
    public static Device compressedStore() throws IOException {
        try (CompressionFixture fixture = new CompressionFixture(new MemoryDevice())) {
            fixture.fill();
            assertThat(fixture.compress().compressedSegments()).isOne();
            return fixture.device;
        }
    }

    /** Fills most of a segment with orders and with pairs of events that contain the secret. */
    public void fill() throws IOException {
        RandomGenerator random = new SplittableRandom(1);
        for (int i = 0; i < 300; i++) {
            boolean isPersonal = i % 6 < 2;
            append(
                    isPersonal ? PERSON.toString() : "order-" + i % 7,
                    "{\"customer\":\"%s\",\"currency\":\"EUR\",\"channel\":\"web\",\"delivery\":\"parcel locker\",\"total_cents\":%d}"
                            .formatted(isPersonal ? SECRET : "guest", random.nextInt()));
        }
        seal();
    }

    public void append(String stream, String payload) {
        assertThat(store.append(TestEventFactory.event(stream, payload)))
                .isInstanceOf(AppendResult.Appended.class);
    }

    /** Seals the open segment and one more, which makes the former due for compression. */
    public void seal() throws IOException {
        for (int i = 0; i < 2; i++) {
            append("last", "of its segment");
            store.engine()
                    .bucket(0)
                    .requestSegmentRoll(store.engine().bucket(0).status().segments() - 1);
            maintain();
        }
    }

    /** Lets time pass, and runs all background work but compression. */
    public void maintain() throws IOException {
        for (int i = 0; i < 4; i++) {
            now = now.plusSeconds(3_600);
            store.engine().bucket(0).runMaintenance();
            var _ = background.settle(100);
        }
    }

    public CompressionStatus compress() throws IOException {
        for (int steps = 0; store.engine().compressNextSegment(); steps++) {
            assertThat(steps).isLessThan(20);
        }
        return store.engine().compressionStatus();
    }

    public List<String> payloads() throws IOException {
        return TestStore.payloads(store, 0);
    }

    public static boolean isCompressed(Device device, int segment) throws IOException {
        try (DeviceFile file = device.openForReading(TestStore.dataFile(segment))) {
            return file.compressedSegment() != null;
        }
    }

    /** Returns the physical bytes of the first segment. */
    public static byte[] storedBytes(Device device) throws IOException {
        try (DeviceFile file = device.openForReading(FIRST)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) file.physicalFile().size());
            file.physicalFile().read(bytes, 0);
            return bytes.array();
        }
    }

    public static void overwrite(Device device, long physicalOffset, byte... bytes)
            throws IOException {
        try (DeviceFile file = device.open(FIRST)) {
            file.write(ByteBuffer.wrap(bytes), physicalOffset);
        }
    }

    @Override
    public void close() throws IOException {
        store.close();
    }
}
