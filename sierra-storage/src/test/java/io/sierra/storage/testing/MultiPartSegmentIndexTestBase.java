package io.sierra.storage.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestStores;
import io.sierra.storage.index.IndexStatus;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.DiskFaultInjector;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** A store whose segments are indexed in several parts, and the stream versions it must have. */
public abstract class MultiPartSegmentIndexTestBase {
    protected static final int PART_EVENTS = 10;
    protected static final int PARTS = 8;
    protected static final int SEGMENT_EVENTS = PART_EVENTS * PARTS;
    public static final int MAX_STEPS = 10_000;
    protected static final String FIRST_SEGMENT = "buckets/00000/segments/0000000000";
    private static final StoreOptions OPTIONS =
            StoreOptions.defaults()
                    .withPartitioning(2, 1)
                    .withSegmentSizeBytes(64 << 20)
                    .withIndexBytes(8 << 20)
                    .withCacheBytes(0);

    public final Map<String, Long> versions = new HashMap<>();
    protected MemoryDevice disk = new MemoryDevice();
    protected FaultyDevice device = new FaultyDevice(disk);
    protected ManuallySteppedExecutors background = new ManuallySteppedExecutors(4);
    protected SegmentSizeThresholds lengths =
            new SegmentSizeThresholds(Long.MAX_VALUE, Long.MAX_VALUE, PART_EVENTS, PARTS);
    protected EventStore store;
    protected int appended;

    @BeforeEach
    protected void start() throws IOException {
        start(_ -> {});
    }

    protected final void start(Consumer<DiskFaultInjector> trouble) throws IOException {
        device = new FaultyDevice(disk);
        trouble.accept(device.faults());
        background = new ManuallySteppedExecutors(4);
        background.neverAllocate(); // a spare file would roll the first segment early
        store =
                TestStores.open(
                        device,
                        OPTIONS,
                        lengths,
                        background,
                        InstantSource.system(),
                        disk.hashCode());
    }

    @AfterEach
    protected void kill() {
        device.faults().crashAfter(0);
        try {
            store.close();
        } catch (IOException _) {
            // expected after the crash
        }
        disk = disk.crashLosingAllUnsynced();
    }

    /** Appends to old and new streams, each with its exact expected version. */
    protected void append(int events) {
        for (int i = 0; i < events; i++, appended++) {
            String stream = "größe-" + (appended % 3 == 0 ? appended % 7 : appended);
            AppendResult result = store.append(TestEventFactory.event(stream, "event " + appended));
            assertThat(result).isInstanceOf(AppendResult.Appended.class);
            versions.merge(stream, 0L, (last, _) -> last + 1);
        }
    }

    protected void appendAndSettle(int events) {
        for (int i = 0; i < events; i++) {
            append(1);
            assertThat(background.settle(MAX_STEPS)).isTrue();
        }
    }

    protected void check() throws IOException {
        for (Map.Entry<String, Long> stream : versions.entrySet()) {
            assertThat(store.streamVersion(StreamId.of(stream.getKey())))
                    .as(stream.getKey())
                    .isEqualTo(stream.getValue());
        }
        assertThat(TestStore.payloads(store, 0).size() + TestStore.payloads(store, 1).size())
                .isEqualTo(appended);
    }

    protected IndexStatus status() {
        return store.engine().bucket(0).status().index();
    }

    /** Returns the offset of a text in the first segment. */
    protected int offsetOf(String payload) throws IOException {
        byte[] bytes = AtomicFile.read(disk, TestStore.dataFile(0));
        return new String(bytes, StandardCharsets.ISO_8859_1).indexOf(payload);
    }
}
