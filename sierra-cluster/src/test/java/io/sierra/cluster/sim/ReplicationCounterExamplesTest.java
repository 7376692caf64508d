package io.sierra.cluster.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.cluster.partition.ElectionTerms;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.ReplicaLog;
import io.sierra.cluster.partition.ReplicationMessage;
import io.sierra.cluster.partition.TermIndex;
import io.sierra.cluster.partition.VoterConfiguration;
import io.sierra.cluster.sim.SimulatedNetworkTopology.Topology;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SystemTest;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Replays scenarios in which omitting a protocol rule would lose data or stall. Entry 1 of every
 * log is the voter list.
 */
@IntegrationTest
final class ReplicationCounterExamplesTest {
    private final ScriptedCluster stage = new ScriptedCluster(3);
    private final SimulatedNode a = stage.a;
    private final SimulatedNode b = stage.b;
    private final SimulatedNode c = stage.c;

    private static List<ReplicationMessage> acks(List<ReplicationMessage> messages) {
        return messages.stream()
                .filter(message -> message instanceof ReplicationMessage.Ack)
                .toList();
    }

    @Test // rule M7 in replication.md
    void replicaThatDeletedItsLog_electsNoCandidateThatLacksThoseEntries() {
        stage.elect(a, c);
        stage.append(a, 1);
        stage.exchange(a, c);
        TermIndex floor = c.log.end();
        stage.dropAll();
        c.loseDisk(c.member.incarnation());
        c.start(stage.now());
        c.replica.setDeletedLogFloor(floor);

        stage.campaign(b, c);
        assertThat(stage.isLeading(b)).isFalse();
        stage.dropAll();
        stage.elect(a, c);
    }

    @Test // rule M7 in replication.md
    void replicaThatIsCopyingItsDeletedLogAgain_doesNotCampaign() {
        c.replica.setDeletedLogFloor(new TermIndex(1, 5));
        stage.campaign(c, b);
        assertThat(stage.isLeading(c)).isFalse();
    }

    @Test // counterexample x1 in replication.md
    void entryOfLowerTerm_canReplaceEntryOfHigherTerm() {
        stage.elect(a, c);
        long first = a.replica.term();
        stage.elect(b, c);
        assertThat(b.replica.term()).isGreaterThan(first);
        stage.elect(a, c);
        stage.exchange(a, b);
        assertThat(ScriptedCluster.terms(b)).containsExactly(first, a.replica.term());
    }

    @Test // rule A10 in replication.md
    void slowLogSearchOnLeader_causesNoElectionAndNoFollowerCommit() {
        stage.elect(c, b);
        stage.append(c, 1); // never committed
        stage.elect(a, b);
        stage.append(a, 2);
        stage.exchange(a, b);
        stage.dropAll();
        a.log.searchedEnd = a.log.size();
        long watermark = c.replica.committedIndex();

        for (int i = 0; i < 10; i++) {
            stage.exchange(a, c);
        }
        assertThat(stage.isLeading(a)).isTrue();
        assertThat(c.replica.leader()).isEqualTo(a.member);
        assertThat(c.replica.committedIndex()).isEqualTo(watermark);

        a.log.searchedEnd = 0;
        stage.exchange(a, c);
        assertThat(ScriptedCluster.terms(c)).isEqualTo(ScriptedCluster.terms(a));
        assertThat(c.replica.committedIndex()).isEqualTo(a.log.size());
    }

    @Test // rule A10 in replication.md
    void candidateFetch_isAnsweredAfterSlowLogSearch() {
        stage.elect(a, b);
        stage.append(a, 1);
        stage.exchange(a, b);
        stage.dropAll();
        b.log.searchedEnd = b.log.size();
        stage.campaign(c, b);
        assertThat(stage.isLeading(c)).isFalse();

        b.log.searchedEnd = 0;
        b.settle(stage.now());
        stage.deliver(b, c);
        stage.sync(c);
        assertThat(stage.isLeading(c)).isTrue();
        assertThat(c.log.indexOf(1)).isPositive();
    }

    @Test // counterexample x2 in replication.md
    void term_identifiesItsLeaderRegardlessOfMembership() {
        stage.elect(b, c);
        long term = b.replica.term();
        stage.crash(b);
        stage.elect(a, c);
        stage.elect(b, c);
        assertThat(List.of(ownerOf(term), ownerOf(a.replica.term()))).containsExactly(1, 0);
        assertThat(ownerOf(b.replica.term())).isEqualTo(1);
    }

    @Test // counterexample x3 in replication.md
    void replacementDisk_doesNotCountTowardsQuorum() {
        stage.elect(a, b);
        stage.exchange(a, b);
        stage.exchange(a, c);
        // B starts an election, and C's promise is in flight when C loses its disk.
        b.replica.onNodeDown(stage.now(), a.index);
        c.replica.onNodeDown(stage.now(), a.index);
        stage.pass(50);
        stage.tick(b);
        stage.deliver(b, c);
        stage.deliver(c, b);
        stage.sync(b);
        stage.deliver(b, c);
        stage.sync(c);
        assertThat(stage.inFlight(c, b)).hasSize(1);
        c.loseDisk(99);
        c.start(stage.now());
        a.replica.setTargetVoters(List.of(a.member, b.member, c.member));
        stage.append(a, 1);
        stage.exchange(a, c); // C catches up, but is not a voter yet
        assertThat(c.log.indexOf(1)).isPositive();
        assertThat(a.replica.committedIndex()).isLessThan(a.log.indexOf(1));
        stage.deliver(c, b);
        assertThat(stage.isLeading(b)).isTrue(); // safe, as B has all committed entries
    }

    @Test // counterexample x4 in replication.md
    void vote_isSentOnlyAfterItIsDurable() {
        stage.pass(5_000);
        stage.tick(a);
        stage.deliver(a, c);
        stage.deliver(c, a);
        stage.sync(a);
        stage.deliver(a, c);
        assertThat(stage.inFlight(c, a)).isEmpty();
        stage.sync(c);
        assertThat(stage.inFlight(c, a)).hasSize(1);
    }

    @Test // counterexample x5 in replication.md
    void term_isNotReusedAfterRestart() {
        stage.pass(5_000);
        stage.tick(a);
        stage.deliver(a, b);
        stage.deliver(b, a);
        assertThat(stage.inFlight(a, b)).isEmpty(); // A's own promise is not durable yet
        stage.sync(a);
        long term = stage.inFlight(a, b).getFirst().term();
        stage.crash(a);
        stage.elect(a, b);
        assertThat(a.replica.term()).isGreaterThan(term);
    }

    @Test // counterexample x6 in replication.md
    void longerLogOfEarlierTerm_losesToLogOfLaterTerm() {
        assertThat(new TermIndex(1, 9)).isLessThan(new TermIndex(2, 1));
        stage.elect(a, b);
        stage.append(a, 1);
        stage.append(a, 2);
        stage.sync(a);
        stage.elect(b, c);
        stage.append(b, 3);
        stage.exchange(b, c);
        assertThat(b.replica.committedIndex()).isEqualTo(b.log.indexOf(3));
        stage.elect(a, c);
        assertThat(a.log.indexOf(3)).isEqualTo(b.log.indexOf(3));
        assertThat(a.log.indexOf(1)).isZero();
    }

    @Test // counterexample x7 in replication.md
    void follower_acknowledgesOnlyAfterSync() {
        stage.elect(a, b);
        stage.exchange(a, b);
        stage.append(a, 1);
        stage.deliver(a, b);
        assertThat(acks(stage.inFlight(b, a))).isEmpty();
        stage.sync(b);
        assertThat(acks(stage.inFlight(b, a))).isNotEmpty();
    }

    @Test // counterexample x8 in replication.md
    void leadersOwnLog_countsTowardsQuorumOnlyAfterSync() {
        stage.elect(a, b);
        stage.exchange(a, b);
        long before = a.replica.committedIndex();
        stage.append(a, 1);
        stage.deliver(a, b);
        stage.sync(b);
        stage.deliver(b, a);
        assertThat(a.replica.committedIndex()).isEqualTo(before);
        stage.sync(a);
        assertThat(a.replica.committedIndex()).isEqualTo(a.log.indexOf(1));
    }

    /** Node A has two entries that node B lacks, so the heartbeat verifies only the first index. */
    @Test // counterexamples x9 and x10 in replication.md
    void follower_acknowledgesAndCommitsOnlyVerifiedEntries() {
        stage.elect(a, b);
        stage.append(a, 1);
        stage.sync(a);
        stage.elect(b, c);
        long term = b.replica.term();
        ReplicationMessage.Round round = new ReplicationMessage.Round(1, stage.now());
        a.replica.onMessage(
                stage.now(),
                b.member,
                new ReplicationMessage.Append(term, round, new TermIndex(0, 1), List.of(), 3));
        a.settle(stage.now());
        stage.sync(a);
        ReplicationMessage.Ack ack = (ReplicationMessage.Ack) acks(stage.inFlight(a, b)).getFirst();
        assertThat(ack.ok()).isTrue();
        assertThat(ack.match()).isEqualTo(1);
        assertThat(a.replica.committedIndex()).isEqualTo(1);
    }

    @Test // counterexample x11 in replication.md
    void delayedMessage_doesNotTruncateLog() {
        stage.elect(a, b);
        stage.pass(100);
        stage.tick(a);
        ReplicationMessage late = stage.inFlight(a, b).getFirst();
        stage.append(a, 1);
        stage.exchange(a, b);
        long end = b.log.size();
        b.replica.onMessage(stage.now(), a.member, late);
        assertThat(b.log.size()).isEqualTo(end);
        assertThat(b.log.indexOf(1)).isPositive();
    }

    @Test // counterexample x12 in replication.md
    void entryWithMismatchedPredecessor_isRejected() {
        stage.elect(a, c);
        stage.elect(b, c);
        stage.append(b, 1);
        long index = b.log.indexOf(1);
        ReplicationMessage.Round round = new ReplicationMessage.Round(1, stage.now());
        a.replica.onMessage(
                stage.now(),
                b.member,
                new ReplicationMessage.Append(
                        b.replica.term(),
                        round,
                        new TermIndex(b.replica.term(), index - 1),
                        b.log.entriesFrom(index),
                        0));
        a.settle(stage.now());
        stage.sync(a);
        assertThat(((ReplicationMessage.Ack) acks(stage.inFlight(a, b)).getFirst()).ok()).isFalse();
        assertThat(a.log.indexOf(1)).isZero();
    }

    @Test // counterexample x13 in replication.md
    void entryOfEarlierTerm_isNotCommittedByCountingReplicas() {
        stage.elect(a, c);
        long first = a.log.size();
        stage.elect(b, c);
        stage.elect(a, c);
        // C acknowledges the old entry, but not yet the entry of the new term.
        ReplicationMessage.Round round = new ReplicationMessage.Round(1, stage.now());
        a.replica.onMessage(
                stage.now(),
                c.member,
                new ReplicationMessage.Ack(
                        a.replica.term(), round, a.replica.term(), true, first, first));
        stage.sync(a);
        assertThat(a.replica.committedIndex()).isLessThan(first);
    }

    private VoterConfiguration configurationOf(SimulatedNode node) {
        return node.log.configuration();
    }

    @Test // counterexamples x14 and x15 in replication.md
    void votersChangeOneAtATime_eachChangeCommittedFirst() {
        stage.elect(a, b);
        stage.exchange(a, b);
        stage.exchange(a, c);
        a.replica.setTargetVoters(List.of(a.member));
        stage.pass(100);
        stage.tick(a);
        assertThat(configurationOf(a).voters()).hasSize(2);
        stage.pass(100);
        stage.tick(a);
        assertThat(configurationOf(a).voters()).hasSize(2);
        SimulatedNode other = configurationOf(a).voters().contains(b.member) ? b : c;
        stage.exchange(a, other);
        stage.sync(a);
        stage.tick(a);
        assertThat(configurationOf(a).voters()).containsExactly(a.member);
    }

    @Test // counterexample x16 in replication.md
    void votersDoNotChange_beforeLeaderCommitsInItsTerm() {
        stage.elect(b, a);
        stage.exchange(b, a); // commits the voter list, and A learns that
        stage.elect(a, c);
        a.replica.setTargetVoters(List.of(a.member, b.member));
        stage.pass(100);
        stage.tick(a);
        assertThat(configurationOf(a).voters()).hasSize(3);
        stage.exchange(a, c);
        stage.tick(a);
        assertThat(configurationOf(a).voters()).hasSize(2);
    }

    @Test // counterexample x17 in replication.md
    void lostDisk_isRemovedBeforeItsReplacementIsAdded() {
        stage.elect(a, b);
        stage.exchange(a, b);
        Member lost = c.member;
        c.loseDisk(99);
        c.start(stage.now());
        a.replica.setTargetVoters(List.of(a.member, b.member, c.member));
        stage.pass(100);
        stage.tick(a);
        assertThat(configurationOf(a).voters())
                .containsExactly(a.member, b.member)
                .doesNotContain(lost);
        stage.exchange(a, b);
        for (int i = 0; i < 10; i++) {
            stage.exchange(a, c);
            stage.exchange(a, b);
        }
        assertThat(configurationOf(a).voters()).containsExactly(a.member, b.member, c.member);
    }

    @Test // rule M5 in replication.md
    void newDisk_receivesNothing_untilItsPredecessorIsRemoved() {
        stage.elect(a, b);
        stage.exchange(a, b);
        c.loseDisk(99);
        c.start(stage.now());
        a.replica.setTargetVoters(List.of(a.member, b.member, c.member));
        stage.append(a, 1);
        for (int i = 0; i < 3; i++) {
            stage.deliver(a, c);
            stage.sync(c);
            stage.deliver(c, a);
        }
        assertThat(c.log.size()).isZero();

        stage.exchange(a, c);
        assertThat(configurationOf(c).voters()).containsExactly(a.member, b.member);
    }

    @Test // counterexample x18 in replication.md
    void wipedDisk_doesNotVote() {
        stage.elect(a, c);
        stage.append(a, 1);
        stage.exchange(a, c);
        assertThat(a.replica.committedIndex()).isEqualTo(a.log.indexOf(1));
        a.loseDisk(99);
        a.start(stage.now());
        stage.campaign(b, a);
        assertThat(stage.isLeading(b)).isFalse();
    }

    @Test // counterexample n1 in replication.md
    void cloneIntoStoreThatHasAcknowledged_losesCommittedEntry() {
        commitWithoutB();
        c.install(b.crashImage(), stage.now());
        assertThatThrownBy(() -> stage.campaign(b, c))
                .hasMessageContaining("lacks confirmed entry");
    }

    @Test // counterexample n2 in replication.md
    void cloneIntoStoreThatHasVoted_letsDeposedLeaderCommit() {
        stage.elect(a, c);
        stage.exchange(a, c);
        stage.elect(b, c);
        c.install(a.crashImage(), stage.now()); // the same entries, but an earlier promise
        stage.append(a, 1);
        stage.exchange(a, c);
        assertThat(a.replica.committedIndex()).isEqualTo(a.log.indexOf(1));
        assertThat(b.replica.term()).isGreaterThan(a.replica.term());
        assertThat(stage.isLeading(b)).isTrue();
        assertThat(b.log.indexOf(1)).isZero();
    }

    @Test // counterexample n3 in replication.md
    void cloneWithIdentityOfDonor_losesCommittedEntry() {
        SimulatedNode.CrashImage image = c.crashImage();
        commitWithoutB();
        stage.d.install(image, stage.now());
        stage.d.member = c.member;
        stage.crash(stage.d);
        assertThatThrownBy(() -> stage.campaign(b, stage.d))
                .hasMessageContaining("lacks confirmed entry");
    }

    @Test // counterexamples n1 and n3 in replication.md
    void cloneIntoNewIncarnation_neitherVotesNorCampaigns() {
        commitWithoutB();
        c.loseDisk(99);
        c.install(b.crashImage(), stage.now());
        stage.campaign(b, c);
        assertThat(stage.isLeading(b)).isFalse();
        stage.campaign(c, b);
        assertThat(stage.isLeading(c)).isFalse();
    }

    private void commitWithoutB() {
        stage.elect(a, c);
        stage.exchange(a, b);
        stage.append(a, 1);
        stage.exchange(a, c);
        assertThat(a.replica.committedIndex()).isEqualTo(a.log.indexOf(1));
        stage.dropAll();
    }

    @Test // counterexample x19 in replication.md
    void retryBeforeCommit_isDeduplicated() {
        stage.elect(a, b);
        stage.exchange(a, b);
        SimulatedPartitionClients clients = new SimulatedPartitionClients(new Random(1));
        a.request(stage.now(), clients.open(/* expectedEvents= */ -1));
        long end = a.log.size();
        a.request(stage.now(), clients.again());
        assertThat(a.log.size()).isEqualTo(end);
    }

    @Test // counterexample x20 in replication.md
    void deposedLeader_cannotVerifyItsLeadership() {
        stage.elect(a, b);
        stage.exchange(a, b);
        long round = a.replica.requestHeartbeatRound();
        a.settle(stage.now());
        stage.dropAll();
        stage.elect(b, c);
        stage.append(b, 1);
        stage.exchange(b, c);
        assertThat(a.replica.isRoundAcknowledged(round)).isFalse();
        stage.exchange(a, b);
        assertThat(a.replica.isRoundAcknowledged(round)).isFalse();
    }

    @Test // rule A8 in replication.md
    void heartbeatOvertakingEntries_isNotMistakenForDataLoss() {
        stage.elect(a, b);
        stage.exchange(a, b);
        stage.append(a, 1);
        stage.sync(a);
        stage.pass(100);
        stage.tick(a);
        stage.deliver(a, b, message -> entriesIn(message) == 0); // rejected, as B lacks the event
        stage.deliver(a, b, message -> entriesIn(message) > 0);
        stage.sync(b);
        stage.deliver(b, a, message -> message instanceof ReplicationMessage.Ack ack && ack.ok());
        stage.deliver(b, a);
        stage.exchange(a, b);
        stage.append(a, 2);
        stage.exchange(a, b);
        assertThat(b.log.indexOf(2)).isPositive();
    }

    /** A machine is restored from a snapshot while the leader knows what it had acknowledged. */
    @Test // rule A8 in replication.md
    void rolledBackDisk_rejoinsAsNewMember() {
        stage.elect(a, b);
        stage.exchange(a, c);
        SimulatedNode.DiskCopy copy = c.copyDisk();
        stage.append(a, 1);
        stage.exchange(a, c);
        c.setBack(copy);
        c.start(stage.now());
        Member lost = c.member;
        for (int i = 0; i < 10; i++) {
            a.replica.setTargetVoters(List.of(a.member, b.member, c.member));
            stage.exchange(a, c);
            stage.exchange(a, b);
            c.reincarnateIfRequested(stage.now());
        }
        assertThat(c.member).isNotEqualTo(lost);
        assertThat(configurationOf(a).voters()).containsExactly(a.member, b.member, c.member);
        assertThat(c.log.indexOf(1)).isEqualTo(a.log.indexOf(1));
    }

    /** A disk is rolled back while the leader is unreachable, so a quorum lacks the event. */
    @Test // counterexample a9 in replication.md
    void eventLostByQuorum_isKeptByRemainingReplica() {
        stage.elect(a, b);
        stage.exchange(a, b);
        stage.exchange(a, c);
        SimulatedNode.DiskCopy copy = c.copyDisk();
        stage.append(a, 1);
        stage.exchange(a, c);
        long forgotten = a.log.indexOf(1);
        assertThat(a.replica.committedIndex()).isEqualTo(forgotten);
        stage.history.forget();
        c.setBack(copy);
        c.start(stage.now());
        stage.elect(b, c);
        stage.append(b, 2);
        stage.exchange(b, c);
        assertThat(b.replica.committedIndex()).isEqualTo(b.log.indexOf(2));
        stage.exchange(b, a);
        assertThat(a.replica.firstDivergentIndex()).isEqualTo(forgotten);
        assertThat(a.log.indexOf(1)).isEqualTo(forgotten);
        stage.campaign(a, c);
        assertThat(stage.isLeading(a)).isFalse();
    }

    private static int entriesIn(ReplicationMessage message) {
        return message instanceof ReplicationMessage.Append append ? append.entries().size() : 0;
    }

    @Test // rule D1 in replication.md
    void entryAppendedAsLeadershipEnds_stillRequiresSync() {
        stage.elect(a, b);
        stage.exchange(a, b);
        stage.pass(1_000);
        stage.tick(a);
        a.log.append(a.replica.term(), 1);
        stage.pass(5_000);
        a.replica.onTick(stage.now()); // A steps down for lack of responses
        assertThat(stage.isLeading(a)).isFalse();
        long before = a.replica.lastWriteNumber();
        a.replica.onAppended(stage.now());
        assertThat(a.replica.lastWriteNumber()).isGreaterThan(before);
        stage.elect(b, c);
        stage.exchange(b, a);
        assertThat(a.log.indexOf(1)).isZero();
    }

    private static void assertQuiet(int replicas, Topology topology) {
        for (long seed : RandomTestSeeds.from(0, 40).toArray()) {
            ReplicationSimulation simulation = new ReplicationSimulation(seed, replicas, topology);
            simulation.run(); // also checks that appends resume
            assertThat(simulation.leadershipsWhileQuiet(20_000))
                    .as("seed %d", seed)
                    .isLessThanOrEqualTo(1);
        }
    }

    @Test // counterexamples y1 and y3 in replication.md
    @SystemTest
    void threeNodesConnectedOnlyThroughHub_keepStableLeader() {
        assertQuiet(3, Topology.HUB);
    }

    @Test // counterexample y2 in replication.md
    @SystemTest
    void leaderThatCanSendButNotReceive_stepsDown() {
        assertQuiet(3, Topology.ONE_WAY);
    }

    @Test // counterexamples y3 and y4 in replication.md
    @SystemTest
    void fiveNodesConnectedOnlyThroughHub_keepStableLeader() {
        assertQuiet(5, Topology.HUB);
    }

    /** A brief disconnect drops the only heartbeat that an idle leader sends in a second. */
    @Test // rule S2 in replication.md
    void idleLeader_survivesOneLostHeartbeat() {
        stage.elect(a, b);
        stage.exchange(a, b);
        stage.exchange(a, c);
        stage.exchange(a, b);
        stage.dropAll();
        while (stage.inFlight(a, b).isEmpty()) passToNextTick();
        stage.dropAll();
        long lostAt = stage.now();
        while (stage.now() < lostAt + 2_000) {
            passToNextTick();
            for (SimulatedNode follower : List.of(b, c)) {
                stage.deliver(a, follower);
                stage.sync(follower);
                stage.deliver(follower, a);
            }
            assertThat(stage.isLeading(a)).isTrue();
        }
    }

    /** Leader A and follower B cannot reach each other, but node C keeps A's quorum intact. */
    @Test
    void followerCutOffFromLeader_reportsNoLeader() {
        stage.elect(a, b);
        stage.exchange(a, b);
        stage.exchange(a, c);
        assertThat(b.replica.reachableLeader()).isEqualTo(a.member);
        for (int i = 0; i < 50; i++) {
            stage.pass(100);
            for (SimulatedNode node : List.of(a, b)) {
                stage.tick(node);
                stage.sync(node);
                stage.deliver(node, c);
                stage.sync(c);
                stage.deliver(c, node);
            }
        }
        assertThat(stage.isLeading(a)).isTrue();
        assertThat(c.replica.reachableLeader()).isEqualTo(a.member);
        assertThat(b.replica.reachableLeader()).isNull();
    }

    private void passToNextTick() {
        stage.pass(Math.max(1, a.replica.nextTickMillis() - stage.now()));
        stage.tick(a);
    }

    /** The bootstrap configuration must not wait for more voters than the current target. */
    @Test
    void voterCountReducedDuringBootstrap_partitionStillAcceptsAppends() {
        stage.elect(a, b);
        List<Member> all = List.of(a.member, b.member, c.member);
        a.log.writeConfiguration(a.replica.term(), new VoterConfiguration(all, /* serveFrom= */ 5));
        a.replica.onAppended(stage.now());
        stage.exchange(a, b);
        assertThat(a.replica.isAcceptingAppends()).isFalse();
        a.replica.setTargetVoters(all);
        stage.exchange(a, b);
        assertThat(a.replica.isAcceptingAppends()).isTrue();
    }

    /** A voter with a full disk starts an election only if no other candidate wins. */
    @Test // rule S3 in replication.md
    void voterWithFullDisk_delaysItsCandidacy() {
        stage.elect(a, b);
        stage.crash(a);
        long term = a.replica.term();
        a.replica.setDiskFullNodes(stage.now(), Set.of(a.index));
        for (int round = 0; round < 4; round++) {
            assertThat(a.replica.term()).isEqualTo(term);
            stage.pass(5_000);
            stage.tick(a);
            stage.deliver(a, b);
            stage.deliver(b, a);
        }
        assertThat(a.replica.term()).isGreaterThan(term);
    }

    @Test // rule S3 in replication.md
    void leaderWithFullDisk_transfersLeadership() {
        stage.elect(a, b);
        stage.exchange(a, b);
        stage.exchange(a, c);
        stage.dropAll();
        a.replica.setDiskFullNodes(stage.now(), Set.of(a.index));
        assertThat(stage.inFlight(a, b).size() + stage.inFlight(a, c).size()).isEqualTo(1);
        assertThat(a.replica.isInLeadershipTransition()).isTrue();
    }

    @Test // rule S3 in replication.md
    void stoppingLeader_prefersSuccessorWithDiskSpace() {
        stage.elect(a, b);
        stage.exchange(a, b);
        stage.exchange(a, c);
        stage.dropAll();
        a.replica.setDiskFullNodes(stage.now(), Set.of(b.index));
        a.replica.transferLeadership(stage.now());
        assertThat(stage.inFlight(a, b)).isEmpty();
        assertThat(stage.inFlight(a, c))
                .hasOnlyElementsOfType(ReplicationMessage.Campaign.class)
                .hasSize(1);
    }

    @Test // rule S3 in replication.md
    void allDisksFull_leaderKeepsServing() {
        stage.elect(b, c);
        b.replica.setDiskFullNodes(stage.now(), Set.of(a.index, b.index, c.index));
        for (int i = 0; i < 30; i++) {
            stage.exchange(b, a);
            stage.exchange(b, c);
        }
        assertThat(b.replica.isAcceptingAppends()).isTrue();
    }

    /** A successor must win a pre-vote before it raises the term. */
    @Test // counterexample y3 in replication.md
    void leadershipTransferWithoutQuorum_doesNotRaiseTerm() {
        stage.elect(b, c);
        stage.exchange(b, a);
        long term = b.replica.term();
        a.replica.onMessage(stage.now(), b.member, new ReplicationMessage.Campaign(term));
        a.settle(stage.now());
        stage.sync(a);
        assertThat(stage.inFlight(a, c))
                .hasOnlyElementsOfType(ReplicationMessage.Probe.class)
                .isNotEmpty();
        assertThat(a.replica.term()).isEqualTo(term);
    }

    /** An ACK is never sent if its term has ended by the time the entry is durable. */
    @Test // rule D2 in replication.md
    void pendingAck_isDroppedAfterVoteForNewLeader() {
        stage.elect(a, b);
        stage.exchange(a, b);
        stage.append(a, 1);
        stage.deliver(a, b);
        long next = a.replica.term() + c.index; // the next term that C owns
        b.replica.onMessage(stage.now(), c.member, new ReplicationMessage.Prepare(next));
        stage.sync(b);
        assertThat(b.log.indexOf(1)).isPositive();
        assertThat(acks(stage.inFlight(b, a))).isEmpty();
    }

    /** A single rejection tells the leader where the follower's log diverges. */
    @Test // counterexample y5 in replication.md
    void longDivergentTail_isReplacedAfterOneRejection() {
        stage.elect(a, b);
        stage.exchange(a, b);
        for (int event = 1; event <= 75; event++) {
            stage.append(a, event);
        }
        stage.sync(a);
        stage.elect(b, c);
        stage.append(b, 100);
        stage.exchange(b, c);
        stage.dropAll();
        long start = stage.now();
        long rejections = 0;
        while (a.log.indexOf(100) == 0) {
            stage.pass(1);
            stage.tick(b);
            stage.deliver(b, a);
            stage.sync(a);
            rejections +=
                    acks(stage.inFlight(a, b)).stream()
                            .filter(ack -> !((ReplicationMessage.Ack) ack).ok())
                            .count();
            stage.deliver(a, b);
        }
        assertThat(rejections).isEqualTo(1);
        assertThat(stage.now() - start).isLessThanOrEqualTo(105); // one heartbeat plus a few steps
        assertThat(a.log.indexOf(1)).isZero();
    }

    /** The tombstone was committed after the last write, so the disk does not record the commit. */
    @Test // counterexample z1 in replication.md
    void appliedTombstone_staysAppliedAfterRestart() {
        stage.elect(a, b);
        stage.append(a, 1);
        stage.erase(a, 2, /* erasedEvent= */ 1);
        long erased = a.log.indexOf(1);
        assertThat(a.log.shows(erased)).isTrue();
        stage.exchange(a, b);
        assertThat(a.log.shows(erased)).isFalse();
        stage.crash(a);
        assertThat(a.replica.committedIndex()).isLessThan(a.log.indexOf(2));
        assertThat(a.log.shows(erased)).isFalse();
    }

    @Test // counterexample z2 in replication.md
    void catchingUpReplica_receivesNoErasedContents() {
        stage.elect(a, b);
        stage.append(a, 1);
        stage.erase(a, 2, /* erasedEvent= */ 1);
        stage.exchange(a, b);
        assertThat(a.log.entryAt(a.log.indexOf(1)).isErased()).isFalse(); // not compacted yet
        stage.exchange(a, c);
        assertThat(c.log.entryAt(c.log.indexOf(1)).isErased()).isTrue();
    }

    /** A restarted node applies an uncommitted tombstone, which the next leader then overwrites. */
    @Test // counterexample z3 in replication.md
    void uncommittedTombstoneThatIsOverwritten_erasesNoEvents() {
        stage.elect(a, b);
        stage.append(a, 1);
        stage.exchange(a, b);
        long index = a.log.indexOf(1);
        stage.erase(a, 2, /* erasedEvent= */ 1);
        stage.sync(a);
        stage.crash(a);
        assertThat(a.log.shows(index)).isFalse();
        a.log.rewrite(a.log.size());
        stage.elect(b, c);
        stage.exchange(b, a);
        assertThat(a.log.indexOf(2)).isZero();
        assertThat(a.log.shows(index)).isTrue();
    }

    /** The restarted node leads again, and replicates the event but not the tombstone. */
    @Test // counterexample z3 in replication.md
    void uncommittedTombstone_erasesNothingOnOtherNodes() {
        stage.elect(a, b);
        stage.append(a, 1);
        stage.exchange(a, b);
        long index = a.log.indexOf(1);
        stage.erase(a, 2, /* erasedEvent= */ 1);
        stage.sync(a);
        stage.crash(a);
        stage.elect(a, c);
        c.log.room = (int) (index - c.log.size());
        stage.exchange(a, c);
        assertThat(c.log.size()).isEqualTo(index);
        c.log.room = SimulatedLog.UNLIMITED;
        stage.elect(b, c);
        stage.exchange(b, c);
        stage.exchange(b, a);
        assertThat(b.log.indexOf(2)).isZero();
        assertThat(c.log.shows(index)).isTrue();
    }

    /** A delayed message with the original contents arrives after compaction. */
    @Test // counterexample z4 in replication.md
    void delayedOriginalEntry_doesNotRestoreErasedContents() {
        stage.elect(a, b);
        stage.exchange(a, b);
        stage.append(a, 1);
        ReplicationMessage late = stage.inFlight(a, b).getLast();
        assertThat(entriesIn(late)).isEqualTo(1);
        stage.exchange(a, b);
        stage.erase(a, 2, /* erasedEvent= */ 1);
        stage.exchange(a, b);
        b.log.rewrite(b.log.size());
        long end = b.log.size();
        b.replica.onMessage(stage.now(), a.member, late);
        assertThat(b.log.size()).isEqualTo(end);
        assertThat(b.log.entryAt(b.log.indexOf(1)).isErased()).isTrue();
    }

    private void appendAll(SimulatedNode leader, int firstEvent, int lastEvent) {
        IntStream.rangeClosed(firstEvent, lastEvent).forEach(event -> stage.append(leader, event));
    }

    /** Commits a trim (event 100) with one follower, and compacts the leader's expired entries. */
    private void makeRuns(
            SimulatedNode leader, SimulatedNode follower, int firstEvent, int lastEvent) {
        stage.expire(leader, 100, firstEvent, lastEvent);
        stage.exchange(leader, follower);
        leader.log.makeRuns(1, leader.log.size());
        stage.dropAll();
    }

    /** Returns how many indexes each entry covers when the node sends its whole log. */
    private static List<Long> spans(SimulatedNode node) {
        return node.log.entriesFrom(1).stream().map(ReplicaLog.Entry::indexCount).toList();
    }

    private static void assertSameLog(SimulatedNode node, SimulatedNode leader) {
        assertThat(node.log.end()).isEqualTo(leader.log.end());
        assertThat(node.log.hashAt(node.log.size())).isEqualTo(leader.log.hashAt(node.log.size()));
    }

    /** The trimmed range includes a leader change, a CONFIG entry and an erasure tombstone. */
    @Test // counterexample z5 in replication.md
    void trim_keepsControlEntriesAndTombstones() {
        stage.elect(a, b);
        appendAll(a, 1, 2);
        stage.exchange(a, b);
        stage.elect(b, c);
        appendAll(b, 3, 5);
        VoterConfiguration voters =
                new VoterConfiguration(List.of(b.member, a.member, c.member), 0);
        b.log.writeConfiguration(b.replica.term(), voters);
        appendAll(b, 6, 7);
        stage.erase(b, 8, /* erasedEvent= */ 6);
        appendAll(b, 9, 12);
        makeRuns(b, a, 1, 12);
        stage.exchange(b, c);
        assertThat(spans(c)).containsExactly(1L, 1L, 2L, 1L, 3L, 1L, 2L, 1L, 4L, 1L);
        assertThat(configurationOf(c)).isEqualTo(voters);
        assertThat(c.log.indexOf(8)).isPositive();
        assertSameLog(c, b);
    }

    /** The ACK and the next heartbeat must both refer to the last index of the expired range. */
    @Test // counterexample z6 in replication.md
    void replicatedExpiredRange_advancesLogByAllItsIndexes() {
        stage.elect(a, b);
        appendAll(a, 1, 5);
        makeRuns(a, b, 1, 5);
        while (c.log.size() < a.log.size()) {
            stage.pass(100);
            stage.tick(a);
            stage.deliver(a, b);
            stage.deliver(b, a);
            stage.deliver(c, a);
            stage.deliver(a, c);
            stage.sync(c);
            assertThat(stage.isLeading(a)).isTrue();
        }
        assertThat(stage.history.runsSent()).isEqualTo(1);
        assertThat(((ReplicationMessage.Ack) stage.inFlight(c, a).getLast()).match())
                .isEqualTo(a.log.size());
        stage.pass(100);
        stage.tick(a);
        assertThat(((ReplicationMessage.Append) stage.inFlight(a, c).getLast()).previous())
                .isEqualTo(a.log.end());
    }

    @Test // counterexample z6 in replication.md
    void candidateFetchingExpiredRange_alsoFetchesLaterEntries() {
        stage.elect(a, b);
        appendAll(a, 1, 60);
        makeRuns(a, b, 1, 5);
        stage.crash(a);
        stage.elect(c, a);
        assertThat(stage.history.runsSent()).isEqualTo(1);
        assertThat(c.log.indexOf(100)).isEqualTo(a.log.indexOf(100));
    }

    /** Node C has the first two of five events, and does not know that they are committed. */
    @Test // counterexample z7 in replication.md
    void replicaWithPrefixOfExpiredRange_storesOnlyTheRemainder() {
        stage.elect(a, b);
        appendAll(a, 1, 2);
        stage.exchange(a, c);
        stage.crash(c);
        appendAll(a, 3, 5);
        makeRuns(a, b, 1, 5);
        assertThat(c.replica.committedIndex()).isLessThan(c.log.indexOf(1));
        stage.crash(a);
        stage.elect(c, a);
        assertThat(stage.history.runsCut()).isEqualTo(1);
        assertThat(spans(c)).containsExactly(1L, 1L, 1L, 1L, 3L, 1L, 1L);
        stage.exchange(c, a);
        assertSameLog(a, c);
        c.log.makeRuns(1, c.log.size());
        assertThat(spans(c)).containsExactly(1L, 1L, 5L, 1L, 1L);
    }

    /** Node C's third event and its START entry were never committed. */
    @Test // counterexample z7 in replication.md
    void replicaDivergingInsideExpiredRange_replacesOnlyItsDivergentTail() {
        stage.elect(a, b);
        appendAll(a, 1, 2);
        stage.exchange(a, c);
        stage.crash(c);
        appendAll(a, 3, 5);
        stage.sync(a);
        stage.dropAll();
        stage.elect(c, b);
        stage.append(c, 6);
        stage.sync(c);
        stage.elect(a, b);
        makeRuns(a, b, 1, 5);
        stage.exchange(a, c);
        assertThat(stage.history.runsCut()).isEqualTo(1);
        assertThat(c.log.indexOf(6)).isZero();
        assertSameLog(c, a);
    }

    /** A delayed message with the original event arrives after compaction. */
    @Test // counterexample z8 in replication.md
    void delayedOriginalEntry_doesNotReplaceExpiredRange() {
        stage.elect(a, b);
        stage.exchange(a, b);
        stage.append(a, 1);
        ReplicationMessage late = stage.inFlight(a, b).getLast();
        assertThat(entriesIn(late)).isEqualTo(1);
        appendAll(a, 2, 3);
        makeRuns(a, b, 1, 3);
        b.log.makeRuns(1, b.log.size());
        stage.crash(b);
        b.replica.onMessage(stage.now(), a.member, late);
        assertThat(spans(b)).containsExactly(1L, 1L, 3L, 1L);
    }

    @Test // counterexample z9 in replication.md
    void uncommittedTrimThatIsOverwritten_expiresNoEvents() {
        stage.elect(a, b);
        appendAll(a, 1, 2);
        stage.exchange(a, b);
        stage.expire(a, 100, 1, 2);
        stage.sync(a);
        stage.crash(a);
        a.log.makeRuns(1, a.log.size());
        stage.elect(b, c);
        stage.exchange(b, a);
        a.log.makeRuns(1, a.log.size());
        assertThat(a.log.indexOf(100)).isZero();
        assertThat(a.log.shows(a.log.indexOf(1))).isTrue();
    }

    /** The follower still has the first event when it receives a second event with the same id. */
    @Test // counterexample z10 in replication.md
    void idOfExpiredEvent_canBeReusedOnAllReplicas() {
        stage.elect(a, b);
        stage.exchange(a, b);
        SimulatedPartitionClients.AppendCall request =
                new SimulatedPartitionClients(new Random(1)).open(/* expectedEvents= */ -1);
        a.request(stage.now(), request);
        stage.expire(a, 100, 1, 1);
        stage.exchange(a, b);
        long end = a.log.size();
        a.request(stage.now(), request);
        assertThat(a.log.size()).isEqualTo(end);
        a.log.makeRuns(1, end);
        a.request(stage.now(), request);
        stage.exchange(a, b);
        b.log.makeRuns(1, end);
        assertThat(b.log.indexOf(1)).isEqualTo(end + 1);
        assertThat(b.log.shows(end + 1)).isTrue();
    }

    /**
     * Gives node A an expired range of five events beyond its commit index, rolls node B back to
     * the second event, and elects B. Returns the index of the third event, where the logs diverge.
     */
    private long divergeInsideARun() {
        stage.elect(a, b);
        appendAll(a, 1, 2);
        stage.exchange(a, b);
        SimulatedNode.DiskCopy copy = b.copyDisk();
        appendAll(a, 3, 5);
        long third = a.log.indexOf(3);
        makeRuns(a, b, 1, 5);
        a.crash();
        a.lowerNotedWatermark(1);
        a.start(stage.now());
        stage.history.forget();
        b.setBack(copy);
        b.start(stage.now());
        stage.elect(b, c);
        stage.exchange(b, c);
        return third;
    }

    @Test // counterexample z11 in replication.md
    void expiredRangeBeyondCommitIndex_isNotPartlyOverwritten() {
        long third = divergeInsideARun();
        stage.exchange(b, a);
        assertThat(a.replica.firstDivergentIndex()).isEqualTo(third);
        assertThat(spans(a)).containsExactly(1L, 1L, 5L, 1L);
    }

    @Test // counterexample z11 in replication.md
    void candidate_doesNotOverwriteItsExpiredRangeWithFetchedEntries() {
        divergeInsideARun();
        stage.campaign(a, c);
        assertThat(stage.isLeading(a)).isFalse();
        assertThat(spans(a)).containsExactly(1L, 1L, 5L, 1L);
    }

    /** Node B is rolled back, forgets node C's term, and follows node A, which never saw it. */
    @Test // counterexample z12 in replication.md
    void divergenceInsideExpiredRange_isDetected() {
        stage.elect(a, b);
        appendAll(a, 1, 2);
        stage.exchange(a, b);
        SimulatedNode.DiskCopy copy = b.copyDisk();
        appendAll(a, 3, 6);
        long third = a.log.indexOf(3);
        stage.dropAll();
        stage.elect(c, b);
        stage.append(c, 7);
        stage.exchange(c, b);
        assertThat(c.replica.committedIndex()).isEqualTo(third + 1);
        stage.history.forget();
        b.setBack(copy);
        b.start(stage.now());
        while (a.replica.term() < c.replica.term()) {
            stage.elect(a, b);
        }
        makeRuns(a, b, 1, 6);
        long term = a.replica.term();
        TermIndex beforeRun = new TermIndex(a.log.termAt(2), 2);
        ReplicationMessage.Round round = new ReplicationMessage.Round(1, stage.now());
        c.replica.onMessage(
                stage.now(),
                a.member,
                new ReplicationMessage.Append(
                        term, round, beforeRun, a.log.entriesFrom(3), a.log.size()));
        assertThat(c.log.size()).isEqualTo(third + 1);
        stage.exchange(a, c);
        assertThat(c.replica.firstDivergentIndex()).isEqualTo(third);
    }

    /** Returns the index of the only node that may lead in a term. */
    private static int ownerOf(long term) {
        return (int) (term % ElectionTerms.MAX_NODES);
    }
}
