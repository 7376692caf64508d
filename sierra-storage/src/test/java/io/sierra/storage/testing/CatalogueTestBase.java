package io.sierra.storage.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestStores;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.read.StreamNameRange;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** A store with one bucket, in which each append takes a quarter of a segment. */
public abstract class CatalogueTestBase {
    private static final int FAN_OUT = 2;
    private static final int MAX_STEPS = 1_000;
    protected static final String DIRECTORY = "buckets/00000/catalogue";
    protected static final StoreOptions OPTIONS = TestOptions.smallSegments(4, 1);

    protected final MemoryDevice disk = new MemoryDevice();
    private ManuallySteppedExecutors background = new ManuallySteppedExecutors(FAN_OUT);
    protected EventStore store;

    @BeforeEach
    protected void open() throws IOException {
        background = new ManuallySteppedExecutors(FAN_OUT);
        store =
                TestStores.open(
                        disk,
                        OPTIONS,
                        SegmentSizeThresholds.DEFAULT,
                        background,
                        InstantSource.system(),
                        1);
    }

    @AfterEach
    protected void close() throws IOException {
        store.close();
    }

    protected void settle() {
        assertThat(background.settle(MAX_STEPS)).isTrue();
    }

    /** Appends an event that takes a quarter of a segment. */
    protected void append(String stream, long timestampMillis) {
        NewEvent event =
                new NewEvent(
                        StreamId.of(stream),
                        TestEventFactory.utf8("name"),
                        null,
                        new ExpectedVersion.Any(),
                        timestampMillis,
                        new byte[(int) StoreOptions.MIN_SEGMENT_BYTES / 5],
                        new byte[0]);
        assertThat(store.append(event)).isInstanceOf(AppendResult.Appended.class);
        settle();
    }

    protected List<String> list(StreamNameRange range, int count) throws IOException {
        long[] ends = new long[OPTIONS.partitioning().partitionCount()];
        Arrays.setAll(ends, store.engine().reader()::watermark);
        return store.engine().reader().listStreams(range, count, ends).streams().stream()
                .map(stream -> stream.streamId() + ":" + stream.lastVersion())
                .toList();
    }

    protected void flip(String path, long offset) throws IOException {
        try (DeviceFile file = disk.open(path)) {
            ByteBuffer one = ByteBuffer.allocate(1);
            assertThat(file.read(one, offset)).isEqualTo(1);
            file.write(one.put(0, (byte) ~one.get(0)).flip(), offset);
        }
    }
}
