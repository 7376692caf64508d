package io.sierra.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.backup.Backup;
import io.sierra.storage.backup.BackupListener;
import io.sierra.storage.backup.BackupTarget;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.bucket.SegmentLengths;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.repair.MetaPatcher;
import io.sierra.storage.segment.EncodedEntry;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that the long-id feature is enabled before a store holds its first long stream id. */
final class LongStreamIdFeatureTest {
    private static final StreamId SHORT = StreamId.of("größe".repeat(9) + "x");
    private static final StreamId LONG = StreamId.of("客户客".repeat(28) + "户");
    private static final StoreOptions OPTIONS = TestOptions.smallSegments(1, 1);

    private final MemoryDevice disk = new MemoryDevice();

    @BeforeEach
    void create() throws IOException {
        try (EventStore store = open(disk)) {
            assertThat(store.append(eventOf(SHORT))).isInstanceOf(AppendResult.Appended.class);
        }
    }

    private static EventStore open(Device device) throws IOException {
        return EventStore.open(
                device,
                OPTIONS,
                SegmentLengths.DEFAULT,
                new ManuallySteppedExecutors(2),
                InstantSource.system(),
                /* seed= */ 1);
    }

    private static NewEvent eventOf(StreamId streamId) {
        byte[] text = {'x'};
        return new NewEvent(
                streamId, text, null, new ExpectedVersion.Any(), NewEvent.NOW, text, text);
    }

    private static boolean isTold(Device device) throws IOException {
        return MetaFile.read(device).features().contains(Features.LONG_IDS);
    }

    @Test
    void crash_neverLeavesALongStreamIdWithoutItsFeatureFlag() throws IOException {
        assertThat(SHORT.lengthBytes()).isEqualTo(64);
        assertThat(LONG.lengthBytes()).isEqualTo(255);
        assertThat(isTold(disk)).isFalse();
        boolean finished = false;
        for (int operations = 0; !finished; operations++) {
            MemoryDevice copy = disk.copy();
            FaultyDevice device = new FaultyDevice(copy);
            device.faults().crashAfter(operations);
            boolean acknowledged = false;
            try (EventStore store = open(device)) {
                acknowledged = store.append(eventOf(LONG)) instanceof AppendResult.Appended;
            } catch (IOException _) {
                // the injected crash
            }
            finished = device.faults().count() < operations;
            MemoryDevice left = copy.crash(new Random(operations));
            boolean isTold = isTold(left);
            try (EventStore store = open(left)) {
                long version = store.streamVersion(LONG);
                assertThat(version).isGreaterThanOrEqualTo(acknowledged ? 0 : -1);
                assertThat(isTold || version < 0).as("after %d operations", operations).isTrue();
                assertThat(store.streamVersion(SHORT)).isZero();
            }
        }
    }

    @Test
    void firstLongId_isRejectedUntilMetaJsonCanBeWritten() throws IOException {
        try (EventStore store = open(disk)) {
            store.onNewFeature((_, _) -> {
                throw new IOException("no room");
            });
            assertThat(store.append(eventOf(LONG)))
                    .isEqualTo(
                            new AppendResult.Refused(new Failure.AllocationFailed(0, "no room")));
            assertThat(store.append(eventOf(SHORT))).isInstanceOf(AppendResult.Appended.class);
            store.addFeature(Features.LONG_IDS);
            assertThat(store.append(eventOf(LONG))).isInstanceOf(AppendResult.Appended.class);
        }
    }

    @Test
    void replicatedLongId_enablesTheFeatureOnTheFollower() throws IOException {
        MemoryDevice other = new MemoryDevice();
        try (EventStore leader = open(disk);
                EventStore follower = open(other)) {
            List<EncodedEntry> entries = new ArrayList<>();
            entries.addAll(leader.bucket(0).replicatedLogs().read(0, 1, 1 << 20));
            leader.bucket(0).onAppended(entries::add);
            leader.append(eventOf(LONG));
            BucketStore bucket = follower.bucket(0);
            assertThat(bucket.replicatedLogs().append(entries.getFirst())).isTrue();
            assertThat(isTold(other)).isFalse();
            assertThat(bucket.replicatedLogs().append(entries.getLast())).isTrue();
            assertThat(isTold(other)).isTrue();
        }
    }

    @Test
    void metaJsonRestoredFromAnOlderBackup_regainsTheLongIdFeature() throws IOException {
        MemoryDevice target = new MemoryDevice();
        try (BackupTarget backups =
                BackupTarget.openOrCreate(target, MetaFile.read(disk).storeId())) {
            Backup.make(StoreFiles.open(disk), backups, BackupListener.NONE, Instant::now);
        }
        assertThat(restoredMeta(target).features()).doesNotContain(Features.LONG_IDS);
        try (EventStore store = open(disk)) {
            store.append(eventOf(LONG));
            store.append(eventOf(SHORT));
        }
        assertThat(restoredMeta(target).features()).contains(Features.LONG_IDS);
    }

    private MetaFile restoredMeta(MemoryDevice target) throws IOException {
        MemoryDevice damaged = disk.copy();
        damaged.flipBits(MetaFile.PATH, 0, 1);
        try (StoreFiles store = MetaPatcher.open(damaged, BackupTarget.open(target))) {
            return store.meta();
        }
    }
}
