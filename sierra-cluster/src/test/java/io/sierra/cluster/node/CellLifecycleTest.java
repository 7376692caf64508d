package io.sierra.cluster.node;

import static io.sierra.cluster.node.SimulatedSite.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.membership.CellLayout;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.DirectoryRole;
import io.sierra.storage.testing.SimulationTrace;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.random.RandomGeneratorFactory;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Takes a cluster of each size through the changes of its life, in virtual time. */
@SystemTest
@ParameterizedClass
@MethodSource("nodeCounts")
final class CellLifecycleTest {
    private final int nodeCount;
    private final SimulatedSite site;
    private final List<SimulatedMachine> members = new ArrayList<>();

    static IntStream nodeCounts() {
        return IntStream.rangeClosed(3, 12);
    }

    CellLifecycleTest(int nodeCount) {
        this.nodeCount = nodeCount;
        this.site =
                new SimulatedSite(
                        RandomGeneratorFactory.of("L64X128MixRandom").create(nodeCount),
                        SimulationTrace.off());
    }

    @AfterEach
    void killMachines() {
        site.machines().forEach(SimulatedMachine::kill);
    }

    @Test
    void newCluster_keepsItsCells_throughAReplacementARemovalAndARecovery() throws IOException {
        startNodesUpTo(nodeCount);
        awaitCellsAndAppend(1);

        SimulatedMachine replaced = site.anyOf(members);
        var _ = replaced.swapDisk(new MemoryDevice());
        site.pass(3 * SECOND);
        replaced.start();
        awaitCellsAndAppend(2);

        if (nodeCount > 3) {
            SimulatedMachine removed = members.remove(site.random().nextInt(1, nodeCount));
            Future<Boolean> isRemoved = members.getFirst().node().remove(removed.index);
            site.passUntil(isRemoved::isDone);
            awaitCellsAndAppend(3);
            removed.kill();
        }

        recoverFromFirstNode();
        awaitCells();
    }

    @Test
    void grownCluster_movesIntoCells() throws IOException {
        startNodesUpTo(Math.min(nodeCount, 4));
        awaitCellsAndAppend(1);
        startNodesUpTo(nodeCount);
        members.getFirst().node().cluster.resize(nodeCount);
        site.pass(5 * SECOND);
        awaitReplication();

        Future<Boolean> hasCells = site.anyOf(members).node().moveIntoCells();

        site.passUntil(hasCells::isDone);
        awaitCellsAndAppend(2);
    }

    private void startNodesUpTo(int count) throws IOException {
        while (members.size() < count) {
            members.add(site.add(members.size(), count, 0));
            members.getLast().start();
        }
    }

    /** Founds a new cluster from the disk of node 0, as after {@code cluster recover}. */
    private void recoverFromFirstNode() throws IOException {
        killMachines();
        SimulatedMachine survivor = members.getFirst();
        MemoryDevice disk = survivor.snapshot();
        DirectoryRole.leaveCluster(disk);
        var _ = survivor.swapDisk(disk);
        survivor.start();
        members.retainAll(List.of(survivor));
        startNodesUpTo(nodeCount);
        site.pass(5 * SECOND);
    }

    private void awaitReplication() {
        site.pass(SECOND);
        site.passUntil(() ->
                members.stream()
                        .allMatch(it -> MembershipSimulation.isReplicated(it.node(), members)));
    }

    private void awaitCells() {
        awaitReplication();
        for (SimulatedMachine member : members) {
            CellLayout layout = Objects.requireNonNull(member.node().cluster.topology()).cells();
            assertThat(layout.cells()).hasSize(members.size() / 3);
            assertThat(member.node().cluster.status().partitions())
                    .extracting(ClusterStatus.Partition::voters)
                    .allMatch(voters ->
                            layout.cells().stream().anyMatch(cell -> cell.containsAll(voters)));
        }
    }

    /** Appends the {@code count}-th event to each partition, which must have the earlier events. */
    private void awaitCellsAndAppend(int count) {
        awaitCells();
        for (int id = 0; id < site.partitioning().partitionCount(); id++) {
            Future<AppendResult> result = site.anyOf(members).node().append(id);
            site.passUntil(result::isDone);
            assertThat(result.resultNow())
                    .isInstanceOfSatisfying(
                            AppendResult.Appended.class,
                            it -> assertThat(it.firstPartitionSequence()).isEqualTo(count - 1));
        }
    }
}
