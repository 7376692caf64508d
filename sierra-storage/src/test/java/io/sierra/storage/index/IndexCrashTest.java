package io.sierra.storage.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestScale;
import java.io.IOException;
import java.util.Random;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Simulates a power loss at every I/O operation of flushing, merging and rebuilding. */
@SystemTest
class IndexCrashTest {
    private static final int FAN_OUT = 2;
    private static final int TASKS = 8;

    static Stream<Arguments> survivals() {
        return Stream.of(
                Arguments.of(
                        "nothing",
                        (UnaryOperator<MemoryDevice>) MemoryDevice::crashLosingAllUnsynced),
                Arguments.of(
                        "all", (UnaryOperator<MemoryDevice>) MemoryDevice::crashKeepingAllUnsynced),
                Arguments.of("some", (UnaryOperator<MemoryDevice>) d -> d.crash(new Random(1))),
                Arguments.of("others", (UnaryOperator<MemoryDevice>) d -> d.crash(new Random(2))));
    }

    /** Crashes while the fourth segment is flushed, merged with the third, then with the rest. */
    @ParameterizedTest(name = "{0} of the unsynced survives")
    @MethodSource("survivals")
    void crashDuringFlushOrMerge_keepsLookupsCorrect(String name, UnaryOperator<MemoryDevice> crash)
            throws IOException {
        boolean finished = false;
        for (int operations = 0; !finished; operations += TestScale.sampled(5, 1)) {
            MemoryDevice memory = new MemoryDevice();
            FaultyDevice device = new FaultyDevice(memory);
            IndexModel model = new IndexModel(new Random(operations), 15);
            IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT);
            fixture.addSegments(3, 12);
            fixture.addEvents(12);

            device.faults().crashAfter(operations);
            fixture.rollOver();
            fixture.sealing.runAll(TASKS);
            runMerges(fixture);
            finished = !isDown(device);
            fixture.close();

            checkAfter(crash.apply(memory), model, /* minRuns= */ 1, /* maxReplays= */ 1);
        }
    }

    @ParameterizedTest(name = "{0} of the unsynced survives")
    @MethodSource("survivals")
    void crashDuringRebuild_keepsLookupsCorrect(String name, UnaryOperator<MemoryDevice> crash)
            throws IOException {
        boolean finished = false;
        for (int operations = 0; !finished; operations += TestScale.sampled(5, 1)) {
            MemoryDevice memory = new MemoryDevice();
            IndexModel model = new IndexModel(new Random(operations), 15);
            try (IndexFixture fixture = IndexFixture.open(memory, model, FAN_OUT)) {
                fixture.addSegments(4, 12);
            }
            memory.delete(IndexFixture.BUCKET + "/runs/0000000000-0000000003/stream.sidx");

            FaultyDevice device = new FaultyDevice(memory);
            device.faults().crashAfter(operations);
            try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
                runMerges(fixture);
                finished = !isDown(device);
            } catch (IOException e) {
                assertThat(isDown(device)).as("%s", e).isTrue();
            }
            checkAfter(crash.apply(memory), model, /* minRuns= */ 0, /* maxReplays= */ 4);
        }
    }

    private static void runMerges(IndexFixture fixture) {
        fixture.merging.runAll(TASKS);
    }

    private static boolean isDown(FaultyDevice device) {
        try {
            device.list("");
            return false;
        } catch (IOException _) {
            return true;
        }
    }

    /** Checks that all lookups are correct, and that merging then produces the expected files. */
    private static void checkAfter(
            MemoryDevice device, IndexModel model, int minRuns, int maxReplays) throws IOException {
        int before = model.replays();
        try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
            // Runs that were durable before the crash must have survived.
            assertThat(fixture.index.status().runs()).isGreaterThanOrEqualTo(minRuns);
            fixture.check();
            assertThat(model.replays() - before).isLessThanOrEqualTo(maxReplays);
            fixture.settle();
            fixture.check();
            assertThat(fixture.index.status().runs()).isEqualTo(1);
            assertThat(fixture.index.status().segmentTables()).isZero();
            assertThat(fixture.index.status().lastError()).isNull();
        }
        assertThat(device.list(IndexFixture.BUCKET + "/runs"))
                .containsExactly("0000000000-0000000003");
        assertThat(device.list(IndexFixture.BUCKET + "/runs/0000000000-0000000003"))
                .containsExactly("index.eidx", "partition.pidx", "stream.sidx");
        int replays = model.replays();
        try (IndexFixture fixture = IndexFixture.open(device, model, FAN_OUT)) {
            fixture.check();
            assertThat(model.replays()).isEqualTo(replays);
        }
    }
}
