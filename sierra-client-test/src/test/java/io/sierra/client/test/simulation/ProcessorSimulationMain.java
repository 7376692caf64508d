package io.sierra.client.test.simulation;

import io.sierra.client.test.runtime.RewritingClassLoader;
import io.sierra.client.test.runtime.Scheduler;
import io.sierra.storage.testing.SimulationLauncher;
import io.sierra.storage.testing.SimulationTrace;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.function.Executable;

/** The entry point of {@code dev/simulate --processors}. */
public final class ProcessorSimulationMain {
    static final String OPTION = "--processors";

    private ProcessorSimulationMain() {}

    public static void main(String[] args) throws Exception {
        String[] rest = Stream.of(args).filter(word -> !word.equals(OPTION)).toArray(String[]::new);
        SimulationLauncher.run(OPTION, ProcessorSimulationMain::run, rest);
    }

    static void run(long seed, SimulationTrace trace) throws Exception {
        Consumer<String> steps = step -> trace.note("%8.3f %s", Scheduler.nowNanos() / 1e9, step);
        Object simulation =
                RewritingClassLoader.copyOf(ProcessorSimulation.class)
                        .getConstructor(Consumer.class)
                        .newInstance(steps);
        Scheduler.run(seed, (Executable) simulation);
    }
}
