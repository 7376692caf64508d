package io.sierra.client.test.groups;

import io.sierra.client.test.runtime.Choices;
import io.sierra.client.test.runtime.Scheduler;
import io.sierra.client.test.runtime.SimulatedProcess;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.consumers.groups.GroupManager;
import io.sierra.server.connection.EmbeddedFrontEnd;
import io.sierra.server.state.ConsumerClock;
import io.sierra.server.state.StateMemoryBudget;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One process of a node: the real commands, subscriptions and groups on a {@link SimulatedNode}.
 */
final class Server {
    private static final int PROTOCOL = Integer.MAX_VALUE;

    final int index;
    final SimulatedProcess process = new SimulatedProcess(Scheduler.random().nextLong());
    private final long startMillis = System.currentTimeMillis();
    private final SimulatedEventLoop eventLoop = new SimulatedEventLoop();
    private final List<SimulatedChannel> channels = new ArrayList<>();
    private final CompletableFuture<Services> services = new CompletableFuture<>();
    private boolean isRunning = true;

    private record Services(GroupManager groups, EmbeddedFrontEnd frontEnd) {}

    /** The simulated clock of the process, whose time of day is wrong by a fixed amount. */
    private record SkewedClock(long skewMillis) implements ConsumerClock {
        @Override
        public long nanoTime() {
            return System.nanoTime();
        }

        @Override
        public long millis() {
            return System.currentTimeMillis() + skewMillis;
        }

        @Override
        public void sleep(Duration duration) {
            Scheduler.sleep(duration.toMillis());
        }
    }

    Server(int index, Setup setup, SharedLog log, Supplier<ClusterStatus> cluster) {
        this.index = index;
        process.locksPerSwitch = setup.locksPerSwitch();
        process.start(() -> {
            // Only a standalone node loads its users without a thread, so join after the start.
            Supplier<@Nullable ClusterStatus> joined =
                    () -> services.isDone() ? cluster.get() : null;
            GroupManager groups =
                    new GroupManager(
                            new SimulatedNode(log, setup.latencyMillis(), joined),
                            Duration.ofMillis(setup.timeoutMillis()),
                            new StateMemoryBudget(Long.MAX_VALUE),
                            new SkewedClock(Choices.between(0, setup.skewMillis())));
            services.complete(new Services(groups, new EmbeddedFrontEnd(groups, eventLoop)));
            eventLoop.run();
        });
    }

    void accept(SimulatedChannel channel) {
        services.join().frontEnd().serve(channel);
        channels.add(channel);
        var _ = eventLoop.register(channel);
    }

    boolean isRunning() {
        return isRunning;
    }

    ClusterStatus.Member status(boolean isUp) {
        return new ClusterStatus.Member(
                index,
                isUp,
                startMillis,
                /* address= */ "",
                /* clientAddress= */ "",
                /* tlsAddress= */ "",
                /* version= */ "dev",
                /* usableBytes= */ 0,
                /* totalBytes= */ 0,
                /* wantedNodes= */ 0,
                /* wantedCopies= */ 0,
                PROTOCOL,
                /* clockAheadMillis= */ null,
                /* rejection= */ "",
                /* lag= */ null);
    }

    /** Closes the connections, and lets the groups store their checkpoints. */
    void shutDown() {
        isRunning = false;
        CompletableFuture<Void> done = new CompletableFuture<>();
        process.start(() -> {
            for (SimulatedChannel channel : channels) {
                var _ = channel.close();
            }
            Scheduler.sleep(500);
            services.join().groups().close();
            done.complete(null);
        });
        done.join();
        crash();
    }

    void crash() {
        var _ = services.join();
        isRunning = false;
        process.crash();
    }

    @Override
    public String toString() {
        return "node " + index;
    }
}
