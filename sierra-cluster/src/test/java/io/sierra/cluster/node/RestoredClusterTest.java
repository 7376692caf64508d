package io.sierra.cluster.node;

import static io.sierra.cluster.node.SimulatedSite.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.RestoreOrigin;
import io.sierra.storage.meta.RestoreState;
import io.sierra.storage.meta.RestoreStateFile;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.testing.SimulationTrace;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.random.RandomGeneratorFactory;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Starts a cluster whose node 0 was restored, in virtual time (rule M9). */
@ParameterizedClass
@MethodSource("seeds")
@SystemTest
final class RestoredClusterTest {
    private final SimulatedSite site;
    private List<SimulatedMachine> machines = List.of();

    static LongStream seeds() {
        return RandomTestSeeds.from(0, 2);
    }

    RestoredClusterTest(long seed) {
        site =
                new SimulatedSite(
                        RandomGeneratorFactory.of("L64X128MixRandom").create(seed),
                        SimulationTrace.off());
    }

    @AfterEach
    void killMachines() {
        machines.forEach(SimulatedMachine::kill);
    }

    private SimulatedMachine restore(int nodeCount, String... features) throws IOException {
        machines = IntStream.range(0, nodeCount).mapToObj(i -> site.add(i, nodeCount, 0)).toList();
        SimulatedMachine restored = machines.getFirst();
        restored.storeEvent();
        MemoryDevice disk = restored.snapshot();
        RestoreState state =
                RestoreState.of(new RestoreOrigin(2, 1, null, 0), /* holdsDeadlines= */ true);
        new RestoreStateFile(disk).update(_ -> state);
        Set<String> ofBackup = new HashSet<>(StoreMetadata.read(disk).features());
        ofBackup.addAll(List.of(features));
        StoreMetadata.read(disk).withFeatures(ofBackup).write(disk);
        var _ = restored.swapDisk(disk);
        restored.start();
        return restored;
    }

    @Test
    void nodeAlone_rejectsAppends_alsoAfterARestart() throws IOException {
        SimulatedMachine restored = restore(3);

        for (int start = 0; start < 2; start++) {
            site.pass(10 * SECOND);
            assertThat(append(restored, 0))
                    .isEqualTo(new AppendResult.Refused(new Failure.AwaitingReplicas(0)));
            assertThat(restored.node().cluster.leaderConnectivity().isMajorityReachable()).isTrue();
            restored.restart();
        }
    }

    @ParameterizedTest
    @CsvSource({"2, 2", "3, 2", "3, 3", "5, 3"})
    void majorityOfTheNodes_acknowledgesOnlyWithTwoCopies(int nodeCount, int started)
            throws IOException {
        SimulatedMachine restored = restore(nodeCount);
        site.pass(site.random().nextLong(3 * SECOND));
        for (SimulatedMachine machine : machines.subList(1, started)) {
            machine.start();
        }

        for (int id = 0; id < site.partitioning().partitionCount(); id++) {
            int partitionId = id;
            site.passUntil(() -> isAcknowledgedWithTwoCopies(restored, partitionId));
        }

        site.passUntil(() ->
                machines.subList(0, started).stream().allMatch(RestoredClusterTest::hasEndedWait));
    }

    @Test
    void backupOfAClusterWithCells_servesWithAMajority_andGetsCellsWithAllNodes()
            throws IOException {
        SimulatedMachine restored = restore(7, FormatFeatures.CELLS);
        for (SimulatedMachine machine : machines.subList(1, 4)) {
            machine.start();
        }
        site.passUntil(() -> isAcknowledgedWithTwoCopies(restored, 0));

        for (SimulatedMachine machine : machines) {
            machine.start();
        }

        site.passUntil(() -> machines.stream().allMatch(it -> cellCountOf(it) == 2));
        site.passUntil(() -> MembershipSimulation.isReplicated(restored.node(), machines));
        site.passUntil(() -> isAcknowledgedWithTwoCopies(restored, 0));
    }

    private static int cellCountOf(SimulatedMachine machine) {
        return Objects.requireNonNull(machine.node().cluster.topology()).cells().cells().size();
    }

    @Test
    void liveNodes_standInForAssignedNodesThatHaveCrashed() throws IOException {
        SimulatedMachine restored = restore(5);
        List<SimulatedMachine> crashed = machines.subList(3, 5);
        crashed.get(0).start();
        site.pass(3 * SECOND);
        crashed.get(0).kill();
        site.pass(10 * SECOND);
        crashed.get(1).start();
        site.pass(3 * SECOND);
        crashed.get(1).kill();
        site.pass(10 * SECOND);
        machines.get(1).start();
        machines.get(2).start();

        for (int id = 0; id < site.partitioning().partitionCount(); id++) {
            int partitionId = id;
            site.passUntil(() -> isAcknowledgedWithTwoCopies(restored, partitionId));
        }
    }

    @Test
    void oneCopy_letsTheNodeAppendAlone_andTheNextNodeStillGetsReplicas() throws IOException {
        SimulatedMachine restored = restore(3);
        site.pass(5 * SECOND);

        restored.node().restoreState().update(RestoreState::withFirstCopyWaived);

        assertThat(append(restored, 0)).isInstanceOf(AppendResult.Appended.class);
        assertThat(stateOf(restored).isCopyingRestore()).isTrue();
        machines.get(1).start();
        site.passUntil(() ->
                restored.node().cluster.status().partitions().stream()
                        .allMatch(partition -> partition.voters().size() == 2));
        site.passUntil(() ->
                machines.subList(0, 2).stream().noneMatch(it -> stateOf(it).isCopyingRestore()));
    }

    @Test
    void oneCopy_withASingleReplica_waitsForNoSecondCopy() throws IOException {
        SimulatedMachine restored = restore(1);

        restored.node().restoreState().update(RestoreState::withFirstCopyWaived);

        site.passUntil(() -> !stateOf(restored).isCopyingRestore());
    }

    @Test
    void changeOnOneNode_reachesANodeThatWasDown_andOutlivesTheFirstNode() throws IOException {
        SimulatedMachine restored = restore(3);
        SimulatedMachine late = machines.get(2);
        machines.get(1).start();
        late.start();
        site.passUntil(() -> machines.stream().allMatch(RestoredClusterTest::hasEndedWait));
        late.kill();

        restored.node()
                .restoreState()
                .update(state -> state.withOldDeadlinesEnabled().withReplacementTime(5));
        site.passUntil(() -> stateOf(machines.get(1)).isSealed());
        restored.kill();
        late.start();

        site.passUntil(() -> stateOf(late).isSealed() && !stateOf(late).areOldDeadlinesPaused());
        assertThat(append(late, 0)).isInstanceOf(AppendResult.Refused.class);
        late.node().restoreState().update(RestoreState::withSealRemoved);
        site.passUntil(() -> !stateOf(machines.get(1)).isSealed());
    }

    private static RestoreState stateOf(SimulatedMachine machine) {
        return machine.node().restoreState().state();
    }

    private static boolean hasEndedWait(SimulatedMachine machine) {
        return stateOf(machine).origin() != null && !stateOf(machine).awaitsReplicas();
    }

    private boolean isAcknowledgedWithTwoCopies(SimulatedMachine client, int partitionId) {
        if (!(append(client, partitionId) instanceof AppendResult.Appended appended)) {
            return false;
        }
        assertThat(machines)
                .filteredOn(
                        each -> durableEndOf(each, partitionId) > appended.firstPartitionSequence())
                .hasSizeGreaterThanOrEqualTo(2);
        return true;
    }

    private long durableEndOf(SimulatedMachine machine, int partitionId) {
        MemoryDevice disk = machine.snapshot().crashLosingAllUnsynced();
        try (var replica = site.open(disk, InstantSource.fixed(Instant.EPOCH))) {
            int bucketId = site.partitioning().bucketOf(partitionId);
            BucketStore bucket = replica.store().engine().bucket(bucketId);
            var uncommitted = bucket.replicatedLogs().uncommittedEntries(partitionId);
            return uncommitted.isEmpty()
                    ? bucket.watermark(partitionId).endSequence()
                    : uncommitted.getLast().endSequence();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private AppendResult append(SimulatedMachine machine, int partitionId) {
        Future<AppendResult> result = machine.node().append(partitionId);
        site.passUntil(result::isDone);
        return result.resultNow();
    }
}
