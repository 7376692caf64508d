package io.sierra.client.test.groups;

import io.sierra.client.test.runtime.RewritingClassLoader;
import io.sierra.client.test.runtime.Scheduler;
import io.sierra.storage.testing.SimulationLauncher;
import io.sierra.storage.testing.SimulationTrace;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.function.Executable;

/** The entry point of {@code dev/simulate --groups}. */
public final class GroupSimulationMain {
    static final String OPTION = "--groups";

    private GroupSimulationMain() {}

    public static void main(String[] args) throws Exception {
        String[] rest = Stream.of(args).filter(word -> !word.equals(OPTION)).toArray(String[]::new);
        SimulationLauncher.run(OPTION, GroupSimulationMain::run, rest);
    }

    static void run(long seed, SimulationTrace trace) throws Exception {
        BiConsumer<String, Object[]> steps =
                (format, arguments) -> {
                    if (!Scheduler.isStopping()) {
                        trace.note(
                                "%8.3f %s",
                                Scheduler.nowNanos() / 1e9,
                                new Step(format, Arrays.asList(arguments)));
                    }
                };
        Object simulation =
                RewritingClassLoader.serverCopyOf(GroupSimulation.class)
                        .getMethod("of", long.class, BiConsumer.class)
                        .invoke(null, seed, steps);
        Scheduler.run(seed, (Executable) simulation);
    }

    /** Defers the formatting of a step, which most runs do not print. */
    private record Step(String format, List<Object> arguments) {
        @Override
        public String toString() {
            return format.formatted(arguments.toArray());
        }
    }
}
