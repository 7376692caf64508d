package io.sierra.backup;

import static io.sierra.storage.testing.CheckFindingRecorder.assertVerifies;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.backup.restore.DirectRestore;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.check.StoreCheck;
import io.sierra.storage.check.StoreCheckFinding;
import io.sierra.storage.check.StoreCheckListener;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.read.EventView;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestOptions;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests logical backups, which are built from a store's events instead of its files. */
final class EventBackupTest {
    private static final Instant NOON = Instant.parse("2026-11-21T12:00:00Z");
    private static final UUID SOURCE = new UUID(0x7000, Long.MIN_VALUE);
    private static final int PARTITIONS = 5;
    private static final int BUCKETS = 2;
    private static final StoreOptions OPTIONS = TestOptions.smallSegments(PARTITIONS, BUCKETS);

    private final MemoryDevice target = new MemoryDevice();
    private final List<Long> asked = new ArrayList<>();
    private TestStore source;

    @BeforeEach
    void open() throws IOException {
        source = new TestStore(OPTIONS);
    }

    @AfterEach
    void close() throws IOException {
        source.close();
    }

    /** Appends single events and transactions to all partitions but the last. */
    private void append(int rounds) {
        for (int round = 0; round < rounds; round++) {
            for (int id = 0; id < PARTITIONS - 1; id++) {
                List<NewEvent> events = new ArrayList<>();
                for (int i = 0; i <= round % 3; i++) {
                    events.add(TestStore.event(id, round + "." + i + "x".repeat(2_000)));
                }
                source.append(TestStore.key(id), events);
            }
        }
    }

    private static byte[] bytes(int length, Consumer<ByteBuffer> copier) {
        ByteBuffer buffer = ByteBuffer.allocate(length);
        copier.accept(buffer);
        return buffer.array();
    }

    static EventBackup.Event copyOf(EventView event) {
        EventId id =
                new EventId(
                        event.eventIdMostSignificantBits(), event.eventIdLeastSignificantBits());
        return new EventBackup.Event(
                new NewEvent(
                        StreamId.ofUtf8(bytes(event.streamIdLengthBytes(), event::copyStreamId)),
                        event.storedName(),
                        id,
                        new ExpectedVersion.Any(),
                        TimeUnit.NANOSECONDS.toMillis(event.timestampNanos()),
                        bytes(event.payloadLengthBytes(), event::copyPayload),
                        bytes(event.metadataLengthBytes(), event::copyMetadata)),
                id,
                new PartitionKey(
                        event.partitionKeyMostSignificantBits(),
                        event.partitionKeyLeastSignificantBits()),
                new UUID(
                        event.transactionIdMostSignificantBits(),
                        event.transactionIdLeastSignificantBits()),
                event.partitionSequence(),
                event.streamVersion(),
                event.isErased());
    }

    private void read(int partitionId, long first, long end, EventBackup.Receiver receiver)
            throws IOException {
        asked.add(end - first);
        source.store()
                .scanPartition(
                        partitionId,
                        first,
                        end - 1,
                        Long.MAX_VALUE,
                        event -> {
                            try {
                                receiver.receive(copyOf(event));
                                return true;
                            } catch (IOException e) {
                                throw new UncheckedIOException(e);
                            }
                        });
    }

    private Backup.Result backUp() throws IOException {
        return backUp(BUCKETS);
    }

    private Backup.Result backUp(int buckets) throws IOException {
        asked.clear();
        StoreMetadata store =
                StoreMetadata.forLogicalCopy(
                        SOURCE, PARTITIONS, buckets, StoreOptions.MIN_SEGMENT_BYTES);
        List<Long> ends =
                IntStream.range(0, PARTITIONS)
                        .mapToObj(source.store().engine().reader()::watermark)
                        .toList();
        try (BackupTarget backups = BackupTarget.openOrCreate(target, store.storeId())) {
            return EventBackup.create(
                    store,
                    new EventBackup.Cut(store.features(), ends, /* isOfOneInstant= */ true),
                    this::read,
                    backups,
                    new CompleteBackupListener(),
                    () -> NOON);
        }
    }

    @Test
    void longStreamId_addsItsFeatureToTheManifest() throws IOException {
        append(1);
        assertThat(backUp().manifest().store().features()).isEmpty();
        NewEvent event = TestStore.event(0, "x");
        source.append(
                TestStore.key(0),
                List.of(
                        new NewEvent(
                                StreamId.of("x".repeat(65)),
                                event.name(),
                                null,
                                event.expectedVersion(),
                                NewEvent.NOW,
                                event.payload(),
                                event.metadata())));
        assertThat(backUp().manifest().store().features()).containsExactly(FormatFeatures.LONG_IDS);
    }

    @Test
    void retentionPolicy_addsTheExpiryFeatureToTheManifest() throws IOException {
        source.append(
                SystemStreams.KEY_OF_RULES, List.of(TestEventFactory.event("$retention", "{}")));
        assertThat(backUp().manifest().store().features()).containsExactly(FormatFeatures.EXPIRED);
    }

    @Test
    void erasureTombstone_addsItsFeatureToTheManifest() throws IOException {
        NewEvent event = TestStore.event(0, "x");
        source.append(event.streamId().defaultPartitionKey(), List.of(event));
        assertThat(source.store().erase(event.streamId(), 0, 0)).isEqualTo(1);
        assertThat(backUp().manifest().store().features()).containsExactly(FormatFeatures.ERASURES);
    }

    @Test
    void systemStreamTakeover_addsItsFeatureToAllLaterManifests() throws IOException {
        PartitionKey own = SystemStreams.USERS.defaultPartitionKey();
        PartitionKey stray =
                new PartitionKey(~own.mostSignificantBits(), own.leastSignificantBits());
        source.append(stray, List.of(TestEventFactory.event("$users", "stray")));
        source.append(own, List.of(TestEventFactory.event("$users", "own")));
        assertThat(backUp().manifest().store().features())
                .containsExactly(FormatFeatures.TAKEOVERS);

        append(1);
        assertThat(backUp().manifest().store().features())
                .containsExactly(FormatFeatures.TAKEOVERS);
    }

    @Test
    void clientEventsInASystemStream_needNoFeature() throws IOException {
        source.append(TestStore.key(0), List.of(TestEventFactory.event("$users", "stray")));
        assertThat(backUp().manifest().store().features()).isEmpty();
    }

    /** Returns all readable events of a store, ordered by partition. */
    private static List<StoredEvent> events(EventStore store) throws IOException {
        List<StoredEvent> events = new ArrayList<>();
        for (int id = 0; id < PARTITIONS; id++) {
            store.scanPartition(
                    id,
                    0,
                    Long.MAX_VALUE,
                    Long.MAX_VALUE,
                    event -> events.add(StoredEvent.of(event)));
        }
        return events;
    }

    private void assertRestores(BackupManifest manifest, List<StoredEvent> expected)
            throws IOException {
        MemoryDevice device = new MemoryDevice();
        assertThat(
                        DirectRestore.restore(
                                BackupTarget.open(target), manifest, device, BackupListener.NONE))
                .isEmpty();
        List<StoreCheckFinding> findings = new ArrayList<>();
        StoreCheckListener listener =
                new StoreCheckListener() {
                    @Override
                    public void onBytesRead(long lengthBytes) {}

                    @Override
                    public void onFinding(StoreCheckFinding finding) {
                        findings.add(finding);
                    }

                    @Override
                    public void onNote(String note) {}
                };
        var _ = new StoreCheck(StoreFiles.open(device), listener).verify(1);
        assertThat(findings).isEmpty();
        try (EventStore store = EventStore.open(device, OPTIONS)) {
            assertThat(events(store)).isEqualTo(expected);
            assertThat(store.engine().recoveryFindings(0)).isEmpty();
            for (int id = 0; id < PARTITIONS; id++) {
                assertThat(store.append(TestStore.key(id), List.of(TestStore.event(id, "on"))))
                        .isInstanceOf(AppendResult.Appended.class);
            }
        }
    }

    @Test
    void restore_ofEachIncrementalBackup_hasTheEventsOfItsTime() throws IOException {
        append(40);
        List<StoredEvent> before = events(source.store());
        Backup.Result first = backUp();
        append(20);
        List<StoredEvent> after = events(source.store());
        Backup.Result second = backUp();

        assertThat(first.manifest().segments().size()).isGreaterThan(2 * BUCKETS);
        assertThat(second.copiedFiles()).isLessThan(second.manifest().segments().size());
        assertThat(asked).allMatch(events -> events <= 1 + 20 * 2);
        assertRestores(first.manifest(), before);
        assertRestores(second.manifest(), after);
    }

    @Test
    void backupWithoutNewEvents_copiesNoFiles() throws IOException {
        append(5);
        Backup.Result first = backUp();
        Backup.Result second = backUp();

        assertThat(second.copiedFiles()).isZero();
        assertThat(second.manifest().segments()).isEqualTo(first.manifest().segments());
        try (BackupTarget backups = BackupTarget.openOrCreate(target, first.manifest().storeId())) {
            assertThat(new BackupPruner(backups).prune(OptionalInt.of(1)))
                    .containsExactly(first.manifest().id());
        }
        assertRestores(
                BackupTarget.open(target).manifest(Optional.empty()), events(source.store()));
    }

    @Test
    void backupThroughANodeWithOtherBuckets_keepsTheTargetsLayout() throws IOException {
        append(5);
        backUp();
        append(5);
        assertRestores(backUp(BUCKETS + 1).manifest(), events(source.store()));
        assertThat(backUp(1).copiedFiles()).isZero();
    }

    @Test
    void targetWithMixedLayouts_isRestoredAndContinuedWithoutTheStaleCopies() throws IOException {
        append(15);
        StreamId person =
                IntStream.range(0, 100)
                        .mapToObj(i -> StreamId.of("person-" + i))
                        .filter(id ->
                                OPTIONS.partitioning().partitionOf(id.defaultPartitionKey()) == 1)
                        .findFirst()
                        .orElseThrow();
        source.append(
                person.defaultPartitionKey(),
                List.of(TestEventFactory.event(person.toString(), "a secret")));
        BackupManifest first = backUp(1).manifest();
        target.delete("manifests/" + first.id() + ".json");
        source.store().erase(person, 0, 0);
        BackupManifest mixed = BackupTargetFault.mixLayouts(target, first, backUp().manifest());

        for (BackupManifest backup : List.of(first, mixed)) {
            MemoryDevice restored = new MemoryDevice();
            DirectRestore.restore(BackupTarget.open(target), backup, restored, BackupListener.NONE);
            assertVerifies(restored);
            assertThat(DiskContentSearcher.in(restored, "a secret")).isEmpty();
        }
        assertRestores(mixed, events(source.store()));
        assertRestores(backUp().manifest(), events(source.store()));
        new BackupPruner(BackupTarget.open(target)).prune(OptionalInt.of(1));
        assertThat(DiskContentSearcher.in(target, "a secret")).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    @SystemTest
    void faultyFileOfTheLastBackup_isReadFromTheSourceAgain(BackupTargetFault fault)
            throws IOException {
        append(20);
        BackupManifest first = backUp().manifest();
        fault.applyTo(target, first.segments().getFirst());
        fault.applyTo(target, first.segments().getLast());
        append(1);

        BackupManifest second = backUp().manifest();

        assertRestores(second, events(source.store()));
        fault.applyTo(target, second.segments().getFirst());
        fault.applyTo(target, second.segments().getLast());
        source.close();
        source = new TestStore(OPTIONS);
        assertThatThrownBy(this::backUp).hasMessageContaining("has diverged");
        append(22);
        assertThatThrownBy(this::backUp).hasMessageContaining("has diverged");
    }

    @Test
    void emptyStore_isRestoredEmpty() throws IOException {
        assertRestores(backUp().manifest(), List.of());
    }

    @Test
    void backupOfADivergedStore_requiresANewTarget() throws IOException {
        append(5);
        backUp();
        source.close();
        source = new TestStore(OPTIONS);
        append(3);
        assertThatThrownBy(this::backUp).hasMessageContaining("use a new target");
        append(6);
        assertThatThrownBy(this::backUp)
                .hasMessageContaining("differs from the last backup: use a new");
    }
}
