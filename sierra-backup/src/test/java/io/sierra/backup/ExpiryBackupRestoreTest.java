package io.sierra.backup;

import static io.sierra.storage.testing.CheckFindingRecorder.assertVerifies;
import static io.sierra.storage.testing.DeletionFixture.ENDED;
import static io.sierra.storage.testing.DeletionFixture.KEPT;
import static io.sierra.storage.testing.DeletionFixture.RULED;
import static io.sierra.storage.testing.DeletionFixture.SNAPSHOTS;
import static io.sierra.storage.testing.DeletionFixture.TRIMMED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.backup.repair.RepairExecutor;
import io.sierra.backup.repair.RepairPlan;
import io.sierra.backup.repair.RepairPlanner;
import io.sierra.backup.restore.DirectRestore;
import io.sierra.backup.restore.RestoreSettings;
import io.sierra.backup.restore.TombstoneLimit;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DiskFaultInjector.Operation;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.read.ExpiredRange;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.LostEventRange;
import io.sierra.storage.testing.DeletionFixture;
import io.sierra.storage.testing.DeletionFixture.State;
import io.sierra.storage.testing.DiskContentSearcher;
import io.sierra.storage.testing.FrameScanner;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests backups, restores and repairs of stores in which events expire. */
public final class ExpiryBackupRestoreTest {
    private static final StoreMetadata OF_EVENTS =
            StoreMetadata.forLogicalCopy(
                    new UUID(0x7000, Long.MIN_VALUE), 1, 1, StoreOptions.MIN_SEGMENT_BYTES);

    private final MemoryDevice disk = new MemoryDevice();
    private final MemoryDevice target = new MemoryDevice();
    private long backups;
    private int maxTombstones = 1_000;

    private InstantSource nextTime() {
        return InstantSource.fixed(Instant.ofEpochSecond(1_800_000_000L + backups++));
    }

    private BackupManifest backUp(Device of, BackupListener listener) throws IOException {
        StoreFiles files = StoreFiles.of(of, StoreMetadata.read(of));
        try (BackupTarget open = BackupTarget.openOrCreate(target, files.metadata().storeId())) {
            return UncheckedBackup.make(files, open, listener, nextTime()).manifest();
        }
    }

    private BackupManifest backUp() throws IOException {
        return backUp(disk, BackupListener.NONE);
    }

    /** A backup source that reads a store the way a server presents it. */
    public static class ServerSource implements EventBackup.Source {
        private final EventStore store;

        public ServerSource(EventStore store) {
            this.store = store;
        }

        @Override
        public void read(int partitionId, long first, long end, EventBackup.Receiver receiver)
                throws IOException {
            List<EventBackup.Event> events = new ArrayList<>();
            store.scanPartition(
                    partitionId,
                    first,
                    end - 1,
                    Long.MAX_VALUE,
                    event -> events.add(EventBackupTest.copyOf(event)));
            for (EventBackup.Event event : events) {
                receiver.receive(event);
            }
        }

        @Override
        public ExpiredRange expiredRange(int partitionId, long first, long end) throws IOException {
            return store.engine().reader().expiredRange(partitionId, first, end);
        }

        @Override
        public @Nullable LostEventRange lostRange(int partitionId, long sequence)
                throws IOException {
            return store.engine().reader().lostRange(partitionId, sequence);
        }

        @Override
        public void readTombstones(int partitionId, long first, EventBackup.Receiver receiver)
                throws IOException {
            read(
                    partitionId,
                    first,
                    Long.MAX_VALUE,
                    event -> {
                        if (Tombstone.isTombstone(
                                partitionId, event.partitionKey(), event.event())) {
                            receiver.receive(event);
                        }
                    });
        }
    }

    private BackupManifest backUpEvents(DeletionFixture source, long end) throws IOException {
        return backUpEvents(new ServerSource(source.store), end);
    }

    private BackupManifest backUpEvents(ServerSource source, long end) throws IOException {
        try (BackupTarget open = BackupTarget.openOrCreate(target, OF_EVENTS.storeId())) {
            TombstoneLimit.set(open, maxTombstones);
            return EventBackup.create(
                            OF_EVENTS,
                            new EventBackup.Cut(
                                    OF_EVENTS.features(), List.of(end), /* isOfOneInstant= */ true),
                            source,
                            open,
                            new CompleteBackupListener(),
                            nextTime())
                    .manifest();
        }
    }

    private MemoryDevice restore(BackupManifest manifest, boolean isAsItWas) throws IOException {
        MemoryDevice restored = new MemoryDevice();
        try (BackupTarget open = BackupTarget.open(target)) {
            assertThat(
                            DirectRestore.restore(
                                    open, manifest, restored, BackupListener.NONE, isAsItWas))
                    .isEmpty();
        }
        return restored;
    }

    public static State stateOf(MemoryDevice device) throws IOException {
        assertVerifies(device);
        try (DeletionFixture store = new DeletionFixture(device)) {
            return store.state();
        }
    }

    private static void writeTombstones(DeletionFixture store) throws IOException {
        store.trim(TRIMMED, store.head(TRIMMED) - 2);
        store.trimAll(ENDED);
        store.expire("telemetry-");
    }

    private void requireNoName(BackupManifest manifest, String stream) {
        assertThat(manifest.segments())
                .allMatch(copy ->
                        DiskContentSearcher.count(target, copy.file(), "of " + stream) == 0);
    }

    @ParameterizedTest(name = "compacted: {0}")
    @ValueSource(booleans = {false, true})
    void eventBackup_omitsExpiredEvents_butKeepsHeadsAndGenerations(boolean isCompacted)
            throws IOException {
        try (DeletionFixture store = new DeletionFixture(disk)) {
            for (int backup = 0; backup < 3; backup++) {
                store.fill(7);
                if (backup > 0) {
                    writeTombstones(store);
                }
                if (isCompacted) {
                    store.compactAll();
                }

                BackupManifest manifest = backUpEvents(store, store.end());

                assertThat(stateOf(restore(manifest, /* isAsItWas= */ false)))
                        .isEqualTo(store.state());
                if (backup > 0) {
                    assertThat(manifest.store().features()).containsExactly(FormatFeatures.EXPIRED);
                    requireNoName(manifest, RULED);
                    requireNoName(manifest, ENDED);
                }
            }
        }
    }

    @ParameterizedTest(name = "ends with another tombstone: {0}")
    @ValueSource(booleans = {false, true})
    void eventBackup_appliesATombstoneWrittenAfterItsCut(boolean endsWithOrder) throws IOException {
        try (DeletionFixture store = new DeletionFixture(disk)) {
            store.fill(3);
            backUpEvents(store, store.end());
            store.fill(3);
            if (endsWithOrder) {
                store.trim(TRIMMED, 1);
            }
            long end = store.end();
            store.expire("telemetry-");

            BackupManifest early = backUpEvents(store, end);

            assertThat(early.sequenceCount()).isEqualTo(endsWithOrder ? end : end + 1);
            assertThat(early.isOfOneInstant()).isEqualTo(endsWithOrder);

            assertThat(stateOf(restore(early, /* isAsItWas= */ false))).isEqualTo(store.state());
            store.fill(1);
            assertThat(stateOf(restore(backUpEvents(store, store.end()), /* isAsItWas= */ false)))
                    .isEqualTo(store.state());
        }
    }

    @ParameterizedTest(name = "compacted: {0}")
    @ValueSource(booleans = {false, true})
    void eventBackup_takesALaterCut_ifAStreamIsTrimmedMeanwhile(boolean isCompacted)
            throws IOException {
        try (DeletionFixture store = new DeletionFixture(disk)) {
            store.fill(3);
            store.trim(TRIMMED, 1);
            long end = store.end();
            store.fill(1);
            store.trim(RULED, store.head(RULED));
            store.trim(SNAPSHOTS, store.head(SNAPSHOTS));
            if (isCompacted) {
                store.fill(8);
                store.compactAll();
            }
            ServerSource server =
                    new ServerSource(store.store) {
                        @Override
                        public EventBackup.Cut takeNewCut() {
                            return new EventBackup.Cut(
                                    Set.of(), List.of(store.end()), /* isOfOneInstant= */ true);
                        }
                    };

            BackupManifest manifest = backUpEvents(server, end);

            assertThat(stateOf(restore(manifest, /* isAsItWas= */ false)).streams())
                    .isEqualTo(store.state().streams());
            assertThat(manifest.isOfOneInstant()).isTrue();
        }
    }

    /** A source that appends to a stream and trims it before each of the first reads. */
    private static final class TrimmingSource extends ServerSource {
        private final DeletionFixture source;
        private int trims;

        TrimmingSource(DeletionFixture source, int trims) {
            super(source.store);
            this.source = source;
            this.trims = trims;
        }

        void replaceEvent() throws IOException {
            source.append(TRIMMED);
            source.trim(TRIMMED, source.head(TRIMMED));
        }

        @Override
        public void read(int partitionId, long first, long end, EventBackup.Receiver receiver)
                throws IOException {
            // A read of tombstones is unbounded, and always finds a newer tombstone.
            if (end == Long.MAX_VALUE || trims-- > 0) {
                replaceEvent();
            }
            super.read(partitionId, first, end, receiver);
        }

        @Override
        public EventBackup.Cut takeNewCut() {
            return new EventBackup.Cut(Set.of(), List.of(source.end()), /* isOfOneInstant= */ true);
        }
    }

    @Test
    void eventBackup_keepsTheLatestEvent_ifTrimsOutpaceEveryCut() throws IOException {
        try (DeletionFixture store = new DeletionFixture(disk)) {
            store.fill(1);

            BackupManifest manifest = backUpEvents(new TrimmingSource(store, 8), store.end());

            MemoryDevice restored = restore(manifest, /* isAsItWas= */ false);
            assertVerifies(restored);
            try (DeletionFixture opened = new DeletionFixture(restored)) {
                assertThat(opened.versions(TRIMMED)).containsExactly(opened.head(TRIMMED));
            }
            assertThat(manifest.isOfOneInstant()).isFalse();
        }
    }

    @Test
    @SystemTest
    void eventBackup_fails_ifTrimsOutpaceEveryRead() throws IOException {
        try (DeletionFixture store = new DeletionFixture(disk)) {
            store.fill(1);
            ServerSource server = new TrimmingSource(store, Integer.MAX_VALUE);

            assertThatThrownBy(() -> backUpEvents(server, store.end()))
                    .hasMessageContaining("trimmed faster than the backup can read");
        }
    }

    @Test
    void fileBackup_takesALaterCut_ifCompactionRunsMeanwhile() throws IOException {
        try (DeletionFixture store = new DeletionFixture(disk)) {
            store.fill(8);
            BackupListener meanwhile =
                    new BackupListener() {
                        private boolean isDone;

                        @Override
                        public void onBytesPlanned(long lengthBytes) {
                            try {
                                if (!isDone) {
                                    isDone = true;
                                    store.fill(8);
                                    writeTombstones(store);
                                    store.compactAll();
                                }
                            } catch (IOException e) {
                                throw new UncheckedIOException(e);
                            }
                        }
                    };

            BackupManifest manifest = backUp(disk, meanwhile);

            assertThat(manifest.corruptions()).isEmpty();
            requireNoName(manifest, RULED);
            assertThat(stateOf(restore(manifest, /* isAsItWas= */ false))).isEqualTo(store.state());
        }
    }

    /** Appends, trims and compacts every segment before each read that the backup reports. */
    @Test
    @SystemTest
    void fileBackup_completes_duringContinuousCompaction() throws IOException {
        try (DeletionFixture store = new DeletionFixture(disk)) {
            for (int i = 0; i < 100; i++) {
                store.append("cart-" + i % 20, TRIMMED);
            }
            List<State> states = new ArrayList<>();
            BackupListener meanwhile =
                    new BackupListener() {
                        @Override
                        public void onBytesRead(long lengthBytes) {
                            try {
                                store.append(KEPT, TRIMMED);
                                store.trim(TRIMMED, store.head(TRIMMED));
                                store.trimAll("cart-" + states.size());
                                store.compactAll();
                                states.add(store.state());
                            } catch (IOException e) {
                                throw new UncheckedIOException(e);
                            }
                        }
                    };

            BackupManifest manifest = backUp(disk, meanwhile);

            assertThat(manifest.corruptions()).isEmpty();
            assertThat(states).hasSameSizeAs(manifest.segments());
            assertThat(target.list("segments/00000")).hasSameSizeAs(manifest.segments());
            MemoryDevice restored = restore(manifest, /* isAsItWas= */ false);
            State state = stateOf(restored);
            assertThat(state).isIn(states);
            try (DeletionFixture again = new DeletionFixture(restored)) {
                again.compactAll();
                assertThat(again.state()).isEqualTo(state);
            }
            assertVerifies(restored);
            // No backup file is named after a newer compaction than its contents reflect.
            assertThat(backUp().segments())
                    .allMatch(copy ->
                            DiskContentSearcher.count(target, copy.file(), "of cart-0") == 0);
        }
    }

    /** The first segment's copy has the expired event, and a later copy reuses its id. */
    @Test
    void fileBackup_isValid_ifAnEventIdIsReusedMeanwhile() throws IOException {
        List<NewEvent> repeated =
                List.of(TestEventFactory.event(RULED, TestEventFactory.id(1), "repeated"));
        try (DeletionFixture store = new DeletionFixture(disk)) {
            store.store.append(DeletionFixture.KEY, repeated);
            store.fill(8);
            List<AppendResult> replies = new ArrayList<>();
            BackupListener meanwhile =
                    new BackupListener() {
                        @Override
                        public void onBytesRead(long lengthBytes) {
                            try {
                                if (replies.isEmpty()) {
                                    store.trimAll(RULED);
                                    store.compactAll();
                                    replies.add(store.store.append(DeletionFixture.KEY, repeated));
                                }
                            } catch (IOException e) {
                                throw new UncheckedIOException(e);
                            }
                        }
                    };

            MemoryDevice restored = restore(backUp(disk, meanwhile), /* isAsItWas= */ false);

            assertThat(stateOf(restored)).isEqualTo(store.state());
            try (DeletionFixture again = new DeletionFixture(restored)) {
                assertThat(again.store.append(DeletionFixture.KEY, repeated))
                        .isEqualTo(store.store.append(DeletionFixture.KEY, repeated));
                assertThat(again.versions(RULED)).containsExactly(9L);
            }
        }
    }

    /** Compacts once while a sealed segment is copied, and once more at any later file access. */
    @Test
    @SystemTest
    void fileBackup_isConsistent_wheneverCompactionInterruptsIt() throws IOException {
        boolean isReached = true;
        for (int reads = 0; isReached; reads += TestScale.sampled(9, 3)) {
            isReached = new ExpiryBackupRestoreTest().backUpWithCompactionAfter(reads);
        }
    }

    private boolean backUpWithCompactionAfter(int reads) throws IOException {
        try (DeletionFixture store = new DeletionFixture(disk)) {
            store.fill(4);
            List<State> states = new ArrayList<>();
            Runnable compact =
                    () -> {
                        try {
                            store.fill(4);
                            store.trim(TRIMMED, store.head(TRIMMED));
                            store.compactAll();
                            states.add(store.state());
                        } catch (IOException e) {
                            throw new UncheckedIOException(e);
                        }
                    };
            FaultyDevice source = new FaultyDevice(disk);
            int[] left = {-1};
            source.faults()
                    .runBefore(
                            Operation.READ,
                            /* times= */ 1_000_000,
                            () -> {
                                if (left[0]-- == 0) {
                                    compact.run();
                                }
                            });
            BackupListener listener =
                    new BackupListener() {
                        @Override
                        public void onBytesRead(long lengthBytes) {
                            if (states.isEmpty()) {
                                compact.run();
                                left[0] = reads;
                            }
                        }
                    };

            BackupManifest manifest = backUp(source, listener);

            assertThat(manifest.corruptions()).as("after %d reads", reads).isEmpty();
            assertThat(stateOf(restore(manifest, /* isAsItWas= */ false)))
                    .as("after %d reads", reads)
                    .isIn(states);
            return states.size() == 2;
        }
    }

    @Test
    void restore_appliesLaterTombstonesOnlyToRestoredEvents() throws IOException {
        BackupManifest before;
        State then;
        try (DeletionFixture store = new DeletionFixture(disk)) {
            store.fill(4);
            then = store.state();
            before = backUp();
            store.fill(4);
            writeTombstones(store);
            store.compactAll();
            backUp();
        }
        assertThat(stateOf(restore(before, /* isAsItWas= */ true))).isEqualTo(then);

        MemoryDevice restored = restore(before, /* isAsItWas= */ false);

        try (DeletionFixture store = new DeletionFixture(restored)) {
            assertThat(store.store.engine().features()).contains(FormatFeatures.EXPIRED);
            assertThat(store.versions(KEPT)).hasSize(4);
            assertThat(store.events())
                    .hasSize(12)
                    .allMatch(event -> List.of(KEPT, TRIMMED).contains(event.streamId()));
            assertThat(store.generationStart(ENDED)).isEqualTo(4);
            store.fill(2);
            store.compactAll();
            for (String stream : List.of(ENDED, SNAPSHOTS, RULED)) {
                assertThat(store.versions(stream)).as(stream).containsExactly(4L, 5L);
            }
            // The trim is skipped, because it kept only events that are newer than the backup.
            assertThat(store.versions(TRIMMED)).hasSize(12).startsWith(0L).endsWith(11L);
        }
        assertVerifies(restored);
    }

    @Test
    void restore_keepsCheckpointsAndSnapshots_andDoesNotDeleteTwice() throws IOException {
        String positions = "$processor-mail";
        BackupManifest before;
        try (DeletionFixture store = new DeletionFixture(disk)) {
            store.fill(1);
            store.trimAll(ENDED);
            store.fill(2);
            store.append(positions, positions);
            before = backUp();
            store.append(SNAPSHOTS, positions);
            store.trim(SNAPSHOTS, store.head(SNAPSHOTS));
            store.trim(positions, store.head(positions));
            backUp();
        }

        try (DeletionFixture store = new DeletionFixture(restore(before, /* isAsItWas= */ false))) {
            assertThat(store.versions(ENDED)).containsExactly(1L, 2L);
            assertThat(store.versions(SNAPSHOTS)).containsExactly(1L, 2L);
            assertThat(store.versions(positions)).containsExactly(0L, 1L);
        }
    }

    @Test
    void restore_ignoresDivergedTombstones_evenAfterTheirCompaction() throws IOException {
        BackupManifest common;
        BackupManifest own;
        State state;
        try (DeletionFixture store = new DeletionFixture(disk)) {
            store.append(KEPT);
            common = backUp();
            store.append(KEPT);
            store.append(RULED);
            own = backUp();
            state = store.state();
        }
        MemoryDevice other = restore(common, /* isAsItWas= */ false);
        try (DeletionFixture store = new DeletionFixture(other)) {
            store.append(KEPT);
            store.append(RULED);
            store.trimAll(RULED);
            store.compactAll();
        }
        backUp(other, BackupListener.NONE);

        assertThat(stateOf(restore(own, /* isAsItWas= */ false))).isEqualTo(state);
    }

    @Test
    @SystemTest
    void interruptedRestore_neverExposesExpiredEvents() throws IOException {
        BackupManifest before;
        try (DeletionFixture store = new DeletionFixture(disk)) {
            store.fill(1);
            before = backUp();
            store.trimAll(ENDED);
            backUp();
        }
        boolean isDone = false;
        for (int operations = 0; !isDone; operations += 5) {
            MemoryDevice restored = new MemoryDevice();
            FaultyDevice device = new FaultyDevice(restored);
            device.faults().crashAfter(operations);
            try (BackupTarget open = BackupTarget.open(target)) {
                isDone = DirectRestore.restore(open, before, device, BackupListener.NONE).isEmpty();
            } catch (IOException _) {
                // the injected crash
            }
            if (isDone || restored.exists(StoreMetadata.PATH)) {
                assertThat(stateOf(restored).events())
                        .noneMatch(event -> event.streamId().equals(ENDED));
            }
        }
    }

    private static List<FrameScanner.Frame> framesOfFirstSegment(MemoryDevice device)
            throws IOException {
        FrameScanner frames = new FrameScanner(device);
        return frames.of(frames.segments(0).getFirst());
    }

    private static MemoryDevice corrupted(MemoryDevice device, FrameScanner.Frame frame)
            throws IOException {
        MemoryDevice copy = device.copy();
        assertThat(copy.flipBits(TestStore.dataFile(0), frame.start() + 30, 1)).isTrue();
        return copy;
    }

    /** Repairs from the backup if {@code isFromBackup}, and otherwise accepts the loss. */
    private RepairPlan repair(MemoryDevice device, boolean isFromBackup) throws IOException {
        try (StoreFiles files = StoreFiles.open(device);
                BackupTarget open = BackupTarget.openOrCreate(target, files.metadata().storeId())) {
            RepairPlan plan =
                    RepairPlanner.plan(
                            files,
                            Optional.of(open).filter(_ -> isFromBackup),
                            Optional.of(Instant.now()).filter(_ -> !isFromBackup),
                            _ -> {});
            RepairExecutor.execute(
                    files, plan, Instant.now(), RestoreSettings.DEFAULT, BackupListener.NONE);
            return plan;
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"open", "sealed", "compacted"})
    @SystemTest
    void repairOfAnyFrame_doesNotChangeWhatReadersSee(String segmentAtBackup) throws IOException {
        State state;
        long copiedBytes = Long.MAX_VALUE;
        try (DeletionFixture store = new DeletionFixture(disk)) {
            store.fill(1);
            store.append(TRIMMED); // starts an expired run that extends beyond the backup
            if (segmentAtBackup.equals("open")) {
                copiedBytes = backUp().lengthBytes();
            }
            store.fill(6);
            if (segmentAtBackup.equals("sealed")) {
                backUp();
            }
            store.erase(KEPT, 0);
            writeTombstones(store);
            store.compactAll();
            state = store.state();
        }
        if (segmentAtBackup.equals("compacted")) {
            backUp();
        }
        for (FrameScanner.Frame frame : framesOfFirstSegment(disk)) {
            if (frame.end() <= copiedBytes) {
                MemoryDevice device = corrupted(disk, frame);

                assertThat(repair(device, /* isFromBackup= */ true).lost())
                        .as("%s", frame)
                        .isEmpty();

                assertThat(stateOf(device)).as("%s", frame).isEqualTo(state);
                try (DeletionFixture store = new DeletionFixture(device)) {
                    store.compactAll();
                    assertThat(store.state()).isEqualTo(state);
                }
                assertThat(DiskContentSearcher.in(device, RULED))
                        .allMatch(file -> file.startsWith("repair-") || !file.endsWith(".evts"));
            }
        }
    }

    @Test
    void repair_doesNotReplaceLiveEventsWithACompactedCopy() throws IOException {
        BackupManifest before;
        State then;
        try (DeletionFixture store = new DeletionFixture(disk)) {
            store.fill(6);
            store.trim(KEPT, 1);
            then = store.state();
            before = backUp();
            writeTombstones(store);
            store.compactAll();
            backUp();
        }
        MemoryDevice restored = restore(before, /* isAsItWas= */ true);
        MemoryDevice device = corrupted(restored, framesOfFirstSegment(restored).get(2));

        RepairPlan plan = repair(device, /* isFromBackup= */ true);

        assertThat(plan.problems())
                .singleElement()
                .asString()
                .contains("tombstones may be missing from this store");
        assertThat(stateOf(device)).isEqualTo(then);
    }

    @Test
    void acceptingLossOfExpiredEvents_keepsLiveEventsAndStreamHeads() throws IOException {
        State state;
        try (DeletionFixture store = new DeletionFixture(disk)) {
            store.fill(3);
            writeTombstones(store);
            store.compactAll();
            state = store.state();
        }
        List<FrameScanner.Frame> gone =
                framesOfFirstSegment(disk).stream()
                        .filter(frame -> frame.kind() == FrameKind.GONE)
                        .toList();
        assertThat(gone).hasSizeGreaterThan(3);
        for (FrameScanner.Frame frame : gone) {
            MemoryDevice device = corrupted(disk, frame);

            assertThat(repair(device, /* isFromBackup= */ false).lost()).isEmpty();

            assertThat(stateOf(device)).as("%s", frame).isEqualTo(state);
            try (DeletionFixture store = new DeletionFixture(device)) {
                assertThatThrownBy(() -> backUpWithoutLossesToNewTarget(store))
                        .hasMessageContaining("an accepted data loss");
            }
        }
    }

    @Test
    void erasureThatEndsInALostEvent_isCompacted() throws IOException {
        try (DeletionFixture store = new DeletionFixture(disk)) {
            store.append("secret");
            store.append("secret");
            store.fill(8);
        }
        FrameScanner.Frame second =
                framesOfFirstSegment(disk).stream()
                        .filter(frame -> frame.kind() == FrameKind.EVENTS)
                        .toList()
                        .get(1);
        MemoryDevice device = corrupted(disk, second);
        assertThat(repair(device, /* isFromBackup= */ false).accepted()).hasSize(1);

        try (DeletionFixture store = new DeletionFixture(device)) {
            assertThat(store.head("secret")).isOne();
            store.erase("secret", 0, Long.MAX_VALUE);
            store.compactAll();
        }

        assertThat(DiskContentSearcher.count(device, TestStore.dataFile(0), "of secret")).isZero();
        assertVerifies(device);
    }

    private static void backUpWithoutLossesToNewTarget(DeletionFixture source) throws IOException {
        ServerSource server =
                new ServerSource(source.store) {
                    @Override
                    public @Nullable LostEventRange lostRange(int partitionId, long sequence) {
                        return null;
                    }
                };
        new ExpiryBackupRestoreTest().backUpEvents(server, source.end());
    }

    @Test
    void eventBackup_appliesTombstonesEarly_ifTheyExceedTheMemory() throws IOException {
        maxTombstones = 1;
        eventBackup_omitsExpiredEvents_butKeepsHeadsAndGenerations(/* isCompacted= */ false);
    }
}
