package io.sierra.client.test.simulation;

import io.sierra.client.test.runtime.Choices;
import io.sierra.client.test.runtime.Scheduler;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Starts and closes the instances. Each of the setup's slots has at most one instance. */
final class Deployment {
    private final Environment environment;
    private final Map<Integer, Instance> slots = new TreeMap<>();

    Deployment(Environment environment) {
        this.environment = environment;
    }

    List<Instance> running() {
        return slots.values().stream().filter(instance -> !instance.hasExited).toList();
    }

    /** Starts an instance in a random slot, or runs {@code load} and closes the instance there. */
    void startOrClose(Runnable load) {
        int slot = Scheduler.random().nextInt(environment.setup.instances());
        Instance present = slots.get(slot);
        if (present == null || present.hasExited) {
            boolean isOld =
                    environment.setup.has(Setup.Disruption.OLD_RELEASE)
                            && (slots.isEmpty() || Choices.oneIn(2));
            slots.put(
                    slot,
                    new Instance(
                            environment,
                            environment.setup,
                            isOld ? Release.OLD : Release.NEW,
                            slot));
        } else if (Choices.oneIn(2)) {
            load.run();
            present.isClosing = true;
        }
    }

    /**
     * Waits for closing instances, and starts the new release where partitions lack an instance.
     */
    void complete(Setup setup) {
        Scheduler.await(() -> running().stream().noneMatch(instance -> instance.isClosing));
        for (int slot = 0; slot < setup.instances(); slot++) {
            Instance present = slots.get(slot);
            if (running().isEmpty()
                    || (setup.sharing() == Setup.Sharing.FIXED
                            && (present == null || present.hasExited))) {
                slots.put(slot, new Instance(environment, setup, Release.NEW, slot));
            }
        }
    }
}
