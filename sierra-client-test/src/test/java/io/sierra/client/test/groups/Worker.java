package io.sierra.client.test.groups;

import io.sierra.client.test.runtime.Choices;
import io.sierra.client.test.runtime.Scheduler;
import java.util.List;

/** A member of the group, which runs on its own thread until a deployment stops the member. */
abstract class Worker {
    /** What happens to a worker at its next event. */
    enum Incident {
        NONE,
        /** The handler outlasts the member timeout, but the worker keeps its events. */
        SLOW_HANDLER,
        /** The whole worker is silent for longer than the member timeout. */
        HANG,
        CRASH
    }

    final String name;
    final Model model;
    final Cluster cluster;
    final int pageSize;
    final int handlerMillis = Choices.oneOf(List.of(0, 3, 40));
    boolean isStopping;
    Incident incident = Incident.NONE;

    Worker(String name, Model model, Cluster cluster) {
        this.name = name;
        this.model = model;
        this.cluster = cluster;
        this.pageSize = Math.max(Choices.oneOf(List.of(1, 4, 20)), model.setup.burstStreams() / 5);
    }

    /** Works until {@link #isStopping}, and then leaves the group. */
    abstract void run();

    final Incident takeIncident() {
        Incident taken = incident;
        incident = Incident.NONE;
        return taken;
    }

    /** Calls the handler, or releases the event if the worker is stopping. */
    final void process(Delivery delivery) {
        if (isStopping) {
            delivery.end(Outcome.RELEASE);
            return;
        }
        model.handle(delivery);
        if (handlerMillis > 0) {
            Scheduler.sleep(Choices.between(0, Math.min(handlerMillis, 1_000 / pageSize)));
        }
    }

    final void hang() {
        int millis = model.setup.timeoutMillis() + Choices.between(-200, 1_500);
        model.onFault(name + " hangs", millis);
        Scheduler.sleep(millis);
    }
}
