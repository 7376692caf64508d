package io.sierra.backup.restore;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.BackupTargetLocation;
import io.sierra.backup.EventBackup;
import io.sierra.backup.ExpiryBackupRestoreTest;
import io.sierra.backup.FaultyObjectStore;
import io.sierra.backup.continuous.ContinuousBackup;
import io.sierra.backup.continuous.ContinuousBackupOptions;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.RestoreOrigin;
import io.sierra.storage.meta.RestoreStateFile;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.testing.TestOptions;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a short takeover of a store with a busy, an idle and an empty partition. */
@IntegrationTest
final class IdlePartitionTakeoverTest {
    private static final int PARTITIONS = 3;
    private static final int BUSY = 0;
    private static final int IDLE = 1;
    private static final StoreOptions OPTIONS = TestOptions.smallSegments(PARTITIONS, 1);
    private static final StoreMetadata META =
            StoreMetadata.forLogicalCopy(
                    new UUID(0x7000, Long.MIN_VALUE),
                    PARTITIONS,
                    1,
                    StoreOptions.MIN_SEGMENT_BYTES);

    private Instant now = Instant.parse("2027-01-05T09:00:00Z");
    private final FaultyObjectStore bucket = new FaultyObjectStore(() -> now);

    @Test
    void takeover_readsOnlyTheHeadsOfOldSegments(@TempDir Path staging) throws IOException {
        BackupTargetLocation location = BackupTargetLocation.ofBucket(bucket, staging);
        try (TestStore original = new TestStore(OPTIONS)) {
            original.append(IDLE, "first");
            for (int i = 0; i < 12; i++) {
                original.append(BUSY, "x".repeat(35_000));
            }
            takeOver(location, original.store(), new UUID(0, 1), Optional.empty());
        }
        List<String> segments =
                bucket.keys("segments/").stream().filter(key -> key.endsWith(".evts")).toList();
        MemoryDevice restored = restore(location);
        RestoreOrigin origin =
                Objects.requireNonNull(new RestoreStateFile(restored).state().origin());
        bucket.readEnds.clear();

        try (EventStore store = EventStore.open(restored, OPTIONS)) {
            takeOver(location, store, new UUID(0, 2), Optional.ofNullable(origin.chain()));
        }

        try (BackupTarget target = location.open()) {
            assertThat(target.newestBaseManifest().segments().getFirst().file())
                    .isEqualTo(segments.getFirst());
        }
        assertThat(segments.subList(0, segments.size() - 1))
                .hasSizeGreaterThan(2)
                .allSatisfy(key ->
                        assertThat(bucket.readEnds.getOrDefault(key, 0L))
                                .isLessThanOrEqualTo(ShortTakeoverTest.HEAD_BYTES));
        try (EventStore store = EventStore.open(restore(location), OPTIONS)) {
            assertThat(TestStore.payloads(store, IDLE)).containsExactly("first");
            assertThat(TestStore.payloads(store, BUSY)).hasSize(12);
        }
    }

    private void takeOver(
            BackupTargetLocation location,
            EventStore store,
            UUID history,
            Optional<RestoreOrigin.Chain> origin)
            throws IOException {
        EventBackup.Source source =
                new ExpiryBackupRestoreTest.ServerSource(store) {
                    @Override
                    public EventBackup.Cut takeNewCut() {
                        long[] ends = store.engine().reader().watermarks(store.partitioning());
                        return new EventBackup.Cut(
                                Set.of(),
                                Arrays.stream(ends).boxed().toList(),
                                /* isOfOneInstant= */ true);
                    }

                    @Override
                    public Optional<RestoreOrigin.Chain> restoreOrigin() {
                        return origin;
                    }
                };
        ContinuousBackupOptions options =
                new ContinuousBackupOptions(
                        Optional.empty(),
                        OptionalLong.empty(),
                        /* takesOver= */ true,
                        /* skipsChecksums= */ false);
        now = now.plusSeconds(60);
        new ContinuousBackup(location, options, () -> now, _ -> {})
                .backUpNewEvents(META, history, source, BackupListener.NONE);
    }

    private static MemoryDevice restore(BackupTargetLocation location) throws IOException {
        MemoryDevice device = new MemoryDevice();
        try (BackupTarget target = location.open()) {
            Restore.Request request =
                    new Restore.Request(
                            target.ids().getLast(),
                            Instant.ofEpochMilli(Long.MAX_VALUE),
                            PostBackupDeletionPolicy.ALL,
                            /* salvages= */ false,
                            RestoreSettings.DEFAULT);
            assertThat(new Restore(target, request, device, BackupListener.NONE).run().problems())
                    .isEmpty();
        }
        return device;
    }
}
