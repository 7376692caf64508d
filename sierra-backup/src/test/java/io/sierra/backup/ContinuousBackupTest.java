package io.sierra.backup;

import static io.sierra.storage.testing.DeletionFixture.ENDED;
import static io.sierra.storage.testing.DeletionFixture.KEPT;
import static io.sierra.storage.testing.DeletionFixture.TRIMMED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.backup.continuous.ContinuousBackup;
import io.sierra.backup.continuous.ContinuousBackupOptions;
import io.sierra.backup.restore.DirectRestore;
import io.sierra.backup.restore.PostBackupDeletionPolicy;
import io.sierra.backup.restore.Restore;
import io.sierra.backup.restore.RestoreResult;
import io.sierra.backup.restore.RestoreSettings;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.read.ExpiredRange;
import io.sierra.storage.read.SequenceJumps;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.testing.DeletionFixture;
import io.sierra.storage.testing.DeletionFixture.State;
import io.sierra.storage.testing.StoredEvent;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.storage.testing.TestStore;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests continuous backups into a bucket in memory, with a manual clock. */
@IntegrationTest
final class ContinuousBackupTest {
    private static final StoreMetadata STORE =
            StoreMetadata.forLogicalCopy(
                    new UUID(0x7000, Long.MIN_VALUE), 1, 1, StoreOptions.MIN_SEGMENT_BYTES);
    private static final Duration RETENTION = Duration.ofDays(3);

    @TempDir private Path staging;
    private Instant now = Instant.parse("2027-01-05T09:00:00Z");
    private final FaultyObjectStore bucket = new FaultyObjectStore(() -> now);
    private final List<String> warnings = new ArrayList<>();
    private final BackupListener listener =
            new BackupListener() {
                @Override
                public void onFileNotReused(String problem) {
                    warnings.add(problem);
                }

                @Override
                public void onCorruption(String problem) {
                    warnings.add(problem);
                }

                @Override
                public void onIncomplete(String problem) {
                    warnings.add(problem);
                }
            };
    private BackupTargetLocation location;
    private DeletionFixture store;
    private OptionalLong foldBytes = OptionalLong.empty();
    private boolean trimsAfterNextCut;
    private Duration clockError = Duration.ZERO;
    private Duration serverClockError = Duration.ZERO;
    private long unreadableFrom = Long.MAX_VALUE;
    private boolean isOffline;

    /** Fails the reads that reach this sequence from an earlier one. */
    private long failingPageStart = -1;

    /** If set, each query for expired events covers one sequence, and fails at this sequence. */
    private long failingGap = -1;

    @BeforeEach
    void open() throws IOException {
        location = BackupTargetLocation.ofBucket(bucket, staging);
        store = new DeletionFixture(new MemoryDevice());
        store.fill(2);
    }

    @AfterEach
    void close() throws IOException {
        store.close();
    }

    /** A backup process. */
    private final class Follower extends ExpiryBackupRestoreTest.ServerSource {
        private final DeletionFixture source;
        private final ContinuousBackup backup;

        Follower() throws IOException {
            this(store, /* takesOver= */ false);
        }

        Follower(DeletionFixture source, boolean takesOver) throws IOException {
            super(source.store);
            this.source = source;
            this.backup =
                    new ContinuousBackup(
                            location,
                            new ContinuousBackupOptions(
                                    Optional.of(RETENTION),
                                    foldBytes,
                                    takesOver,
                                    /* skipsChecksums= */ false),
                            () -> now.plus(clockError),
                            _ -> {});
        }

        @Override
        public EventBackup.Cut takeNewCut() throws IOException {
            long end = isOffline ? -2 : source.end();
            if (trimsAfterNextCut) {
                trimsAfterNextCut = false;
                source.append(TRIMMED);
                source.trim(TRIMMED, source.head(TRIMMED));
            }
            return new EventBackup.Cut(Set.of(), List.of(end), /* isOfOneInstant= */ true);
        }

        @Override
        public OptionalLong serverTimeMillis() {
            return OptionalLong.of(now.plus(serverClockError).toEpochMilli());
        }

        @Override
        public void read(int partitionId, long first, long end, EventBackup.Receiver receiver)
                throws IOException {
            super.read(
                    partitionId,
                    first,
                    end,
                    event -> {
                        // The search for tombstones has no end, and does not read other events.
                        boolean failsPage =
                                first < failingPageStart && failingPageStart <= event.sequence();
                        if ((failsPage || event.sequence() >= unreadableFrom)
                                && end != Long.MAX_VALUE) {
                            throw new UnreadablePartitionException("injected");
                        }
                        receiver.receive(event);
                    });
        }

        @Override
        public ExpiredRange expiredRange(int partitionId, long first, long end) throws IOException {
            if (first == failingGap) {
                throw new UnreadablePartitionException("injected");
            }
            return super.expiredRange(partitionId, first, failingGap < 0 ? end : first + 1);
        }

        /** Adds a recovery point, and returns a time that selects the point. */
        Instant run() throws IOException {
            do {
                pass(Duration.ofSeconds(1));
                backup.backUpNewEvents(STORE, new UUID(0, source == store ? 1 : 2), this, listener);
                pass(Duration.ofSeconds(1));
            } while (!backup.runMaintenance(Runnable::run, listener));
            return now;
        }
    }

    private void pass(Duration time) {
        now = now.plus(time);
    }

    private Instant restoreInto(Device device, Instant time, PostBackupDeletionPolicy deletions)
            throws IOException {
        try (BackupTarget target = location.open()) {
            RestoreResult result =
                    DirectRestore.restore(
                            target,
                            new RecoveryPoints(target).baseBackupFor(Optional.of(time)),
                            device,
                            listener,
                            deletions,
                            time);
            assertThat(result.offlineReasons()).isEmpty();
            return Instant.parse(result.manifest().finishedAt());
        }
    }

    private static void assertEndsAt(BrokenDeltaChainException chain, Instant reached) {
        assertThat(chain.problem())
                .isEqualTo(
                        new RestoreProblem.BrokenChain(
                                String.valueOf(chain.getMessage()), reached));
    }

    private State stateAt(Instant time) throws IOException {
        MemoryDevice device = new MemoryDevice();
        restoreInto(device, time, PostBackupDeletionPolicy.ERASURES);
        return ExpiryBackupRestoreTest.stateOf(device);
    }

    /** Returns an earlier state with the erasures of a store. */
    private static State withErasuresOf(DeletionFixture later, State state) throws IOException {
        List<EventId> erased =
                later.events().stream().filter(StoredEvent::isErased).map(StoredEvent::id).toList();
        return new State(
                state.events().stream()
                        .map(event -> erased.contains(event.id()) ? event.erased() : event)
                        .toList(),
                state.streams());
    }

    private List<String> verify() throws IOException {
        try (BackupTarget target = location.open()) {
            return new RecoveryPoints(target).verify();
        }
    }

    static LongStream seeds() {
        return RandomTestSeeds.from(1, TestScale.sampled(1, 3));
    }

    @ParameterizedTest(name = "-Dsierra.seed={0}")
    @MethodSource("seeds")
    @SystemTest
    void restoresEqualTheModel_despiteOutagesAndCrashes(long seed) throws IOException {
        Random random = new Random(seed);
        foldBytes = OptionalLong.of(5_000);
        Follower[] followers = {new Follower(), new Follower()};
        NavigableMap<Instant, State> model = new TreeMap<>();
        List<Instant> acknowledged = new ArrayList<>();
        for (int step = 0; step < 40; step++) {
            pass(Duration.ofHours(random.nextInt(4) == 0 ? 10 : 0));
            change(random);
            int index = random.nextInt(followers.length);
            boolean crashes = random.nextInt(3) == 0;
            injectFault(random, crashes);
            try {
                acknowledged.add(followers[index].run());
            } catch (IOException e) {
                assertThat(e).hasMessageFindingMatch("injected|in use by another backup");
                pass(Duration.ofSeconds(1));
            }
            bucket.interceptor = _ -> {};
            trimsAfterNextCut = false;
            model.put(now, store.state());
            if (crashes) {
                followers[index] = new Follower();
            }
        }
        pass(Duration.ofHours(1));
        acknowledged.add(new Follower().run());
        model.put(now, store.state());

        for (Instant time : model.tailMap(now.minus(RETENTION)).keySet()) {
            if (time.equals(now)
                    || (!time.isBefore(acknowledged.getFirst()) && random.nextInt(4) == 0)) {
                MemoryDevice device = new MemoryDevice();
                Instant reached = restoreInto(device, time, PostBackupDeletionPolicy.ERASURES);
                State expected =
                        Objects.requireNonNull(
                                        model.ceilingEntry(
                                                acknowledged.contains(time) ? time : reached))
                                .getValue();
                assertThat(reached).isBeforeOrEqualTo(time);
                assertThat(ExpiryBackupRestoreTest.stateOf(device))
                        .isEqualTo(withErasuresOf(store, expected));
            }
        }
        assertThat(warnings).as("an outage is not damage").isEmpty();
        assertThat(verify()).isEmpty();
        assertThat(staging).isEmptyDirectory();
    }

    private void change(Random random) throws IOException {
        store.fill(1);
        switch (random.nextInt(8)) {
            case 0 -> store.trim(TRIMMED, store.head(TRIMMED));
            case 1 -> store.trimAll(ENDED);
            case 2 -> store.expire("telemetry-");
            case 3 -> store.erase(KEPT, random.nextLong(store.head(KEPT)));
            case 4 -> trimsAfterNextCut = true;
            default -> appendLarge(random.nextInt(3));
        }
    }

    private void appendLarge(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            store.append(KEPT); // also runs the background work

            assertThat(
                            store.store.append(
                                    DeletionFixture.KEY,
                                    List.of(TestEventFactory.event(KEPT, "x".repeat(30_000)))))
                    .isInstanceOf(AppendResult.Appended.class);
        }
    }

    /**
     * Fails one request, and in a crash all later requests. Prefetches have no fixed order to
     * count.
     */
    private void injectFault(Random random, boolean crashes) {
        AtomicInteger left = new AtomicInteger(random.nextInt(1 << random.nextInt(3, 10)));
        int unreadable = random.nextInt(60);
        bucket.interceptor =
                request -> {
                    if (request.startsWith("read log/")
                            ? request.endsWith("0" + unreadable)
                            : left.getAndDecrement() == 0 || (crashes && left.get() < 0)) {
                        throw new IOException("injected");
                    }
                };
    }

    @Test
    void oneEvent_uploadsAboutItsSize_andAnIdleStoreNothing() throws IOException {
        Follower follower = new Follower();
        follower.run();
        long writes = bucket.writes;
        store.append(KEPT);
        follower.run();
        pass(Duration.ofHours(2));
        follower.run();
        new Follower().run();

        assertThat(bucket.writes).isEqualTo(writes + 1);
        assertThat(bucket.read(bucket.keys("log").getLast()))
                .hasSizeLessThan(
                        (int)
                                (1.5
                                        * FrameEncoder.lengthOf(
                                                List.of(
                                                        TestEventFactory.event(
                                                                KEPT, "of " + KEPT)))));
    }

    @Test
    void loserOfARace_continuesTheWinnersDelta_andDeletesItsParts() throws IOException {
        Follower loser = new Follower();
        loser.run();
        appendLarge(40);
        bucket.interceptor =
                request -> {
                    if (request.startsWith("wrote log/")) {
                        bucket.interceptor = _ -> {};
                        new Follower().run();
                        store.append(KEPT);
                    }
                };

        assertThat(stateAt(loser.run())).isEqualTo(store.state());
        assertThat(bucket.keys("log")).filteredOn(key -> key.contains(".")).hasSize(1);
    }

    @Test
    void erasedData_leavesTheTargetAfterTheRetention() throws IOException {
        Follower follower = new Follower();
        store.append("secret");
        Instant first = follower.run();
        store.append("secret");
        follower.run();
        store.erase("secret", 0);
        store.erase("secret", 1);
        for (int day = 0; day <= RETENTION.toDays(); day++) {
            follower.run();
            pass(Duration.ofDays(1));
        }

        assertThat(targetContains("of secret")).isFalse();
        assertThat(stateAt(now)).isEqualTo(store.state());
        assertThatThrownBy(() -> stateAt(first))
                .hasMessageContaining("no recovery point at or before");
    }

    @Test
    void erasedDataOfAnIdleStore_leavesTheTargetWithinAnHourAfterTheRetention() throws IOException {
        Follower follower = new Follower();
        store.append("secret");
        store.fill(3);
        follower.run();
        store.erase("secret", 0);
        Instant expiry = follower.run().plus(RETENTION);

        while (now.isBefore(expiry.minus(Duration.ofHours(1)))) {
            follower.run();
            pass(Duration.ofHours(1));
        }
        assertThat(targetContains("of secret")).as("before the expiry").isTrue();
        pass(Duration.ofHours(1));
        follower.run();

        assertThat(targetContains("of secret")).isFalse();
        assertThat(stateAt(now)).isEqualTo(store.state());
    }

    private boolean targetContains(String text) {
        return bucket.contents.values().stream()
                .anyMatch(bytes -> new String(bytes, StandardCharsets.ISO_8859_1).contains(text));
    }

    @Test
    void gap_failsLaterRestores_butHidesNoLaterErasure() throws IOException {
        Follower follower = new Follower();
        follower.run();
        store.append(KEPT);
        Instant reached =
                restoreInto(new MemoryDevice(), follower.run(), PostBackupDeletionPolicy.NONE);
        State before = store.state();
        store.append(KEPT);
        follower.run();
        String lost = bucket.keys("log").getLast();
        store.erase(KEPT, 0);
        follower.run();
        bucket.delete(lost);

        MemoryDevice device = new MemoryDevice();
        assertThatThrownBy(() -> restoreInto(device, now, PostBackupDeletionPolicy.ALL))
                .hasMessageContaining(lost + " is missing")
                .isInstanceOfSatisfying(
                        BrokenDeltaChainException.class, e -> assertEndsAt(e, reached));
        assertThat(device.list("")).isEmpty();
        assertThat(verify()).singleElement().asString().contains(lost);
        assertThat(stateAt(reached)).isEqualTo(withErasuresOf(store, before));
        assertThat(warnings).singleElement().asString().contains(lost);
        pass(Duration.ofHours(1));
        assertThat(stateAt(follower.run())).isEqualTo(store.state());
    }

    @ParameterizedTest
    @CsvSource({
        "log, true",
        "log, false",
        "segments, true",
        "segments, false",
        "manifests, true",
        "manifests, false",
        "store-id, true"
    })
    @SystemTest
    void corruptTarget_getsANewBase(String folder, boolean isDeleted) throws IOException {
        new Follower().run();
        store.fill(1);
        new Follower().run();
        for (String key : bucket.keys(folder)) {
            if (isDeleted) {
                bucket.delete(key);
            } else {
                byte[] contents = Objects.requireNonNull(bucket.contents.get(key));
                contents[Math.min(69, contents.length - 1)] ^= 1;
            }
        }

        assertThat(stateAt(new Follower().run())).isEqualTo(store.state());
    }

    @Test
    void takeover_fencesTheOldStore_andKeepsBothHistories() throws IOException {
        Follower old = new Follower();
        old.run();
        store.fill(1);
        Instant fork = old.run();
        State shared = store.state();
        MemoryDevice device = new MemoryDevice();
        restoreInto(device, fork, PostBackupDeletionPolicy.ALL);
        try (DeletionFixture restored = new DeletionFixture(device)) {
            assertThatThrownBy(new Follower(restored, /* takesOver= */ false)::run)
                    .isInstanceOf(DivergedStoreException.class);
            store.fill(1);
            Instant abandoned = old.run();
            restored.fill(2);
            bucket.interceptor =
                    request -> {
                        if (request.startsWith("write manifests")) {
                            throw new IOException("injected");
                        }
                    };
            assertThatThrownBy(new Follower(restored, /* takesOver= */ true)::run)
                    .hasMessage("injected");
            bucket.interceptor = _ -> {};
            assertThatThrownBy(old::run).isInstanceOf(DivergedStoreException.class);
            assertThat(stateAt(now)).isEqualTo(store.state());

            Follower successor = new Follower(restored, /* takesOver= */ false);
            successor.run();
            restored.erase(KEPT, store.head(KEPT)); // another event in the old history
            assertThat(stateAt(successor.run())).isEqualTo(restored.state());
            assertThat(stateAt(abandoned)).isEqualTo(store.state());
            restored.erase(KEPT, 0);
            successor.run();
            assertThat(stateAt(fork)).isEqualTo(withErasuresOf(restored, shared));
            assertThatThrownBy(new Follower()::run).isInstanceOf(DivergedStoreException.class);
            assertThat(verify()).isEmpty();

            bucket.delete(bucket.keys("manifests").getLast());
            assertThatThrownBy(() -> stateAt(now)).hasMessageContaining("base that is missing");
        }
    }

    @Test
    void lostManifestOfATakeover_hidesNoErasureOfTheOldStore() throws IOException {
        MemoryDevice device = new MemoryDevice();
        restoreInto(device, new Follower().run(), PostBackupDeletionPolicy.ALL);
        store.append(KEPT);
        Instant abandoned = new Follower().run();
        store.erase(KEPT, store.head(KEPT));
        new Follower().run();
        foldBytes = OptionalLong.of(1);
        try (DeletionFixture restored = new DeletionFixture(device)) {
            Follower successor = new Follower(restored, /* takesOver= */ true);
            successor.run();
            String manifest = bucket.keys("manifests").getLast();
            restored.fill(1);
            successor.run();
            bucket.delete(manifest);
        }

        assertThat(stateAt(abandoned)).isEqualTo(store.state());
        assertThat(warnings).singleElement().asString().contains("until the next base");
    }

    @Test
    void takeoverWithALostSegment_deletesNoEventOfTheOldStore() throws IOException {
        MemoryDevice device = new MemoryDevice();
        restoreInto(device, new Follower().run(), PostBackupDeletionPolicy.ALL);
        store.append(KEPT);
        Instant abandoned = new Follower().run();
        List<String> older = bucket.keys("segments");
        try (DeletionFixture restored = new DeletionFixture(device)) {
            restored.append(KEPT);
            Follower successor = new Follower(restored, /* takesOver= */ true);
            successor.run();
            restored.erase(KEPT, restored.head(KEPT));
            successor.run();
        }
        bucket.keys("segments").stream()
                .filter(key -> !older.contains(key))
                .forEach(bucket.contents::remove);

        assertThat(stateAt(abandoned)).isEqualTo(store.state());
    }

    @Test
    void divergedStoreWithTheSameHistoryId_needsATakeover() throws IOException {
        new Follower().run();
        store.close();
        store = new DeletionFixture(new MemoryDevice());
        store.fill(2);

        assertThatThrownBy(new Follower()::run).isInstanceOf(DivergedStoreException.class);
        assertThat(stateAt(new Follower(store, /* takesOver= */ true).run()))
                .isEqualTo(store.state());
    }

    @Test
    void rolledBackStore_cannotReplaceTheDeltasBeforeAGap() throws IOException {
        Instant early = new Follower().run();
        store.fill(1);
        new Follower().run();
        MemoryDevice snapshot = new MemoryDevice();
        restoreInto(snapshot, early, PostBackupDeletionPolicy.NONE);
        store.append(KEPT);
        new Follower().run();
        bucket.contents.put(bucket.keys("log").getLast(), new byte[0]);
        store.close();
        store = new DeletionFixture(snapshot);

        assertThatThrownBy(new Follower()::run).isInstanceOf(DivergedStoreException.class);
    }

    @Test
    void runningBackup_noticesALostPartWithinAnHour() throws IOException {
        Follower follower = new Follower();
        follower.run();
        appendLarge(40);
        pass(Duration.ofHours(1));
        follower.run();
        bucket.delete(bucket.keys("log").getLast());
        pass(Duration.ofHours(1));

        assertThat(stateAt(follower.run())).isEqualTo(store.state());
    }

    @Test
    void fullTarget_isPrunedBeforeTheFold() throws IOException {
        foldBytes = OptionalLong.of(1);
        Follower follower = new Follower();
        follower.run();
        store.fill(1);
        follower.run();
        String oldest = bucket.keys("manifests").getFirst();
        bucket.interceptor =
                request -> {
                    if (request.startsWith("write segments")
                            && bucket.contents.containsKey(oldest)) {
                        throw new IOException("No space left on device");
                    }
                };
        pass(RETENTION.plusDays(1));
        store.fill(1);

        assertThat(stateAt(follower.run())).isEqualTo(store.state());
    }

    @Test
    void bucketWithoutConditionalWrites_isRejected() {
        bucket.overwrites = true;
        assertThatThrownBy(() -> new Follower().run())
                .hasMessageContaining("needs conditional writes");
    }

    @Test
    void expiredLock_passesToAnotherProcess_andStopsItsHolder() throws IOException {
        try (BackupTarget stalled = location.openOrCreate(STORE.storeId())) {
            assertThatThrownBy(new Follower()::run)
                    .hasMessageContaining("in use by another backup");
            for (String lease : bucket.keys("leases")) {
                bucket.interceptor =
                        request -> {
                            if (request.startsWith(
                                    "write " + lease.substring(0, lease.indexOf('.')))) {
                                throw new IOException("stalled");
                            }
                        };
            }
            pass(Duration.ofMinutes(2));
            new Follower().run();
            bucket.interceptor = _ -> {};
            bucket.create("segments/00000/of-a-running-backup.evts", new byte[1]);

            assertThatThrownBy(() -> new BackupPruner(stalled).prune(OptionalInt.empty()))
                    .hasMessageContaining("taken over the expired lock");
        }
    }

    @Test
    void clockThatJumpsAhead_prunesNothing() throws IOException {
        foldBytes = OptionalLong.of(1);
        Instant first = new Follower().run();
        State before = store.state();
        store.fill(1);
        new Follower().run();
        clockError = Duration.ofDays(365);
        new Follower().run();

        assertThat(stateAt(first)).isEqualTo(before);
    }

    @Test
    void clockThatJumpsAhead_falsifiesNoRecoveryPoint() throws IOException {
        new Follower().run();
        clockError = Duration.ofDays(365);
        store.fill(1);
        Instant during = new Follower().run();
        State before = store.state();
        clockError = Duration.ZERO;
        store.fill(1);

        assertThat(stateAt(new Follower().run())).isEqualTo(store.state());
        assertThat(stateAt(during)).isEqualTo(before);
        assertThat(warnings).singleElement().asString().contains("clock is in the future");
    }

    @Test
    void targetClockThatIsBehind_falsifiesNoRecoveryPoint() throws IOException {
        clockError = Duration.ofHours(2);
        serverClockError = clockError;
        Instant first = new Follower().run().plus(clockError);
        State before = store.state();
        store.fill(1);
        pass(Duration.ofMinutes(90));
        new Follower().run();

        assertThat(stateAt(first)).isEqualTo(before);
        assertThat(warnings).isEmpty();
    }

    @Test
    void jumpOfTheClockThatTheServerShares_falsifiesNoRecoveryPoint() throws IOException {
        Follower follower = new Follower();
        follower.run();
        clockError = Duration.ofDays(365);
        serverClockError = clockError;
        store.fill(1);

        assertThat(stateAt(follower.run().plus(Duration.ofHours(1)))).isEqualTo(store.state());
    }

    @Test
    void newBaseThatLags_hidesNeitherOlderEventsNorLaterErasures() throws IOException {
        new Follower().run();
        store.trimAll(ENDED);
        store.fill(1);
        Instant complete = new Follower().run();
        State before = store.state();
        String segment = bucket.keys("segments").getFirst();
        byte[] intact = Objects.requireNonNull(bucket.contents.remove(segment));
        unreadableFrom = 0;
        new Follower().run();
        bucket.contents.put(segment, intact);

        try (BackupTarget target = location.open()) {
            RecoveryPoints points = new RecoveryPoints(target);
            assertThat(points.newestLaggingPartitions()).containsExactly(0);
            String option =
                    points.suggestMoreCompleteRestore(points.baseBackupFor(Optional.empty()))
                            .orElseThrow();
            assertThat(stateAt(Instant.parse(option.replace("--to-time ", "")))).isEqualTo(before);
        }
        unreadableFrom = Long.MAX_VALUE;
        store.erase(KEPT, 1);
        new Follower().run();
        MemoryDevice device = new MemoryDevice();
        restoreInto(device, complete, PostBackupDeletionPolicy.ALL);

        assertThat(ExpiryBackupRestoreTest.stateOf(device))
                .isEqualTo(withErasuresOf(store, before));
    }

    @Test
    void laggingPartition_hasNoHoleInATrimmedStream() throws IOException {
        new Follower().run();
        store.fill(2);
        long kept = store.head(TRIMMED) + 1;
        store.append(TRIMMED);
        unreadableFrom = store.end();
        store.append(KEPT);
        store.trim(TRIMMED, kept);
        MemoryDevice device = new MemoryDevice();
        restoreInto(device, new Follower().run(), PostBackupDeletionPolicy.ALL);

        try (DeletionFixture restored = new DeletionFixture(device)) {
            assertThat(restored.events())
                    .isEqualTo(
                            store.events().stream()
                                    .filter(event -> event.partitionSequence() < unreadableFrom)
                                    .toList());
        }
    }

    @Test
    void vanishedTarget_isNotReplaced_andIsContinuedWhenItReturns() throws IOException {
        Follower follower = new Follower();
        follower.run();
        Map<String, byte[]> mounted = Map.copyOf(bucket.contents);
        bucket.contents.clear();
        store.fill(1);

        assertThatThrownBy(follower::run).hasMessageContaining("has lost all its backups");
        assertThat(bucket.contents).isEmpty();
        bucket.contents.putAll(mounted);
        assertThat(stateAt(follower.run())).isEqualTo(store.state());
    }

    @Test
    void targetThatRejectsEveryUpload_isPruned() throws IOException {
        foldBytes = OptionalLong.of(1);
        for (int day = 0; day < 3; day++) {
            store.fill(1);
            new Follower().run();
            pass(RETENTION.plusDays(1));
        }
        foldBytes = OptionalLong.empty();
        store.fill(1);
        Follower follower = new Follower();
        follower.backup.backUpNewEvents(STORE, new UUID(0, 1), follower, listener);
        String oldest = bucket.keys("manifests").getFirst();
        bucket.interceptor =
                request -> {
                    if (request.startsWith("write") && bucket.contents.containsKey(oldest)) {
                        throw new IOException("storage cap exceeded");
                    }
                };

        assertThat(follower.backup.runMaintenance(Runnable::run, listener)).isTrue();
        assertThat(bucket.contents).doesNotContainKey(oldest);
        assertThat(stateAt(follower.run())).isEqualTo(store.state());
    }

    /** Writes three bases, of which two expire just before the last delta. */
    private List<String> writeExpiredBases() throws IOException {
        foldBytes = OptionalLong.of(1);
        for (int i = 0; i < 3; i++) {
            store.fill(1);
            new Follower().run();
        }
        foldBytes = OptionalLong.empty();
        pass(RETENTION.plusDays(1));
        store.fill(1);
        Follower follower = new Follower();
        follower.backup.backUpNewEvents(STORE, new UUID(0, 1), follower, listener);
        return bucket.keys("manifests");
    }

    @ParameterizedTest
    @CsvSource({"write, true", "write, false", "write segments, true", "write segments, false"})
    @SystemTest
    void fullTargetThatNeedsANewBase_isPrunedUpToAnIntactBase(String rejected, boolean takesOver)
            throws IOException {
        List<String> bases = writeExpiredBases();
        if (!takesOver) {
            try (BackupTarget target = location.open()) {
                bucket.delete(target.manifest(Optional.empty()).segments().getLast().file());
            }
        }
        bucket.interceptor =
                request -> {
                    if (request.startsWith(rejected)
                            && bucket.contents.containsKey(bases.getFirst())) {
                        throw new IOException("storage cap exceeded");
                    }
                };
        try (DeletionFixture other = new DeletionFixture(new MemoryDevice())) {
            other.fill(1);
            Follower follower = new Follower(takesOver ? other : store, takesOver);

            assertThatThrownBy(follower::run).hasMessageContaining("cap exceeded");
            assertThat(follower.backup.runMaintenance(Runnable::run, listener)).isTrue();

            assertThat(bucket.keys("manifests")).isEqualTo(bases.subList(takesOver ? 2 : 1, 3));
            assertThat(stateAt(follower.run())).isEqualTo(follower.source.state());
            assertThat(verify()).isEmpty();
        }
    }

    @Test
    void unreadableDeltaInADirectory_failsOnlyLaterRestores() throws IOException {
        location = BackupTargetLocation.ofDirectory(staging);
        Instant reached =
                restoreInto(
                        new MemoryDevice(), new Follower().run(), PostBackupDeletionPolicy.NONE);
        State before = store.state();
        store.append(KEPT);
        new Follower().run();
        Path delta;
        try (Stream<Path> files = Files.list(staging.resolve("log"))) {
            delta = files.sorted().toList().getLast();
        }
        store.erase(KEPT, 0);
        new Follower().run();
        Files.delete(delta);
        Files.createDirectories(delta.resolve("child")); // reading a directory is an I/O error

        assertThat(stateAt(reached)).isEqualTo(withErasuresOf(store, before));
        assertThat(warnings).singleElement().asString().contains(delta + " is unreadable");
        assertThatThrownBy(() -> stateAt(now))
                .hasMessageContaining(delta + " is unreadable")
                .isInstanceOfSatisfying(
                        BrokenDeltaChainException.class, e -> assertEndsAt(e, reached));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, Long.MAX_VALUE})
    void takeoverAfterATrimOfAllDifferences_erasesOnlySharedEvents(long fold) throws IOException {
        MemoryDevice device = new MemoryDevice();
        restoreInto(device, new Follower().run(), PostBackupDeletionPolicy.ALL);
        store.append(KEPT);
        Instant abandoned = new Follower().run();
        foldBytes = OptionalLong.of(fold);
        try (DeletionFixture restored = new DeletionFixture(device)) {
            restored.append("other");
            restored.trimAll("other");
            Follower successor = new Follower(restored, /* takesOver= */ true);
            successor.run();
            restored.append(KEPT);
            restored.erase(KEPT, 0, restored.head(KEPT));
            successor.run();

            assertThat(stateAt(abandoned)).isEqualTo(withErasuresOf(restored, store.state()));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void takeoverByAContinuation_appliesItsDeletionsToEarlierPoints(boolean endsInDelta)
            throws IOException {
        Instant point = new Follower().run();
        if (endsInDelta) {
            store.append(KEPT);
            point = new Follower().run();
        }
        MemoryDevice device = new MemoryDevice();
        restoreInto(device, point, PostBackupDeletionPolicy.ALL);
        try (DeletionFixture restored = new DeletionFixture(device)) {
            Follower successor = new Follower(restored, /* takesOver= */ true);
            successor.run();
            restored.trimAll(KEPT);
            successor.run();

            MemoryDevice again = new MemoryDevice();
            restoreInto(again, point, PostBackupDeletionPolicy.ALL);
            try (DeletionFixture earlier = new DeletionFixture(again)) {
                SequenceJumps jumps = earlier.store.engine().reader().sequenceJumps(0);
                assertThat(jumps.countSequencesBefore(earlier.end()))
                        .as("with the tombstone")
                        .isEqualTo(store.end() + 1);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void newBaseOfAnOfflinePartition_hasTheErasuresOfEarlierDeltas(boolean lagged)
            throws IOException {
        new Follower().run();
        State before = store.state();
        store.append(KEPT);
        new Follower().run();
        String lost = bucket.keys("log").getLast();
        unreadableFrom = lagged ? store.end() : Long.MAX_VALUE;
        store.erase(KEPT, 0);
        new Follower().run();
        bucket.delete(lost);
        isOffline = true;

        assertThat(stateAt(new Follower().run())).isEqualTo(withErasuresOf(store, before));

        isOffline = false;
        unreadableFrom = Long.MAX_VALUE;
        assertThat(stateAt(new Follower().run())).isEqualTo(store.state());
    }

    @ParameterizedTest
    @CsvSource({"1, false", "3, false", "5, false", "1, true", "3, true"})
    @SystemTest
    void failureInsideAPartlyTrimmedTransaction_storesNoneOfIt(int offset, boolean failsGap)
            throws IOException {
        new Follower().run();
        store.append(KEPT);
        State before = store.state();
        failingPageStart = failsGap ? -1 : store.end() + offset;
        failingGap = failsGap ? store.end() + offset : -1;
        store.append(KEPT, "other", KEPT, "other", KEPT, KEPT);
        store.trimAll("other");

        assertThat(stateAt(new Follower().run())).isEqualTo(before);

        failingPageStart = -1;
        failingGap = -1;
        assertThat(stateAt(new Follower().run())).isEqualTo(store.state());
    }

    @Test
    void secondRestore_reusesTheVerifiedSegments() throws IOException {
        appendLarge(12);
        new Follower().run();
        List<String> segments = bucket.keys("segments");
        MemoryDevice device = new MemoryDevice();
        try (BackupTarget target = location.open()) {
            var request =
                    new Restore.Request(
                            target.ids().getLast(),
                            now,
                            PostBackupDeletionPolicy.ALL,
                            /* salvages= */ false,
                            RestoreSettings.DEFAULT);
            bucket.interceptor =
                    read -> {
                        if (device.exists(TestStore.dataFile(0))
                                && device.exists(TestStore.dataFile(1))) {
                            throw new IOException("injected");
                        }
                    };
            assertThatThrownBy(() -> new Restore(target, request, device, listener).run())
                    .hasMessageContaining("injected");
            device.flipBits(TestStore.dataFile(1), 100, 1);
            List<String> requests = new CopyOnWriteArrayList<>();
            bucket.interceptor = requests::add;
            new Restore(target, request, device, listener).run();

            // The check of its length reads the start of each segment.
            assertThat(Collections.frequency(requests, "read " + segments.get(0)))
                    .isLessThan(Collections.frequency(requests, "read " + segments.get(1)));
        }
        assertThat(ExpiryBackupRestoreTest.stateOf(device)).isEqualTo(store.state());
    }

    private void failRequests(String prefix) {
        bucket.interceptor =
                request -> {
                    if (request.startsWith(prefix)) {
                        throw new IOException("injected");
                    }
                };
    }

    @Test
    void failingFold_isOverdueAfterAnHour_alsoAfterARestart() throws IOException {
        foldBytes = OptionalLong.of(1);
        Follower running = new Follower();
        running.run();
        store.fill(1);
        failRequests("write segments");
        assertThatThrownBy(running::run).hasMessage("injected");
        assertThat(running.backup.isMaintenanceOverdue()).isFalse();
        pass(Duration.ofHours(1));
        List<Follower> followers = List.of(running, new Follower());
        for (Follower follower : followers) {
            store.fill(1);
            assertThatThrownBy(follower::run).hasMessage("injected");
            assertThat(follower.backup.isMaintenanceOverdue()).isTrue();
        }

        bucket.interceptor = _ -> {};
        pass(Duration.ofMinutes(1));
        for (Follower follower : followers) {
            follower.run();
            assertThat(follower.backup.isMaintenanceOverdue()).isFalse();
        }
    }

    @Test
    void hangingFold_isOverdueAfterADay() throws IOException {
        Follower follower = new Follower();
        follower.run();
        pass(Duration.ofHours(1));
        List<Runnable> hanging = new ArrayList<>();
        assertThat(follower.backup.runMaintenance(hanging::add, BackupListener.NONE)).isTrue();
        pass(Duration.ofHours(23));
        assertThat(follower.backup.isMaintenanceOverdue()).isFalse();
        pass(Duration.ofHours(1));
        assertThat(follower.backup.isMaintenanceOverdue()).isTrue();

        hanging.getFirst().run();
        follower.run();
        assertThat(follower.backup.isMaintenanceOverdue()).isFalse();
    }

    @Test
    void targetThatRejectsDeltas_isStillPruned() throws IOException {
        foldBytes = OptionalLong.of(1);
        new Follower().run();
        store.fill(1);
        new Follower().run();
        State backedUp = store.state();
        store.fill(1);
        pass(RETENTION.plusDays(1));
        failRequests("write log");
        Follower follower = new Follower();
        assertThatThrownBy(follower::run).hasMessage("injected");

        assertThat(follower.backup.runMaintenance(Runnable::run, listener)).isTrue();
        assertThat(bucket.keys("manifests")).hasSize(1);
        assertThat(stateAt(now)).isEqualTo(backedUp);
    }

    @Test
    void directory_isPrunedByTheTimeOfItsFileSystem() throws IOException {
        location = BackupTargetLocation.ofDirectory(staging);
        foldBytes = OptionalLong.of(1);
        now = Instant.now().minus(RETENTION.plusDays(1));
        Instant expired = new Follower().run();
        store.fill(1);
        Instant needed = new Follower().run();
        State before = store.state();
        store.fill(1);
        pass(Duration.ofDays(2));
        new Follower().run();
        pass(Duration.ofDays(365));
        new Follower().run();

        assertThatThrownBy(() -> stateAt(expired)).hasMessageContaining("no recovery point");
        assertThat(stateAt(needed)).isEqualTo(before);
    }
}
