package io.sierra.cluster.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.partition.LogCopyThrottle;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.PartitionReplica;
import io.sierra.cluster.partition.ReplicaActions;
import io.sierra.cluster.partition.ReplicaLog.Entry;
import io.sierra.cluster.partition.ReplicationMessage;
import io.sierra.cluster.partition.ReplicationTimeouts;
import io.sierra.cluster.partition.TermIndex;
import io.sierra.cluster.partition.VoterConfiguration;
import io.sierra.cluster.status.ClusterStatus.Conflict;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.LostEntries;
import io.sierra.storage.testing.ManuallySteppedReplica;
import io.sierra.storage.testing.TestOptions;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Sends single messages to replica A, whose log starts with two entries of an old term. */
final class LostRunProtocolTest {
    private static final Member A = new Member(0, 1);
    private static final Member B = new Member(1, 1);
    private static final Member C = new Member(2, 1);
    private static final long OLD = 1_024;
    private static final long NEW = 2_049;

    private final ManuallySteppedReplica store;
    private final BucketStore bucket;
    private StoreBackedLog log;
    private final List<ReplicationMessage> toB = new ArrayList<>();
    private final List<ReplicationMessage> toC = new ArrayList<>();
    private long now = 10_000;

    LostRunProtocolTest() throws IOException {
        store =
                ManuallySteppedReplica.open(
                        new MemoryDevice(),
                        TestOptions.smallSegments(1, 1),
                        SegmentSizeThresholds.DEFAULT,
                        () -> Instant.ofEpochSecond(1_700_000_000L),
                        new Random(1));
        bucket = store.store().engine().buckets().getFirst().store();
        log = new StoreBackedLog(0, bucket, /* recentBytes= */ 1 << 20);
        assertThat(log.writeConfiguration(OLD, new VoterConfiguration(List.of(A, B, C), 0)))
                .isTrue();
        assertThat(log.writeTermStart(OLD)).isTrue();
    }

    @AfterEach
    void close() throws IOException {
        store.close();
    }

    @ParameterizedTest
    @CsvSource({"1, true", "3, true", "1, false", "3, false"})
    void newerEntryAtALostIndex_isAConflict(long commitIndex, boolean hasSuccessor)
            throws IOException {
        loseThirdEntry();
        if (hasSuccessor) {
            assertThat(log.writeTermStart(OLD)).isTrue();
        }
        PartitionReplica replica = start(commitIndex);

        append(replica, NEW, new TermIndex(NEW, 3), 3);

        assertThat(replica.committedIndex()).isEqualTo(commitIndex);
        assertThat(replica.firstDivergentIndex()).isPositive();
    }

    @Test
    void heartbeatAtALostIndex_commitsNothing() throws IOException {
        loseThirdEntry();
        assertThat(log.writeTermStart(OLD)).isTrue();
        PartitionReplica replica = start(1);

        append(replica, NEW, new TermIndex(OLD, 3), 4);
        assertThat(replica.committedIndex()).isOne();
        append(replica, NEW, new TermIndex(OLD, 4), 4);
        assertThat(replica.committedIndex()).isEqualTo(4);
    }

    @Test
    void verifiedEntry_matchesALostEntry_onlyInTheSameTerm() throws IOException {
        PartitionReplica replica = start(1);
        append(replica, NEW, new TermIndex(OLD, 2), 1);

        append(replica, NEW, new TermIndex(-1, 2), 1);
        assertThat(((ReplicationMessage.Ack) toB.getLast()).ok()).isTrue();
        append(replica, NEW + 1_024, new TermIndex(-1, 2), 1);
        assertThat(((ReplicationMessage.Ack) toB.getLast()).ok()).isFalse();
    }

    @Test
    void verifiedEntry_isNotReplacedByALostRun() throws IOException {
        PartitionReplica replica = start(1);
        append(replica, NEW, new TermIndex(OLD, 2), 1);

        append(replica, NEW, new TermIndex(OLD, 1), 1, lost(2, 3));

        assertThat(log.isLost(2)).isFalse();
        assertThat(log.isLost(3)).isTrue();
    }

    @Test
    void memberThatRejectsAnAcknowledgedRun_isSentEarlierEntries() throws IOException {
        PartitionReplica leader = lead();
        answer(leader, B, true, 3);
        toB.clear();

        deliver(
                leader,
                B,
                new ReplicationMessage.Ack(
                        leader.term(),
                        new ReplicationMessage.Round(99, now),
                        leader.term(),
                        false,
                        1,
                        3));

        assertThat(((ReplicationMessage.Append) toB.getFirst()).previous().index()).isOne();
    }

    @Test
    void lostEntries_areFetchedFromAnotherMember() throws IOException {
        PartitionReplica leader = lead();
        answer(leader, B, true, 4);

        answer(leader, C, false, 2);

        assertThat(toB).contains(new ReplicationMessage.Fetch(leader.term(), 2));
    }

    @Test
    void runAboveTheCommitIndex_waitsForADonor_butNotForever() throws IOException {
        PartitionReplica leader = lead();
        answer(leader, B, true, 3);
        answer(leader, C, false, 2);
        assertThat(toB).contains(new ReplicationMessage.Fetch(leader.term(), 2));
        assertThat(toC).noneMatch(LostRunProtocolTest::hasLostRun);

        for (int i = 0; i < 30; i++) {
            now += ReplicationTimeouts.DEFAULT.heartbeat();
            answer(leader, B, true, 3);
            answer(leader, C, true, 2);
        }

        assertThat(toC).anyMatch(LostRunProtocolTest::hasLostRun);
    }

    @Test
    void guessedEnd_neitherVotesNorCampaigns_untilTheWaitEnds() throws IOException {
        PartitionReplica replica = startWithGuessedEnd();

        deliver(replica, B, new ReplicationMessage.Prepare(NEW));
        preVote(replica, new TermIndex(OLD, 3));
        assertThat(replica.term()).isEqualTo(OLD);

        now += 60_000;
        preVote(replica, new TermIndex(OLD, 3));
        assertThat(replica.term()).isGreaterThan(OLD);
    }

    @Test
    void guessedEnd_campaigns_ifIntactVotersAreNoMajority() throws IOException {
        PartitionReplica replica = startWithGuessedEnd();

        preVote(replica, new TermIndex(-1, 9));

        assertThat(replica.term()).isGreaterThan(OLD);
    }

    @Test
    void conflictAtAGuessedEnd_namesNoEvents() throws IOException {
        PartitionReplica replica = startWithGuessedEnd();
        Entry next =
                new ReplicatedEntry(
                        EncodedEntry.ofExpiredRange(
                                new LostEntries(0, 10, 10, OLD, 7, 8, 1, 2, List.of())));

        append(replica, NEW, new TermIndex(OLD, 9), 10, next);

        assertThat(replica.firstDivergentIndex()).isEqualTo(4);
        assertThat(log.conflictFrom(4)).isEqualTo(new Conflict(0, 1, 1));
    }

    private PartitionReplica startWithGuessedEnd() throws IOException {
        loseThirdEntry();
        assertThat(
                        log.write(
                                4,
                                List.of(
                                        new ReplicatedEntry(
                                                EncodedEntry.ofLostRange(
                                                        new LostEntries(
                                                                0, 4, 9, OLD, 1, 20, 7, 7,
                                                                List.of()))))))
                .isOne();
        log = new StoreBackedLog(0, bucket, /* recentBytes= */ 1 << 20);
        return start(9);
    }

    private void preVote(PartitionReplica replica, TermIndex endOfB) throws IOException {
        now = Math.max(now, replica.nextTickMillis());
        replica.onTick(now);
        deliver(replica, B, new ReplicationMessage.ProbeOk(OLD, OLD, endOfB, false));
    }

    private static boolean hasLostRun(ReplicationMessage message) {
        return message instanceof ReplicationMessage.Append append
                && append.entries().stream().anyMatch(Entry::isLost);
    }

    private static Entry lost(long first, long last) {
        return new ReplicatedEntry(
                EncodedEntry.ofLostRange(
                        new LostEntries(0, first, last, OLD, 0, 1, 0, 7, List.of())));
    }

    private void loseThirdEntry() {
        assertThat(log.write(3, List.of(lost(3, 3)))).isOne();
    }

    private PartitionReplica start(long commitIndex) throws IOException {
        ReplicaActions actions =
                new ReplicaActions() {
                    @Override
                    public void send(Member to, ReplicationMessage message) {
                        (to.equals(B) ? toB : toC).add(message);
                    }

                    @Override
                    public void persistTerm(long promised) {}

                    @Override
                    public void onStoppedLeading() {}
                };
        sync();
        log.commitUpTo(commitIndex);
        return new PartitionReplica(
                A,
                log,
                actions,
                ReplicationTimeouts.DEFAULT,
                new Random(1),
                LogCopyThrottle.NONE,
                OLD,
                commitIndex,
                now);
    }

    /** Elects A, with a lost run at index 3 and its START entry at index 4. */
    private PartitionReplica lead() throws IOException {
        loseThirdEntry();
        PartitionReplica replica = start(1);
        now = replica.nextTickMillis();
        replica.onTick(now);
        deliver(replica, B, new ReplicationMessage.ProbeOk(OLD, OLD, log.end(), false));
        deliver(
                replica,
                B,
                new ReplicationMessage.Promise(replica.term(), replica.term(), log.end()));
        assertThat(replica.isLeading()).isTrue();
        return replica;
    }

    private void append(
            PartitionReplica replica,
            long term,
            TermIndex previous,
            long watermark,
            Entry... entries)
            throws IOException {
        now++;
        deliver(
                replica,
                B,
                new ReplicationMessage.Append(
                        term,
                        new ReplicationMessage.Round(now, now),
                        previous,
                        List.of(entries),
                        watermark));
    }

    private void answer(PartitionReplica leader, Member from, boolean ok, long last)
            throws IOException {
        ReplicationMessage.Round round =
                (from.equals(B) ? toB : toC)
                        .stream()
                                .filter(it -> it instanceof ReplicationMessage.Append)
                                .map(it -> ((ReplicationMessage.Append) it).round())
                                .toList()
                                .getLast();
        deliver(
                leader,
                from,
                new ReplicationMessage.Ack(leader.term(), round, leader.term(), ok, last, last));
    }

    private void deliver(PartitionReplica replica, Member from, ReplicationMessage message)
            throws IOException {
        replica.onMessage(now, from, message);
        sync();
        replica.onSynced(now, replica.lastWriteNumber());
        replica.flush(now);
        while (bucket.replicatedLogs().catchUpReader().poll()) {
            replica.flush(now);
        }
    }

    private void sync() throws IOException {
        bucket.write();
        bucket.sync();
        bucket.drainStagedLogEnds((_, _) -> {});
    }
}
