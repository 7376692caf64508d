package io.sierra.storage.testing;

import io.sierra.protocol.id.StreamId;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestStores;
import io.sierra.storage.archive.ArchiveGracePeriod;
import io.sierra.storage.archive.ArchiveOptions;
import io.sierra.storage.archive.ArchiveStatus;
import io.sierra.storage.archive.ColdStorageRoot;
import io.sierra.storage.engine.Archiver;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.DiskFaultInjector;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** A store in memory with two sealed segments, an archive, and clocks that a test advances. */
public final class ArchiveFixture implements AutoCloseable {
    /** A text that occurs only in the payloads of one stream, in the first segment. */
    public static final String SECRET = "secret of a person";

    private static final String MOUNT = "/mnt/archive";
    private static final String PERSON = "person";

    public final MemoryDevice disk = new MemoryDevice();
    public final List<String> payloads;
    public MemoryDevice archive;
    public DiskFaultInjector archiveFaults;
    public EventStore store;
    public Archiver archiver;
    public Instant now = Instant.parse("2026-01-01T00:00:00Z");

    private final Duration grace;
    private final Duration after;
    private ManuallySteppedExecutors background;
    private long nanos = System.nanoTime();
    private long seed;

    public ArchiveFixture(Duration grace) throws IOException {
        this(grace, /* after= */ Duration.ZERO);
    }

    public ArchiveFixture(Duration grace, Duration after) throws IOException {
        this.after = after;
        this.grace = grace;
        mountEmptyArchive();
        open();
        store.append(TestEventFactory.event(PERSON, SECRET));
        while (store.engine().bucket(0).status().segments() < 3) {
            store.append(TestEventFactory.event("order", "x".repeat(4_000)));
        }
        background.settle(500);
        payloads = TestStore.payloads(store, 0);
        now = now.plusSeconds(1);
    }

    /** Mounts an archive that contains only the marker file. */
    public void mountEmptyArchive() throws IOException {
        archive = new MemoryDevice();
        AtomicFile.write(archive, ColdStorageRoot.MARKER, new byte[0]);
        FaultyDevice faulty = new FaultyDevice(archive);
        archiveFaults = faulty.faults();
        disk.mount(MOUNT, faulty);
    }

    private void open() throws IOException {
        FaultyDevice device = new FaultyDevice(disk);
        StoreOptions options = TestOptions.smallSegments(1, 1).withEraseDelayMillis(0);
        background = new ManuallySteppedExecutors(2);
        store =
                TestStores.open(
                        device,
                        options,
                        SegmentSizeThresholds.DEFAULT,
                        background,
                        () -> now,
                        ++seed);
        background.settle(500);
        archiver =
                new Archiver(
                        store.engine(),
                        device,
                        new ArchiveOptions(MOUNT, after),
                        () -> now,
                        new ArchiveGracePeriod(grace, () -> nanos));
    }

    public void restart() throws IOException {
        store.close();
        open();
    }

    /** Advances only the monotonic clock. */
    public void advance(Duration duration) {
        nanos += duration.toNanos();
    }

    public ArchiveStatus runArchiver() {
        archiver.archiveDueSegments();
        return archiver.status();
    }

    /** Erases the events with {@link #SECRET}, without a compaction yet. */
    public void erase() throws IOException {
        store.erase(StreamId.of(PERSON), 0, Long.MAX_VALUE);
    }

    public void compact() throws IOException {
        for (int i = 0; i < 3; i++) {
            now = now.plusSeconds(2);
            store.engine().bucket(0).runMaintenance();
            background.settle(/* limit= */ 20);
        }
    }

    public boolean isLinked(int segmentNumber) throws IOException {
        return disk.linkTarget(TestStore.dataFile(segmentNumber)).isPresent();
    }

    /** Paths of the segment files in the archive. */
    public List<String> copies() throws IOException {
        return DiskContentSearcher.in(archive, "EVTS").stream().sorted().toList();
    }

    @Override
    public void close() throws IOException {
        store.close();
    }
}
