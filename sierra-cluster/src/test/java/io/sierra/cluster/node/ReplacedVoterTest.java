package io.sierra.cluster.node;

import static io.sierra.cluster.node.SimulatedSite.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.testing.SimulationTrace;
import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.List;
import java.util.random.RandomGeneratorFactory;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Replaces one of three disks, and then loses another node, in virtual time (rule M5). */
@ParameterizedClass
@MethodSource("seeds")
@SystemTest
final class ReplacedVoterTest {
    private static final int NODES = 3;

    /** Exceeds the failure timeout, the grace periods of the status, and an election. */
    private static final long SETTLE = 12 * SECOND;

    private final SimulatedSite site;
    private final List<SimulatedMachine> machines;
    private final SimulatedMachine founder;
    private final SimulatedMachine survivor;
    private final SimulatedMachine replaced;

    static LongStream seeds() {
        return RandomTestSeeds.from(0, 4);
    }

    ReplacedVoterTest(long seed) throws IOException {
        site =
                new SimulatedSite(
                        RandomGeneratorFactory.of("L64X128MixRandom").create(seed),
                        SimulationTrace.off());
        machines = IntStream.range(0, NODES).mapToObj(i -> site.add(i, NODES, 0)).toList();
        founder = machines.get(0);
        survivor = machines.get(1);
        replaced = machines.get(2);
        for (SimulatedMachine machine : machines) {
            machine.start();
        }
        site.passUntil(() -> machines.stream().allMatch(ReplacedVoterTest::showsAllVoters));
        site.pass(site.random().nextLong(SECOND));
    }

    @AfterEach
    void killMachines() {
        machines.forEach(SimulatedMachine::kill);
    }

    @Test
    void newDisk_thatShowsAllVoters_isPartOfTheQuorum() throws IOException {
        replaceDisk();
        site.passUntil(() -> showsAllVoters(replaced));

        founder.kill();

        assertAcceptsAppends();
    }

    @Test
    void newDisk_staysVoter_underLeaderThatKnowsOnlyTheOldDisk() throws IOException {
        replaced.unreachable = survivor;
        replaceDisk();
        site.passUntil(() -> showsAllVoters(replaced));

        founder.restart();
        site.pass(2 * SETTLE);
        founder.kill();
        replaced.unreachable = null;

        assertAcceptsAppends();
    }

    private void replaceDisk() throws IOException {
        var _ = replaced.swapDisk(new MemoryDevice());
        replaced.start();
    }

    private void assertAcceptsAppends() {
        site.pass(SETTLE);
        assertThat(new StatusOracle(site).check(machines)).as("accepts appends").isTrue();
    }

    private static boolean showsAllVoters(SimulatedMachine machine) {
        return machine.node().cluster.status().partitions().stream()
                .allMatch(partition -> partition.voters().size() == NODES);
    }
}
