package io.sierra.client.test.simulation;

import io.sierra.client.test.runtime.Choices;
import io.sierra.client.test.runtime.Scheduler;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.function.Executable;

/** One run: a period of writes, faults and operator actions, followed by the recovery. */
public final class ProcessorSimulation implements Executable {
    private final Consumer<String> trace;

    public ProcessorSimulation(Consumer<String> trace) {
        this.trace = trace;
    }

    @Override
    public void execute() throws Exception {
        Setup setup = Setup.random();
        trace.accept(setup.toString());
        Environment environment = new Environment(setup, trace);
        Deployment deployment = new Deployment(environment);
        Operator operator = new Operator(environment, deployment);
        FaultInjector faults = new FaultInjector(environment, deployment);
        for (int left = Scheduler.random().nextInt(2 * setup.instances()); left > 0; left--) {
            deployment.startOrClose(operator::append);
        }
        for (int steps = Scheduler.random().nextInt(20, 100); steps > 0; steps--) {
            switch (Scheduler.random().nextInt(10)) {
                case 0, 1, 2 -> operator.append();
                case 3, 4 -> deployment.startOrClose(operator::appendForAWhile);
                case 5, 6 -> faults.inject();
                case 7, 8 -> operator.intervene();
                default -> deployment.running().forEach(Instance::probe);
            }
            awaitNextStep(environment);
        }
        faults.end();
        new RecoveryCheck(environment, deployment, operator).run();
    }

    /** Waits for a random time or for the next activity, so that a step can interrupt any work. */
    private static void awaitNextStep(Environment environment) {
        long seen = Choices.oneIn(3) ? environment.steps : Long.MAX_VALUE;
        long millis = Scheduler.random().nextInt(Choices.oneOf(List.of(1, 50, 1_000, 3_000)));
        Scheduler.await(() -> environment.steps > seen, TimeUnit.MILLISECONDS.toNanos(millis));
        for (int left = Scheduler.random().nextInt(20); left > 0; left--) {
            Scheduler.switchThreads();
        }
    }
}
