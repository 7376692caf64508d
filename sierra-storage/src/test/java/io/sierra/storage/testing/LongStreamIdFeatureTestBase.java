package io.sierra.storage.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestStores;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.io.IOException;
import java.time.InstantSource;
import org.junit.jupiter.api.BeforeEach;

/** A closed store that has no long stream id yet. */
public abstract class LongStreamIdFeatureTestBase {
    protected static final StreamId SHORT = StreamId.of("größe".repeat(9) + "x");
    protected static final StreamId LONG = StreamId.of("客户客".repeat(28) + "户");
    private static final StoreOptions OPTIONS = TestOptions.smallSegments(1, 1);

    protected final MemoryDevice disk = new MemoryDevice();

    @BeforeEach
    protected void create() throws IOException {
        try (EventStore store = open(disk)) {
            assertThat(store.append(eventOf(SHORT))).isInstanceOf(AppendResult.Appended.class);
        }
    }

    protected static EventStore open(Device device) throws IOException {
        return TestStores.open(
                device,
                OPTIONS,
                SegmentSizeThresholds.DEFAULT,
                new ManuallySteppedExecutors(2),
                InstantSource.system(),
                /* seed= */ 1);
    }

    protected static NewEvent eventOf(StreamId streamId) {
        byte[] text = {'x'};
        return new NewEvent(
                streamId, text, null, new ExpectedVersion.Any(), NewEvent.NOW, text, text);
    }
}
