package io.sierra.client.test.groups;

import io.sierra.client.test.runtime.Choices;
import io.sierra.client.test.runtime.Scheduler;
import io.sierra.cluster.status.ClusterStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The servers, their view of each other, and their faults. */
final class Cluster {
    /** Less than the pause that a server takes for a suspended process. */
    private static final long IDLE_TICK_MILLIS = 4_000;

    private final Setup setup;
    private final Model model;
    private final List<Server> servers = new ArrayList<>();
    private List<ClusterStatus.Member> statuses = List.of();

    Cluster(Model model) {
        this.setup = model.setup;
        this.model = model;
        for (int index = 0; index < setup.nodes(); index++) {
            servers.add(start(index));
        }
        updateStatuses();
    }

    private Server start(int index) {
        Server server = new Server(index, setup, model.log, () -> statusOn(index));
        server.process.log =
                (_, message) -> {
                    model.note("%s logs: %s", server, message);
                    boolean isBug =
                            message.contains("cannot")
                                    && !message.contains("UNKNOWN")
                                    && !message.contains("TRYAGAIN");
                    Rule.NO_ERRORS.check(!isBug, message);
                };
        return server;
    }

    private ClusterStatus statusOn(int index) {
        return new ClusterStatus(
                index,
                setup.nodes(),
                setup.nodes(),
                /* waitsFor= */ List.of(),
                statuses,
                /* partitions= */ List.of(),
                /* conflicts= */ List.of());
    }

    private void updateStatuses() {
        statuses =
                servers.stream()
                        .map(each -> each.status(each.isRunning() && !each.process.isPaused()))
                        .toList();
    }

    /** Connects to any running server. */
    Connection connect() {
        Scheduler.await(() -> servers.stream().anyMatch(Server::isRunning));
        return new Connection(Choices.oneOf(servers.stream().filter(Server::isRunning).toList()));
    }

    /** Lets a server fail, and returns when the server works again. */
    void injectFault() {
        Server server = Choices.oneOf(servers);
        int millis = Choices.between(10, 2_500);
        switch (Choices.between(0, 3)) {
            case 0 -> {
                model.onFault(server + " crashes", millis);
                server.crash();
                restart(server, millis);
            }
            case 1 -> {
                model.onFault(server + " shuts down", millis);
                server.shutDown();
                restart(server, millis);
            }
            case 2 -> {
                model.onFault(server + " freezes", millis);
                server.process.pause(millis);
                updateStatuses();
                Scheduler.sleep(millis);
            }
            default -> {
                model.onFault(server + " has failing appends", millis);
                server.process.storageFailureRate = 0.3;
                Scheduler.sleep(millis);
                server.process.storageFailureRate = 0;
            }
        }
        updateStatuses();
    }

    private void restart(Server server, long downMillis) {
        updateStatuses();
        Scheduler.sleep(downMillis);
        servers.set(server.index, start(server.index));
    }

    /** Lets a long time pass cheaply. */
    void idle(Duration duration) {
        slowDownPolling(IDLE_TICK_MILLIS);
        Scheduler.sleep(duration.toMillis());
        slowDownPolling(0);
        Scheduler.sleep(IDLE_TICK_MILLIS);
    }

    /** Makes the servers' polling loops run at most once in an interval. */
    void slowDownPolling(long intervalMillis) {
        servers.forEach(server -> server.process.minTimeoutMillis = intervalMillis);
    }
}
