package io.sierra.client.internal.subscription;

import io.sierra.client.DivergedException;
import io.sierra.client.Positions;
import io.sierra.client.internal.connection.ExceptionFactory;
import io.sierra.client.internal.connection.NodeAddress;
import io.sierra.client.internal.connection.NodeConnector;
import io.sierra.client.internal.connection.RemoteCall;
import io.sierra.client.internal.connection.RetryingDispatcher;
import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The parts of a client that subscriptions need in order to open their own connections.
 *
 * @param subscriptions the running tasks, which are closed with the client; thread-safe
 * @param divergences the failure of each consumer that has diverged and is not closed; thread-safe
 * @param recentEnds the end positions for the lag metrics
 */
public record ClientContext(
        NodeConnector connector,
        RetryingDispatcher dispatcher,
        Set<SubscriptionTask> subscriptions,
        Map<Object, DivergedException> divergences,
        EndPositionsCache recentEnds) {
    public ExceptionFactory exceptions() {
        return dispatcher.exceptions();
    }

    public int firstNode() {
        return ThreadLocalRandom.current().nextInt(dispatcher.addresses().size());
    }

    public NodeAddress node(int index) {
        List<NodeAddress> nodes = dispatcher.addresses();
        return nodes.get(Math.floorMod(index, nodes.size()));
    }

    /** Asks the leaders of all partitions for the positions after their last events. */
    public CompletableFuture<Positions> endPositions() {
        return dispatcher.ping().thenCompose(answered -> endPositions(dispatcher.partitions()));
    }

    private CompletableFuture<Positions> endPositions(int partitions) {
        List<CompletableFuture<Long>> ends = new ArrayList<>();
        for (int partition = 0; partition < partitions; partition++) {
            ends.add(
                    dispatcher.start(
                            RemoteCall.read(
                                    List.of("EPSEQ", partition),
                                    partition,
                                    ClientContext::readEnd)));
        }
        return CompletableFuture.allOf(ends.toArray(CompletableFuture[]::new))
                .thenApply(done -> {
                    Map<Integer, Long> next = new HashMap<>();
                    for (int partition = 0; partition < partitions; partition++) {
                        next.put(partition, ends.get(partition).join());
                    }
                    return new Positions(next);
                });
    }

    private static long readEnd(RespReader in) throws IOException {
        return in.read() instanceof RespValue.Int last ? last.value() + 1 : 0;
    }
}
