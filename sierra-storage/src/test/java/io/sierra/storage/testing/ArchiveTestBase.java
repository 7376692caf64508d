package io.sierra.storage.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestStores;
import io.sierra.storage.archive.ArchiveGracePeriod;
import io.sierra.storage.archive.ArchiveOptions;
import io.sierra.storage.archive.ArchiveStatus;
import io.sierra.storage.archive.ColdStorageRoot;
import io.sierra.storage.engine.Archiver;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** A store with three segments, the older two of which are due for cold storage. */
public abstract class ArchiveTestBase {
    protected static final String MOUNT = "/mnt/größe";
    public static final String PERSON = "{客户}-person";
    public static final String ORDER = "{客户}-order";
    public static final String SECRET = "secret of a person ";
    public static final int EVENTS = 80;
    public static final int SETTLE_LIMIT = 500;
    public static final Duration AFTER = Duration.ofDays(90);
    private static final StoreOptions OPTIONS =
            TestOptions.smallSegments(1, 1).withEraseDelayMillis(0);

    protected MemoryDevice disk = new MemoryDevice();
    protected MemoryDevice archive = new MemoryDevice();
    protected FaultyDevice device = new FaultyDevice(disk);
    protected ManuallySteppedExecutors background = new ManuallySteppedExecutors(2);
    protected Instant now = Instant.parse("2026-01-01T00:00:00Z");
    private long seed;
    protected EventStore store;
    protected Archiver archiver;
    protected List<String> payloads;

    /** Fills three segments. Only the first has events of the {@link #PERSON} stream. */
    @BeforeEach
    protected void fill() throws IOException {
        AtomicFile.write(archive, ColdStorageRoot.MARKER, new byte[0]);
        disk.mount(MOUNT, archive);
        store = open();
        for (int i = 0; i < EVENTS; i++) {
            NewEvent event =
                    i < 3
                            ? TestEventFactory.event(PERSON, TestEventFactory.id(i), SECRET + i)
                            : TestEventFactory.event(ORDER, i + "x".repeat(4_000));
            assertThat(store.append(event)).isInstanceOf(AppendResult.Appended.class);
            background.settle(SETTLE_LIMIT);
        }
        payloads = TestStore.payloads(store, 0);
        archiver = newArchiver();
        now = now.plus(AFTER);
    }

    @AfterEach
    protected void close() {
        try {
            store.close();
        } catch (IOException e) {
            assertThat(device.faults().isRunning()).as(e.toString()).isFalse();
        }
    }

    private EventStore open() throws IOException {
        device = new FaultyDevice(disk);
        background = new ManuallySteppedExecutors(2);
        return TestStores.open(
                device, OPTIONS, SegmentSizeThresholds.DEFAULT, background, () -> now, ++seed);
    }

    private Archiver newArchiver() throws IOException {
        return new Archiver(
                store.engine(),
                device,
                new ArchiveOptions(MOUNT, AFTER),
                () -> now,
                new ArchiveGracePeriod(Duration.ZERO, System::nanoTime));
    }

    protected void start() throws IOException {
        store = open();
        background.settle(SETTLE_LIMIT);
        archiver = newArchiver();
    }

    protected ArchiveStatus move() {
        archiver.archiveDueSegments();
        return archiver.status();
    }

    protected List<String> copies() throws IOException {
        return DiskContentSearcher.in(archive, "EVTS");
    }
}
