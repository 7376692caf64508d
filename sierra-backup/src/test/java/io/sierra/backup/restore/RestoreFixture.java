package io.sierra.backup.restore;

import static io.sierra.storage.testing.DeletionFixture.KEPT;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.BackupTargetLocation;
import io.sierra.backup.CompleteBackupListener;
import io.sierra.backup.EventBackup;
import io.sierra.backup.ExpiryBackupRestoreTest;
import io.sierra.backup.FaultyObjectStore;
import io.sierra.backup.continuous.ContinuousBackup;
import io.sierra.backup.continuous.ContinuousBackupOptions;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.archive.ArchiveGracePeriod;
import io.sierra.storage.archive.ColdStorageRoot;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.resources.BulkWritePolicy;
import io.sierra.storage.testing.DeletionFixture;
import io.sierra.storage.testing.DeletionFixture.State;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;

/** A backup of several segments, and a later erasure of events in every segment. */
public final class RestoreFixture {
    public static final String COLD = "/cold";
    public static final String SECRET = "größe-客户-secret";

    /** Free space that counts as short, but allows compression. */
    public static final long SHORT_BYTES =
            BulkWritePolicy.RESERVED_BYTES + (1 << 20) + 4 * StoreOptions.MIN_SEGMENT_BYTES;

    private static final StoreMetadata STORE =
            StoreMetadata.forLogicalCopy(
                    new UUID(0x7000, Long.MIN_VALUE), 1, 1, StoreOptions.MIN_SEGMENT_BYTES);

    /** Where the target has the events. */
    enum Layout {
        SINGLE_BACKUP,
        BASE,
        DELTAS,
        /** In a base, whereas the erasure is in the base of another store. */
        BEFORE_TAKEOVER
    }

    private Instant now = Instant.parse("2027-01-05T09:00:00Z");
    final FaultyObjectStore bucket = new FaultyObjectStore(() -> now);
    private final MemoryDevice original = new MemoryDevice();
    private final BackupTargetLocation location;
    private final Instant recoveryPoint;
    final State expected;
    private boolean hasNewOwner;

    RestoreFixture(Layout layout, int segments, Path staging) throws IOException {
        location = BackupTargetLocation.ofBucket(bucket, staging);
        try (DeletionFixture store = new DeletionFixture(original)) {
            if (layout == Layout.DELTAS) {
                store.append(KEPT);
                backUp(store, layout);
            }
            for (int i = 0; i < segments; i++) {
                store.append("person");
                var _ =
                        store.store.append(
                                DeletionFixture.KEY,
                                List.of(
                                        TestEventFactory.event("person", SECRET),
                                        TestEventFactory.event(KEPT, "x".repeat(50_000))));
                var _ =
                        store.store.append(
                                DeletionFixture.KEY,
                                List.of(TestEventFactory.event(KEPT, "y".repeat(50_000))));
            }
            backUp(store, layout);
            recoveryPoint = now.minusSeconds(1);
            store.erase("person", 0, store.head("person"));
            hasNewOwner = layout == Layout.BEFORE_TAKEOVER;
            backUp(store, layout);
        }
        MemoryDevice undisturbed = new MemoryDevice();
        restore(undisturbed, RestoreSettings.DEFAULT);
        expected = ExpiryBackupRestoreTest.stateOf(undisturbed);
        assertThat(expected.events()).filteredOn(StoredEvent::isErased).hasSize(2 * segments);
    }

    /** Adds deltas that each replace the events of a stream, and returns the final state. */
    State appendAndTrim(int rounds) throws IOException {
        try (DeletionFixture store = new DeletionFixture(original)) {
            for (int i = 0; i < rounds; i++) {
                store.append(KEPT);
                var _ =
                        store.store.append(
                                DeletionFixture.KEY,
                                List.of(TestEventFactory.event(KEPT, "z".repeat(100_000))));
                store.trim(KEPT, store.head(KEPT));
                backUp(store, Layout.DELTAS);
            }
            return store.state();
        }
    }

    private void backUp(DeletionFixture store, Layout layout) throws IOException {
        EventBackup.Source source =
                new ExpiryBackupRestoreTest.ServerSource(store.store) {
                    @Override
                    public EventBackup.Cut takeNewCut() {
                        return new EventBackup.Cut(
                                Set.of(), List.of(store.end()), /* isOfOneInstant= */ true);
                    }
                };
        if (layout == Layout.SINGLE_BACKUP) {
            try (BackupTarget target = location.openOrCreate(STORE.storeId())) {
                EventBackup.create(
                        STORE,
                        new EventBackup.Cut(
                                STORE.features(), List.of(store.end()), /* isOfOneInstant= */ true),
                        source,
                        target,
                        new CompleteBackupListener(),
                        () -> now);
            }
        } else {
            ContinuousBackupOptions options =
                    new ContinuousBackupOptions(
                            Optional.empty(),
                            OptionalLong.empty(),
                            /* takesOver= */ hasNewOwner,
                            /* skipsChecksums= */ false);
            new ContinuousBackup(location, options, () -> now, _ -> {})
                    .backUpNewEvents(
                            STORE,
                            hasNewOwner ? new UUID(1, 1) : STORE.storeId(),
                            source,
                            BackupListener.NONE);
        }
        now = now.plusSeconds(60);
    }

    public static MemoryDevice coldStorage() throws IOException {
        MemoryDevice cold = new MemoryDevice();
        AtomicFile.write(cold, ColdStorageRoot.MARKER, new byte[0]);
        return cold;
    }

    /** Returns settings whose clock advances whenever the restore checks a grace period. */
    public static RestoreSettings withColdStorage(SegmentCodec codec, boolean isDrill) {
        return new RestoreSettings(
                codec,
                COLD,
                new ArchiveGracePeriod(Duration.ofNanos(2), new AtomicLong()::incrementAndGet),
                isDrill);
    }

    /** Restores the recovery point before the erasure, as the command does. */
    RestoreResult restore(Device device, RestoreSettings settings) throws IOException {
        return restore(device, settings, recoveryPoint, PostBackupDeletionPolicy.ERASURES);
    }

    RestoreResult restore(
            Device device,
            RestoreSettings settings,
            Instant until,
            PostBackupDeletionPolicy deletions)
            throws IOException {
        try (BackupTarget target = location.open()) {
            var request =
                    new Restore.Request(
                            target.ids().getFirst(),
                            until,
                            deletions,
                            /* salvages= */ false,
                            settings);
            return Objects.requireNonNull(
                    new Restore(target, request, device, BackupListener.NONE).run().restored());
        }
    }

    void restoreThroughPublicApi(Device device) throws IOException {
        try (BackupTarget target = location.open()) {
            DirectRestore.restore(
                    target,
                    target.readContents().readable().getFirst(),
                    device,
                    BackupListener.NONE);
        }
    }

    /** Returns the names of the files that the store links to. */
    public static List<String> linkedFiles(Device store) throws IOException {
        List<String> names = new ArrayList<>();
        for (int number = 0; store.exists(TestStore.dataFile(number)); number++) {
            store.linkTarget(TestStore.dataFile(number))
                    .ifPresent(link -> names.add(link.substring(link.lastIndexOf('/') + 1)));
        }
        return names;
    }

    public static List<String> coldFiles(Device cold) throws IOException {
        List<String> names = new ArrayList<>();
        for (String directory : cold.list("")) {
            if (!directory.equals(ColdStorageRoot.MARKER)) {
                cold.list(directory).stream()
                        .filter(name -> name.endsWith(".evts"))
                        .forEach(names::add);
            }
        }
        return names;
    }
}
