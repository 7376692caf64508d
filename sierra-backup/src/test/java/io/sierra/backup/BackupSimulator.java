package io.sierra.backup;

import static io.sierra.storage.testing.CheckFindingRecorder.assertVerifies;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.repair.RepairExecutor;
import io.sierra.backup.repair.RepairPlan;
import io.sierra.backup.repair.RepairPlanner;
import io.sierra.backup.restore.DirectRestore;
import io.sierra.backup.restore.RestoreSettings;
import io.sierra.backup.restore.TombstoneLimit;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestStores;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.testing.FrameScanner;
import io.sierra.storage.testing.ManuallySteppedExecutors;
import io.sierra.storage.testing.RestoreModel;
import io.sierra.storage.testing.SimulationTrace;
import io.sierra.storage.testing.StoreModel;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;

/** Backs up a simulated store between its runs, and repairs and restores it from any backup. */
public final class BackupSimulator {
    private final RandomGenerator random;
    private final SimulationTrace trace;
    private final InstantSource clock;
    private final MemoryDevice target = new MemoryDevice();

    /** A copy of the backup target after each backup. */
    private final List<MemoryDevice> earlier = new ArrayList<>();

    private final List<BackupManifest> manifests = new ArrayList<>();

    BackupSimulator(RandomGenerator random, SimulationTrace trace, InstantSource clock) {
        this.random = random;
        this.trace = trace;
        this.clock = clock;
    }

    /** Backs up a closed, intact store, unless one of its buckets has no segment yet. */
    void make(MemoryDevice disk) throws IOException {
        if (!disk.exists(StoreMetadata.PATH)) {
            return;
        }
        try (StoreFiles files = StoreFiles.open(disk.copy())) {
            for (int id = 0; id < files.metadata().bucketCount(); id++) {
                if (files.segments(id).stream().noneMatch(SegmentFile::hasFrames)) {
                    return;
                }
            }
            try (BackupTarget backups =
                    BackupTarget.openOrCreate(target, files.metadata().storeId())) {
                manifests.add(Backup.create(files, backups, BackupListener.NONE, clock).manifest());
            }
        }
        assertThat(manifests.getLast().corruptions()).isEmpty();
        earlier.add(target.copy());
        trace.note("backup %d", manifests.size() - 1);
    }

    /** Corrupts frames of a sealed segment that a backup covers, and repairs them from it. */
    void corruptAndRepair(MemoryDevice disk) throws IOException {
        if (manifests.isEmpty()) {
            return;
        }
        int number = random.nextInt(manifests.size());
        List<BackupManifest.SegmentCopy> copies = manifests.get(number).segments();
        if (!corruptSegmentCopy(disk, copies.get(random.nextInt(copies.size())))) {
            return;
        }
        trace.note("repair from backup %d", number);
        try (BackupTarget backups = BackupTarget.open(earlier.get(number).copy());
                StoreFiles files = StoreFiles.open(disk)) {
            RepairPlan plan =
                    RepairPlanner.plan(files, Optional.of(backups), Optional.empty(), _ -> {});
            assertThat(plan.lost()).as("lost in spite of a backup: %s", plan.problems()).isEmpty();
            delete(
                    disk,
                    RepairExecutor.execute(
                            files,
                            plan,
                            clock.instant(),
                            RestoreSettings.DEFAULT,
                            BackupListener.NONE));
        }
        assertVerifies(disk);
    }

    private boolean corruptSegmentCopy(MemoryDevice disk, BackupManifest.SegmentCopy copy)
            throws IOException {
        SegmentFile segment =
                StoreFiles.open(disk).segments(copy.bucketId()).get(copy.segmentNumber());
        if (segment.kind() != SegmentFile.Kind.SEALED) {
            return false;
        }
        List<FrameScanner.Frame> frames =
                new FrameScanner(disk)
                        .of(segment.id()).stream()
                                .filter(frame ->
                                        frame.end()
                                                <= Math.min(copy.lengthBytes(), segment.dataEnd()))
                                .toList();
        boolean isCorrupt = false;
        for (int i = frames.isEmpty() ? 0 : random.nextInt(1, 4); i > 0; i--) {
            FrameScanner.Frame frame = frames.get(random.nextInt(frames.size()));
            long length =
                    random.nextBoolean() ? FrameReader.HEADER_BYTES : frame.end() - frame.start();
            trace.note("damage in %s of %s", frame, segment.id().dataFile());
            isCorrupt |=
                    disk.flipBits(
                            segment.id().dataFile(),
                            frame.start() + random.nextLong(length),
                            1 << i);
        }
        return isCorrupt;
    }

    private static void delete(Device disk, String path) throws IOException {
        try {
            disk.delete(path);
        } catch (IOException _) { // a directory that is not empty
            for (String name : disk.list(path)) {
                delete(disk, path + "/" + name);
            }
            disk.delete(path);
        }
    }

    /** Makes a last backup, restores a random backup, and checks it with {@link RestoreModel}. */
    void checkRestore(MemoryDevice disk, StoreOptions options, StoreModel model)
            throws IOException {
        make(disk);
        int number = random.nextInt(manifests.size());
        trace.note("restore of backup %d", number);
        MemoryDevice restored = new MemoryDevice();
        try (BackupTarget backups = BackupTarget.open(target)) {
            TombstoneLimit.set(backups, number % 2 == 0 ? 32 : 100_000);
            assertThat(
                            DirectRestore.restore(
                                    backups, manifests.get(number), restored, BackupListener.NONE))
                    .isEmpty();
        }
        assertVerifies(restored);
        try (EventStore store = open(restored, options);
                EventStore original = open(disk.copy(), options)) {
            for (BackupManifest.PartitionEnd end : manifests.get(number).partitions()) {
                int events = (int) end.events();
                compare(
                        store,
                        model.eventsIn(end.partitionId()).subList(0, events),
                        new RestoreModel(model, original, end.partitionId(), events));
            }
        }
    }

    private EventStore open(MemoryDevice device, StoreOptions options) throws IOException {
        return TestStores.open(
                device,
                options.withEraseDelayMillis(Integer.MAX_VALUE),
                SegmentSizeThresholds.DEFAULT,
                new ManuallySteppedExecutors(2),
                clock,
                /* seed= */ 0);
    }

    private static void compare(EventStore store, List<StoredEvent> all, RestoreModel expected)
            throws IOException {
        int partitionId = all.getFirst().partitionId();
        Map<String, StoredEvent> last = new HashMap<>();
        all.forEach(event -> last.put(event.streamId(), event));
        List<StoredEvent> found = new ArrayList<>();
        store.scanPartition(
                partitionId,
                0,
                all.size() - 1,
                Long.MAX_VALUE,
                event -> found.add(StoredEvent.of(event)));
        expected.check(found);
        last.remove(Tombstone.STREAM.toString());
        for (StoredEvent event : last.values()) {
            assertThat(
                            store.engine()
                                    .reader()
                                    .streamVersion(
                                            StreamId.of(event.streamId()),
                                            event.partitionKey(),
                                            store.engine().reader().watermark(partitionId)))
                    .as("restored head of %s", event.streamId())
                    .isEqualTo(event.streamVersion());
        }
    }
}
