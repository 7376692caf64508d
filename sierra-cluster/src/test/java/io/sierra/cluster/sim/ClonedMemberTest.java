package io.sierra.cluster.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.partition.LogCopyThrottle;
import io.sierra.cluster.partition.ReplicaLog;
import io.sierra.cluster.partition.ReplicationMessage;
import io.sierra.cluster.partition.TermIndex;
import io.sierra.cluster.partition.VoterConfiguration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A joining member is silent, and then starts with a clone of a log of one term (rule N6). */
final class ClonedMemberTest {
    private static final int HISTORY = 2_000;
    private static final int HEARTBEAT_MILLIS = 100;

    private final LogCopyThrottle limits =
            new LogCopyThrottle(/* maxPartitions= */ 1, Long.MAX_VALUE);
    private final Partition partition = new Partition(limits);

    @ParameterizedTest
    @ValueSource(ints = {100, 5_000, 12_000, 25_000})
    void clone_receivesOnlyMissingEntries_andVotesWithinThreeHeartbeats(int silentMillis) {
        partition.append(HISTORY);
        partition.join();
        partition.run(silentMillis);
        partition.append(HISTORY);
        SimulatedNode.CrashImage image = partition.leader.crashImage();
        partition.append(10);
        assertThat(partition.entriesSent).isZero();

        partition.leader.log.searchedEnd = image.disk().entries().size();
        partition.joining.install(image, partition.stage.now());
        partition.run(3 * HEARTBEAT_MILLIS);
        assertThat(partition.hasJoined()).isTrue();
        assertThat(partition.entriesSent).isEqualTo(10 + 1); // and the CONFIG entry
    }

    @Test
    void silentMember_ofShortLog_doesNotBecomeVoter() {
        partition.join();
        partition.run(2_000);
        partition.append(1);
        assertThat(partition.hasJoined()).isFalse();
        assertThat(partition.leader.replica.committedIndex())
                .isEqualTo(partition.leader.log.size());
    }

    @Test
    void silentMember_releasesCopyPermit_andNeedsItAgainForEntries() {
        partition.append(HISTORY);
        partition.join();
        partition.run(1_000);
        Partition other = new Partition(limits);
        other.append(HISTORY);
        other.join();

        partition.joining.start(partition.stage.now());
        partition.run(1_000);
        assertThat(partition.entriesSent).isZero();

        other.joining.start(other.stage.now());
        other.run(500);
        assertThat(other.hasJoined()).isTrue();
        partition.run(500);
        assertThat(partition.hasJoined()).isTrue();
    }

    /** Leaders of release 0.8.0 start at the first entry of their term. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void clone_rejectsOldPosition_andSuggestsCommitIndexOfBoth(boolean isVoter) {
        partition.append(HISTORY);
        partition.append(1);
        SimulatedLog log = partition.leader.log;
        if (isVoter) {
            log.writeConfiguration(
                    log.end().term(),
                    new VoterConfiguration(
                            List.of(partition.leader.member, partition.joining.member), 0));
        }
        partition.joining.install(partition.leader.crashImage(), partition.stage.now());
        long committed = partition.joining.replica.committedIndex();
        assertThat(committed).isGreaterThan(HISTORY);

        assertAnswer(
                partition.offer(1, log.entriesFrom(2), committed + 1), /* ok= */ false, committed);
        assertAnswer(partition.offer(50, List.of(), committed - 1), /* ok= */ false, committed - 1);
        assertAnswer(partition.offer(0, List.of(), committed), /* ok= */ true, 0);
        assertAnswer(partition.offer(committed, List.of(), committed), /* ok= */ true, committed);
    }

    private static void assertAnswer(ReplicationMessage.Ack ack, boolean ok, long match) {
        assertThat(ack.ok()).isEqualTo(ok);
        assertThat(ack.match()).isEqualTo(match);
    }

    /** A sole voter, and a new member that is silent until the test starts it. */
    private static final class Partition {
        final ScriptedCluster stage = new ScriptedCluster(1);
        final SimulatedNode leader = stage.a;
        final SimulatedNode joining = stage.b;
        int entriesSent;
        private int events;
        private long rounds;

        Partition(LogCopyThrottle limits) {
            leader.copyLimits = limits;
            stage.crash(leader);
            joining.crash();
            stage.elect(leader, joining);
        }

        void join() {
            leader.replica.setTargetVoters(List.of(leader.member, joining.member));
        }

        boolean hasJoined() {
            return leader.log.configuration().voters().contains(joining.member);
        }

        void append(int count) {
            for (int i = 0; i < count; i++) {
                stage.append(leader, ++events);
            }
            deliverAll();
        }

        void run(int millis) {
            for (int passed = 0; passed < millis; passed += HEARTBEAT_MILLIS) {
                stage.pass(HEARTBEAT_MILLIS);
                stage.tick(leader);
                deliverAll();
            }
        }

        private void deliverAll() {
            do {
                stage.sync(leader);
                for (ReplicationMessage message : stage.inFlight(leader, joining)) {
                    if (message instanceof ReplicationMessage.Append append) {
                        entriesSent += append.entries().size();
                    }
                }
                stage.deliver(leader, joining);
                stage.sync(joining);
            } while (stage.deliver(joining, leader) > 0);
        }

        /** Returns the new member's answer to an APPEND. */
        ReplicationMessage.Ack offer(
                long previous, List<ReplicaLog.Entry> entries, long commitIndex) {
            stage.dropAll();
            joining.replica.onMessage(
                    stage.now(),
                    leader.member,
                    new ReplicationMessage.Append(
                            leader.replica.term(),
                            new ReplicationMessage.Round(++rounds, stage.now()),
                            new TermIndex(leader.log.termAt(previous), previous),
                            entries,
                            commitIndex));
            return (ReplicationMessage.Ack) stage.inFlight(joining, leader).getFirst();
        }
    }
}
