package io.sierra.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestStores;
import io.sierra.storage.catchup.ReplicaCatchUpReader;
import io.sierra.storage.engine.BackgroundExecutors;
import io.sierra.storage.io.DiskFaultInjector;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.testing.CheckFindingRecorder;
import io.sierra.storage.testing.FrameScanner;
import io.sierra.storage.testing.TestOptions;
import io.sierra.storage.testing.TestStore;
import io.sierra.storage.write.BackPressureCounts.Cause;
import io.sierra.storage.write.SegmentSizeThresholds;
import io.sierra.testing.PollingSupport;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a follower's store that receives the log entries of a leader's store. */
final class ReplicatedLogsTest {
    private static final int PARTITION = 1;
    private static final long FIRST_TERM = 1_024;
    private static final long LATER_TERM = 2_049;

    private static final StoreOptions OPTIONS = TestOptions.smallSegments(2, 1);

    private final Replica leader = new Replica();
    private final Replica follower = new Replica();

    private static final class Replica {
        MemoryDevice disk = new MemoryDevice();
        FaultyDevice device = new FaultyDevice(disk);
        EventStore store = open();
        final List<EncodedEntry> appended = new ArrayList<>();

        private EventStore open() {
            try {
                return TestStores.open(
                        device,
                        OPTIONS,
                        SegmentSizeThresholds.DEFAULT,
                        BackgroundExecutors.withDedicatedThreads(),
                        InstantSource.system(),
                        /* seed= */ 1,
                        (_, _) -> 0);
            } catch (IOException e) {
                throw new AssertionError(e);
            }
        }

        BucketStore bucket() {
            return store.engine().bucket(0);
        }

        ReplicatedLogs logs() {
            return bucket().replicatedLogs();
        }

        void append(String payload) {
            bucket().setAppendListener(appended::add);
            append(PARTITION, payload);
        }

        /** Waits while the background threads have too many indexes to write. */
        void append(int partitionId, String payload) {
            AppendResult result = tryAppend(partitionId, payload);
            long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
            while (result instanceof AppendResult.Refused(Failure.MailboxFull _)
                    && System.nanoTime() - deadlineNanos < 0) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
                result = tryAppend(partitionId, payload);
            }
            assertThat(result).isInstanceOf(AppendResult.Appended.class);
        }

        private AppendResult tryAppend(int partitionId, String payload) {
            return bucket().stageAppend(
                            TestStore.key(partitionId),
                            List.of(TestStore.event(partitionId, payload)),
                            FIRST_TERM,
                            0);
        }

        /** Appends without committing until the limit on uncommitted bytes is reached. */
        void fillUncommittedLimit() throws IOException {
            AppendResult result = tryAppend(PARTITION, "wrong");
            while (result instanceof AppendResult.Appended) {
                makeDurable();
                result = tryAppend(PARTITION, "x".repeat(1_000));
            }
            assertThat(result)
                    .isInstanceOfSatisfying(
                            AppendResult.Refused.class,
                            rejected ->
                                    assertThat(rejected.failure())
                                            .isInstanceOf(Failure.MailboxFull.class));
        }

        void awaitIndexes() {
            while (bucket().status().index().pendingSeals() > 0) {
                PollingSupport.pause();
            }
        }

        void makeDurable() throws IOException {
            bucket().write();
            bucket().sync();
            bucket().drainStagedLogEnds((_, _) -> {});
        }

        void commitAll() throws IOException {
            commitAll(PARTITION);
        }

        void commitAll(int partitionId) throws IOException {
            makeDurable();
            bucket().commit(partitionId, bucket().lastLogIndex(partitionId));
            bucket().endBatch();
        }

        void losePower() throws IOException {
            disk = disk.crashLosingAllUnsynced();
            device = new FaultyDevice(disk);
            store = open();
        }

        List<String> payloads() throws IOException {
            return TestStore.payloads(store, PARTITION);
        }

        void close() throws IOException {
            store.close();
            assertThat(CheckFindingRecorder.ofVerify(disk).findings).isEmpty();
        }
    }

    @AfterEach
    void close() throws IOException {
        leader.close();
        follower.close();
    }

    private void replicate() {
        leader.appended.forEach(entry -> assertThat(follower.logs().append(entry)).isTrue());
        leader.appended.clear();
    }

    /** Later entries prove that no entry is lost, but say nothing about lost promises. */
    @Test
    void corruptElectionPromise_takesTheReplicaOffline() throws IOException {
        for (long term : List.of(FIRST_TERM, LATER_TERM)) {
            assertThat(follower.logs().promiseTerm(PARTITION, term)).isTrue();
            follower.makeDurable();
        }
        for (String payload : List.of("first", "second")) {
            follower.append(payload);
            follower.commitAll();
        }
        FrameScanner frames = new FrameScanner(follower.disk);
        long promise =
                frames.of(frames.segments(0).getFirst()).stream()
                        .filter(frame -> frame.kind() == FrameKind.REPLICAS)
                        .toList()
                        .get(1)
                        .start();
        follower.disk.flipBits(TestStore.dataFile(0), promise + 20, 1);

        follower.losePower();

        assertThat(follower.bucket().corruptionOf(PARTITION)).contains("at offset " + promise);
        follower.disk.flipBits(
                TestStore.dataFile(0), promise + 20, 1); // the teardown verifies the disk
    }

    @Test
    void append_entriesOfALeader_areVisibleOnceCommitted() throws IOException {
        leader.append("first");
        leader.append("second");
        replicate();
        follower.makeDurable();
        assertThat(follower.payloads()).isEmpty();
        follower.commitAll();
        assertThat(follower.payloads()).containsExactly("first", "second");
        assertThat(follower.logs().lastTerm(PARTITION)).isEqualTo(FIRST_TERM);
    }

    @Test
    void append_atAnUncommittedIndex_replacesThatEntryAndAllLater() throws IOException {
        leader.append("kept");
        replicate();
        follower.append("wrong");
        follower.append("wrong too");
        follower.makeDurable();
        leader.append("right");
        replicate();
        follower.commitAll();
        assertThat(follower.payloads()).containsExactly("kept", "right");
        follower.store.close();
        follower.losePower();
        follower.commitAll();
        assertThat(follower.payloads()).containsExactly("kept", "right");
    }

    @Test
    void append_entryThatDoesNotContinueTheLog_isRejected() throws IOException {
        leader.append("missing");
        leader.append("second");
        EncodedEntry second = leader.appended.getLast();
        assertThatIllegalStateException().isThrownBy(() -> follower.logs().append(second));
        leader.appended.removeLast();
        replicate();
        follower.commitAll();
        assertThat(follower.payloads()).containsExactly("missing");
    }

    @Test
    void promiseAndConfiguration_surviveSegmentRollsAndPowerLoss() throws IOException {
        ReplicatedLogs logs = follower.logs();
        byte[] members = "members".getBytes(StandardCharsets.UTF_8);
        assertThat(logs.promiseTerm(PARTITION, LATER_TERM)).isTrue();
        assertThat(logs.appendControlEntry(PARTITION, FrameKind.CONFIGURATION, FIRST_TERM, members))
                .isNotNull();
        while (follower.bucket().status().segments() < 4) {
            follower.append("x".repeat(4_000));
            follower.commitAll();
        }
        follower.store.close();
        follower.losePower();
        assertThat(follower.logs().promisedTerm(PARTITION)).isEqualTo(LATER_TERM);
        assertThat(follower.logs().configuration(PARTITION)).isEqualTo(members);
        assertThat(follower.logs().configurationIndex(PARTITION)).isEqualTo(1);
        follower.commitAll();
    }

    /** The next leader must not mistake the last event for an unacknowledged event. */
    @Test
    void lastCommittedEvent_staysCommittedAfterEndMarkerAndPowerLoss() throws IOException {
        assertThat(follower.logs().promiseTerm(PARTITION, LATER_TERM)).isTrue();
        follower.append("last");
        follower.commitAll();
        follower.bucket().writeDurableEndMarker();
        follower.losePower();
        assertThat(follower.payloads()).containsExactly("last");
        follower.store.close();
        follower.losePower();
        assertThat(follower.payloads()).containsExactly("last");
    }

    @Test
    void unsyncedElectionPromise_isLostInAPowerLoss() throws IOException {
        assertThat(follower.logs().promiseTerm(PARTITION, LATER_TERM)).isTrue();
        follower.bucket().write();
        MemoryDevice before = follower.disk;
        follower.losePower();
        assertThat(follower.logs().promisedTerm(PARTITION)).isZero();
        assertThat(before).isNotSameAs(follower.disk);
    }

    @Test
    void replacedConfiguration_revertsToThePreviousConfiguration() throws IOException {
        ReplicatedLogs logs = follower.logs();
        byte[] first = {1};
        byte[] second = {2};
        EncodedEntry entry =
                Objects.requireNonNull(
                        logs.appendControlEntry(
                                PARTITION, FrameKind.CONFIGURATION, FIRST_TERM, first));
        assertThat(leader.logs().append(entry)).isTrue();
        logs.appendControlEntry(PARTITION, FrameKind.CONFIGURATION, FIRST_TERM, second);
        assertThat(logs.configuration(PARTITION)).isEqualTo(second);
        leader.append("instead");
        replicate();
        assertThat(logs.configuration(PARTITION)).isEqualTo(first);
        follower.commitAll();
        assertThat(follower.payloads()).containsExactly("instead");
    }

    @Test
    void read_fromAnyIndex_returnsTheFollowingEntries() throws IOException {
        while (leader.bucket().status().segments() < 4) {
            leader.append("x".repeat(4_000));
            leader.commitAll();
        }
        List<EncodedEntry> all = List.copyOf(leader.appended);
        int count = 0;
        while (count < all.size()) {
            List<EncodedEntry> read = leader.logs().read(PARTITION, count + 1, 16_000);
            assertThat(read).hasSizeBetween(1, 4);
            read.forEach(entry -> assertThat(follower.logs().append(entry)).isTrue());
            follower.commitAll(); // limits what is carried over to the next segment
            count += read.size();
        }
        assertThat(follower.payloads()).hasSameSizeAs(all);
    }

    /** Scans until the entry can be read quickly. Returns the number of steps. */
    private static int search(Replica replica, long logIndex) {
        int steps = 0;
        for (; !replica.logs().catchUpReader().checkOrStartLocate(PARTITION, logIndex); steps++) {
            assertThat(replica.logs().catchUpReader().isScanning()).isTrue();
            var _ = replica.logs().catchUpReader().poll();
        }
        return steps;
    }

    @Test
    void entryOfASealedSegment_isLocatedByAnIncrementalScan() throws IOException {
        while (leader.bucket().status().segments() < 3) {
            leader.append("x".repeat(1_000));
            leader.commitAll();
        }
        assertThat(search(leader, 1)).isBetween(7, 9);
        assertThat(leader.logs().catchUpReader().isScanning()).isFalse();
        assertThat(search(leader, 2)).isZero();
        assertThat(leader.logs().read(PARTITION, 2, 0))
                .extracting(EncodedEntry::logIndex)
                .containsExactly(2L);
    }

    private void fillSegments(int count) throws IOException {
        while (leader.bucket().status().segments() < count) {
            leader.append("x".repeat(1_000));
            leader.commitAll();
            leader.append(/* partitionId= */ 0, "y".repeat(1_000));
            leader.commitAll(/* partitionId= */ 0);
        }
    }

    @Test
    void history_isReadInTheBackground_andSentFromMemory() throws Exception {
        fillSegments(4);
        Semaphore results = new Semaphore(0);
        ReplicaCatchUpReader history = leader.logs().catchUpReader();
        history.start(/* cacheBytes= */ 1 << 20, results::release);
        Thread bucketThread = Thread.currentThread();
        int[] ownReads = {0};
        leader.device
                .faults()
                .runBefore(
                        DiskFaultInjector.Operation.READ,
                        10_000,
                        () -> {
                            if (bucketThread.equals(Thread.currentThread())) {
                                ownReads[0]++;
                            }
                        });

        long last = leader.bucket().lastLogIndex(PARTITION);
        List<EncodedEntry> sent = new ArrayList<>();
        while (sent.size() < last) {
            if (history.checkOrStartLoad(PARTITION, sent.size() + 1L)) {
                sent.addAll(leader.logs().read(PARTITION, sent.size() + 1L, 4_000));
            } else {
                results.acquire();
                history.poll();
            }
        }

        assertThat(last).isGreaterThan(150);
        assertThat(ownReads[0]).as("reads of file headers and checkpoints").isLessThan(30);
        for (EncodedEntry entry : sent) {
            assertThat(follower.logs().append(entry)).isTrue();
            follower.commitAll();
        }
        assertThat(follower.payloads()).isEqualTo(leader.payloads());
    }

    private static void load(Replica replica, long logIndex) {
        ReplicaCatchUpReader history = replica.logs().catchUpReader();
        while (!history.checkOrStartLoad(PARTITION, logIndex)) {
            assertThat(history.needsPoll()).isTrue();
            history.poll();
        }
    }

    @Test
    void history_excludesEntriesThatCanStillBeReplaced() throws IOException {
        leader.append("committed");
        leader.commitAll();
        leader.append("uncommitted");
        leader.makeDurable();

        load(leader, 1);

        assertThat(leader.logs().read(PARTITION, 1, 4_000)).hasSize(1);
        assertThat(leader.logs().catchUpReader().checkOrStartLoad(PARTITION, 2)).isTrue();
        assertThat(leader.logs().read(PARTITION, 2, 4_000)).hasSize(1);
        leader.commitAll();
    }

    @Test
    void scanThatNoReplicaAwaits_yieldsToAnotherSegment() throws IOException {
        fillSegments(6);
        load(leader, 1);
        assertThat(leader.logs().catchUpReader().isScanning())
                .as("scans the second segment")
                .isTrue();

        assertThat(search(leader, leader.bucket().lastLogIndex(PARTITION) - 10)).isLessThan(11);
    }

    @Test
    void historyThatNoReplicaTakes_isEvicted() throws IOException {
        fillSegments(2);
        ReplicaCatchUpReader history = leader.logs().catchUpReader();
        load(leader, 1);

        history.evictUnused();
        assertThat(history.checkOrStartLoad(PARTITION, 1)).isTrue();
        history.evictUnused();
        history.evictUnused();
        assertThat(history.checkOrStartLoad(PARTITION, 1)).isFalse();
    }

    @Test
    void readOfAReplacedEntry_waitsUntilTheScanFindsItsReplacement() throws IOException {
        follower.append("wrong");
        for (int i = 0; i < 80; i++) {
            follower.append(/* partitionId= */ 0, "x".repeat(1_000));
            follower.commitAll(/* partitionId= */ 0);
        }
        leader.logs().appendControlEntry(PARTITION, FrameKind.TERM_START, LATER_TERM, new byte[0]);
        leader.commitAll();
        assertThat(follower.logs().append(leader.logs().read(PARTITION, 1, 0).getFirst())).isTrue();
        follower.commitAll();

        assertThat(search(follower, 1)).isGreaterThan(3);
        assertThat(follower.logs().read(PARTITION, 1, 0))
                .extracting(EncodedEntry::term)
                .containsExactly(LATER_TERM);
    }

    /** Writes an entry, an entry of the other partition, and the first entry's replacement. */
    private void replaceAnEntry(boolean sealsSegment) throws IOException {
        follower.append("wrong");
        follower.append(/* partitionId= */ 0, "other");
        follower.commitAll(/* partitionId= */ 0);
        leader.logs().appendControlEntry(PARTITION, FrameKind.TERM_START, LATER_TERM, new byte[0]);
        leader.commitAll();
        assertThat(follower.logs().append(leader.logs().read(PARTITION, 1, 0).getFirst())).isTrue();
        follower.commitAll();
        if (sealsSegment) {
            follower.bucket().requestSegmentRoll(0);
            follower.bucket().runMaintenance();
        }
    }

    /** Reads the replaced index while the header of the nth frame is corrupt. */
    private List<EncodedEntry> readWithCorruptFrame(int nth) throws IOException {
        FrameScanner frames = new FrameScanner(follower.disk);
        long offset = frames.of(frames.segments(0).getFirst()).get(nth).start() + 20;
        follower.disk.flipBits(TestStore.dataFile(0), offset, 1);
        try {
            return follower.logs().read(PARTITION, 1, 0);
        } finally {
            follower.disk.flipBits(TestStore.dataFile(0), offset, 1);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void read_replacementAfterACorruptFrame_returnsTheReplacement(boolean sealsSegment)
            throws IOException {
        replaceAnEntry(sealsSegment);

        assertThat(readWithCorruptFrame(2))
                .extracting(EncodedEntry::term)
                .containsExactly(LATER_TERM);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void read_corruptReplacement_neverReturnsTheReplacedEntry(boolean sealsSegment)
            throws IOException {
        replaceAnEntry(sealsSegment);

        assertThat(readWithCorruptFrame(3)).extracting(EncodedEntry::term).isEmpty();
    }

    @Test
    void read_pastTheEndOfTheLog_returnsNothing() throws IOException {
        leader.append("only");
        leader.commitAll();
        assertThat(leader.logs().read(PARTITION, 1, 1_000)).hasSize(1);
        assertThat(leader.logs().read(PARTITION, 2, 1_000)).isEmpty();
        leader.append("next");
        leader.commitAll();
        assertThat(leader.logs().read(PARTITION, 2, 1_000)).hasSize(1);
    }

    @Test
    void read_entryCarriedOverToTheNextSegment_isFoundThere() throws IOException {
        leader.append("waits for a quorum");
        leader.makeDurable();
        assertThat(leader.logs().read(PARTITION, 1, 1_000)).hasSize(1);
        while (leader.bucket().status().segments() < 2) {
            leader.append(/* partitionId= */ 0, "x".repeat(4_000));
            leader.commitAll(/* partitionId= */ 0);
        }
        assertThat(leader.logs().read(PARTITION, 1, 1_000)).hasSize(1);
        leader.commitAll();
        assertThat(leader.logs().read(PARTITION, 1, 1_000)).hasSize(1);
    }

    @Test
    void electionPromise_isStoredDespiteTooManyUncommittedBytes() throws IOException {
        follower.append("kept");
        follower.commitAll();
        follower.fillUncommittedLimit();
        int segments = follower.bucket().status().segments();
        long term = FIRST_TERM;
        while (follower.bucket().status().segments() < segments + 3) {
            follower.awaitIndexes();
            assertThat(follower.logs().promiseTerm(PARTITION, ++term)).isTrue();
            follower.makeDurable();
        }
        assertThat(follower.logs().promisedTerm(PARTITION)).isEqualTo(term);
    }

    @Test
    void append_withTooManyUncommittedEntries_isCountedAsBackPressure() throws IOException {
        follower.fillUncommittedLimit();

        assertThat(
                        follower.store
                                .engine()
                                .buckets()
                                .getFirst()
                                .backPressureCounts()
                                .get(Cause.UNCOMMITTED))
                .isEqualTo(1);
    }

    /** The other replicas may be down permanently, or this replica may have been removed. */
    @Test
    void append_whileAnotherPartitionHasNoQuorum_succeeds() throws IOException {
        follower.fillUncommittedLimit();
        for (int i = 0; i < 20; i++) {
            String payload = "x".repeat(i % 2 == 0 ? 20_000 : 10);
            follower.awaitIndexes();
            follower.append(/* partitionId= */ 0, payload);
            follower.commitAll(/* partitionId= */ 0);
        }
    }

    @Test
    void divergedEntries_areReplacedDespiteTooManyUncommittedBytes() throws IOException {
        follower.fillUncommittedLimit();
        String payload = "x".repeat(20_000);
        for (int i = 0; i < 6; i++) {
            leader.append(payload);
            replicate();
            follower.makeDurable();
            leader.commitAll();
            follower.awaitIndexes();
            if (i > 0) {
                follower.bucket().commit(PARTITION, i);
            }
        }
        follower.commitAll();
        assertThat(follower.payloads()).hasSize(6).doesNotContain("wrong");
    }
}
