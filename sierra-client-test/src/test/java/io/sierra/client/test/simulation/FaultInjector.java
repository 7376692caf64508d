package io.sierra.client.test.simulation;

import io.sierra.client.test.runtime.Choices;
import java.sql.SQLException;
import java.util.List;

/** Pauses and crashes processes, and disrupts their networks, checkpoint stores and handlers. */
record FaultInjector(Environment environment, Deployment deployment) {
    void inject() throws SQLException {
        if (environment.setup.has(Setup.Disruption.HANDLER_FAILURE) && Choices.oneIn(4)) {
            environment.failingStreams.add(Choices.oneOf(Operator.STREAMS));
            environment.trace("handlers fail for " + environment.failingStreams);
        }
        if (deployment.running().isEmpty() || environment.setup.disruptions().isEmpty()) {
            return;
        }
        Instance instance = Choices.oneOf(deployment.running());
        switch (Choices.oneOf(List.copyOf(environment.setup.disruptions()))) {
            case PAUSE -> pause(instance);
            case CRASH -> instance.exit();
            case NETWORK -> disruptNetwork(instance);
            case STORAGE_FAILURE -> {
                instance.process.storageFailureRate = Choices.oneOf(List.of(0.0, 0.1, 0.3, 1.0));
                instance.trace(
                        "has the storage failure rate " + instance.process.storageFailureRate);
            }

            default -> {} // the operator, the deployment and the handlers cause the others
        }
    }

    /** The longer pauses outlast a lease and the client's timeout. */
    private void pause(Instance instance) {
        int millis = Choices.oneOf(List.of(500, 2_000, 9_000, 20_000));
        boolean isServer = Choices.oneIn(4);
        environment.trace((isServer ? "the server" : instance) + " pauses for " + millis + " ms");
        (isServer ? environment.server : instance.process).pause(millis);
    }

    private static void disruptNetwork(Instance instance) {
        if (Choices.oneIn(3)) {
            instance.trace("loses its connections");
            instance.process.disconnect();
        } else {
            instance.process.latencyMillis = Choices.oneOf(List.of(1, 1, 300, 2_000, 20_000));
            instance.trace("gets replies after " + instance.process.latencyMillis + " ms");
        }
    }

    /** Ends all faults. Replies may stay slow, as on an overloaded machine. */
    void end() {
        environment.trace("the faults end");
        environment.hasFaults = false;
        environment.failingStreams.clear();
        for (Instance instance : deployment.running()) {
            instance.process.storageFailureRate = 0;
            instance.process.latencyMillis = Math.min(instance.process.latencyMillis, 2_000);
        }
    }
}
