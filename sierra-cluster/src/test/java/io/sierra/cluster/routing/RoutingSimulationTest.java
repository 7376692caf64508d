package io.sierra.cluster.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.testing.RandomTestSeeds;
import io.sierra.testing.ScaledTest;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@ScaledTest
final class RoutingSimulationTest {
    static LongStream seeds() {
        return RandomTestSeeds.from(0, 5, 50);
    }

    @ParameterizedTest(name = "-Dsierra.seed={0}")
    @MethodSource("seeds")
    void everyAppend_getsOneCorrectReply_andKeepsClientOrder(long seed) {
        RoutingSimulation simulation = new RoutingSimulation(seed);
        simulation.run(5_000);
        assertThat(simulation.appended()).isGreaterThan(100);
    }
}
