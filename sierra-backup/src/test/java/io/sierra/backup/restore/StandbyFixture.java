package io.sierra.backup.restore;

import static io.sierra.backup.restore.RestoreFixture.COLD;
import static io.sierra.storage.testing.DeletionFixture.KEPT;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.BackupTargetLocation;
import io.sierra.backup.EventBackup;
import io.sierra.backup.ExpiryBackupRestoreTest;
import io.sierra.backup.FaultyObjectStore;
import io.sierra.backup.RecoveryPoints;
import io.sierra.backup.UnreadablePartitionException;
import io.sierra.backup.continuous.ContinuousBackup;
import io.sierra.backup.continuous.ContinuousBackupOptions;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.SegmentCodec;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.RestoreOrigin;
import io.sierra.storage.meta.RestoreStateFile;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.testing.DeletionFixture;
import io.sierra.storage.testing.DeletionFixture.State;
import io.sierra.storage.testing.TestEventFactory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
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

/** A store with a continuous backup and a standby, all in memory, and a manual clock. */
final class StandbyFixture implements AutoCloseable {
    static final Duration RETENTION = Duration.ofDays(3);

    Instant now = Instant.parse("2027-01-05T09:00:00Z");
    final FaultyObjectStore bucket = new FaultyObjectStore(() -> now);
    final List<String> warnings = new ArrayList<>();
    DeletionFixture store = new DeletionFixture(new MemoryDevice());
    BackupListener backupListener = BackupListener.NONE;
    RestoreSettings settings = RestoreSettings.DEFAULT;
    MemoryDevice disk = new MemoryDevice();
    MemoryDevice cold = RestoreFixture.coldStorage();

    /** True while the backup cannot read the store's partition. */
    boolean isUnreadable;

    /** What the store tells a takeover about its restore. */
    Optional<RestoreOrigin.Chain> origin = Optional.empty();

    Optional<UUID> lossId = Optional.empty();

    /** The number of events that backups have read from the store. */
    long readEvents;

    /** The free space of the standby's disk, or 0 for plenty. */
    private long usableBytes;

    private final StoreMetadata meta;
    private final BackupTargetLocation location;
    private UUID history = new UUID(0, 1);
    private final BackupListener listener =
            new BackupListener() {
                @Override
                public void onWarning(String problem) {
                    warnings.add(problem);
                }
            };

    StandbyFixture(Path staging) throws IOException {
        this(staging, new UUID(0x7000, Long.MIN_VALUE));
    }

    static StandbyFixture ofAnotherStore(Path staging) throws IOException {
        return new StandbyFixture(staging, new UUID(0x7001, Long.MIN_VALUE));
    }

    private StandbyFixture(Path staging, UUID storeId) throws IOException {
        meta = StoreMetadata.forLogicalCopy(storeId, 1, 1, StoreOptions.MIN_SEGMENT_BYTES);
        location = BackupTargetLocation.ofBucket(bucket, staging);
        store.fill(1);
    }

    void useColdStorage(SegmentCodec codec) {
        settings = RestoreFixture.withColdStorage(codec, /* isDrill= */ false);
        usableBytes = RestoreFixture.SHORT_BYTES;
        useDisk(disk);
    }

    void useDisk(MemoryDevice newDisk) {
        disk = newDisk;
        disk.mount(COLD, cold);
        if (usableBytes > 0) {
            disk.setUsableBytes(usableBytes);
        }
    }

    static String secretOf(String person) {
        return "größe-客户-of-" + person + ";";
    }

    /** Appends a person's event, and then more than half a segment. */
    void appendPerson(String person) throws IOException {
        append(person, secretOf(person));
        append(KEPT, "x".repeat(35_000));
        append(KEPT, "y".repeat(35_000));
    }

    void append(String stream, String payload) throws IOException {
        store.append(KEPT); // also runs the background work
        assertThat(
                        store.store.append(
                                DeletionFixture.KEY,
                                List.of(TestEventFactory.event(stream, payload))))
                .isInstanceOf(AppendResult.Appended.class);
    }

    void erase(String stream) throws IOException {
        store.erase(stream, 0, store.head(stream));
    }

    /** Adds a delta, and returns a time that selects its recovery point. */
    Instant backUp() throws IOException {
        return backUp(OptionalLong.empty(), /* takesOver= */ false);
    }

    /** Adds a base that has all events, and prunes. */
    Instant fold() throws IOException {
        return backUp(OptionalLong.of(1), /* takesOver= */ false);
    }

    /** Replaces the store with a restored store. */
    void takeOver(MemoryDevice restored) throws IOException {
        replaceStore(restored);
        takeOver();
    }

    /** Starts a restored store, which does not own the target yet. */
    void replaceStore(MemoryDevice restored) throws IOException {
        store.close();
        origin =
                Optional.ofNullable(new RestoreStateFile(restored).state().origin())
                        .map(RestoreOrigin::chain);
        store = new DeletionFixture(restored);
        history = new UUID(0, history.getLeastSignificantBits() + 1);
    }

    Instant takeOver() throws IOException {
        return backUp(OptionalLong.empty(), /* takesOver= */ true);
    }

    private Instant backUp(OptionalLong foldBytes, boolean takesOver) throws IOException {
        EventBackup.Source source =
                new ExpiryBackupRestoreTest.ServerSource(store.store) {
                    @Override
                    public void read(
                            int partitionId, long first, long end, EventBackup.Receiver receiver)
                            throws IOException {
                        if (isUnreadable) {
                            throw new UnreadablePartitionException("injected");
                        }
                        super.read(
                                partitionId,
                                first,
                                end,
                                event -> {
                                    readEvents++;
                                    receiver.receive(event);
                                });
                    }

                    @Override
                    public Optional<RestoreOrigin.Chain> restoreOrigin() {
                        return origin;
                    }

                    @Override
                    public Optional<UUID> lastAcceptedLossId() {
                        return lossId;
                    }

                    @Override
                    public EventBackup.Cut takeNewCut() {
                        return new EventBackup.Cut(
                                Set.of(), List.of(store.end()), /* isOfOneInstant= */ true);
                    }
                };
        ContinuousBackupOptions options =
                new ContinuousBackupOptions(
                        Optional.of(RETENTION), foldBytes, takesOver, /* skipsChecksums= */ true);
        ContinuousBackup backup = new ContinuousBackup(location, options, () -> now, _ -> {});
        do {
            now = now.plusSeconds(1);
            backup.backUpNewEvents(meta, history, source, backupListener);
            now = now.plusSeconds(1);
        } while (!backup.runMaintenance(Runnable::run, BackupListener.NONE));
        return now;
    }

    StandbyDataDirectory.Status prepare() throws IOException {
        return prepare(disk);
    }

    StandbyDataDirectory.Status prepare(Device device) throws IOException {
        try (BackupTarget target = location.open()) {
            return new StandbyDataDirectory(target, device, settings, listener).prepare(now);
        }
    }

    /** Restores as the command does, with or without {@code --to-time}. */
    RestoreResult restore(Device device, RestoreSettings used, Optional<Instant> time)
            throws IOException {
        try (BackupTarget target = location.open()) {
            var request =
                    new Restore.Request(
                            new RecoveryPoints(target).baseBackupIdFor(time),
                            time.orElse(Instant.ofEpochMilli(Long.MAX_VALUE)),
                            time.isPresent()
                                    ? PostBackupDeletionPolicy.ERASURES
                                    : PostBackupDeletionPolicy.ALL,
                            /* salvages= */ false,
                            used);
            Restore.Outcome outcome = new Restore(target, request, device, listener).run();
            assertThat(outcome.problems()).isEmpty();
            return Objects.requireNonNull(outcome.restored());
        }
    }

    void restoreThroughPublicApi() throws IOException {
        try (BackupTarget target = location.open()) {
            DirectRestore.restore(target, target.manifest(Optional.empty()), disk, listener);
        }
    }

    /** Restores into an empty directory. */
    MemoryDevice restore(Optional<Instant> time) throws IOException {
        MemoryDevice empty = new MemoryDevice();
        restore(empty, RestoreSettings.DEFAULT, time);
        return empty;
    }

    /** Promotes the standby, and requires a verified store that equals a fresh restore. */
    State promote(Optional<Instant> time) throws IOException {
        restore(disk, settings, time);
        return requirePromoted(time);
    }

    State requirePromoted(Optional<Instant> time) throws IOException {
        assertThat(disk.exists("buckets/00000/prepared")).isFalse();
        assertThat(RestoreFixture.coldFiles(cold)).isEqualTo(RestoreFixture.linkedFiles(disk));
        State expected = ExpiryBackupRestoreTest.stateOf(restore(time));
        assertThat(ExpiryBackupRestoreTest.stateOf(disk)).isEqualTo(expected);
        return expected;
    }

    /**
     * Searches all files of the standby, also in cold storage, and the contents of compressed
     * segments.
     */
    boolean holds(String text) throws IOException {
        String bytes =
                new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
        return holds(disk, "", bytes) || holds(cold, "", bytes);
    }

    private static boolean holds(Device device, String directory, String bytes) throws IOException {
        for (String name : device.list(directory)) {
            String path = directory.isEmpty() ? name : directory + "/" + name;
            if (name.contains(".")
                    ? contentsOf(device, path).contains(bytes)
                    : holds(device, path, bytes)) {
                return true;
            }
        }
        return false;
    }

    private static String contentsOf(Device device, String path) throws IOException {
        try (DeviceFile file = device.openForReading(path)) {
            ByteBuffer contents = ByteBuffer.allocate(Math.toIntExact(file.size()));
            file.read(contents, 0);
            return new String(contents.array(), StandardCharsets.ISO_8859_1);
        }
    }

    @Override
    public void close() throws IOException {
        store.close();
    }
}
