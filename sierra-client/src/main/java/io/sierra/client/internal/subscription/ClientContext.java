package io.sierra.client.internal.subscription;

import io.sierra.client.DivergedException;
import io.sierra.client.Positions;
import io.sierra.client.internal.connection.NodeAddress;
import io.sierra.client.internal.connection.NodeConnector;
import io.sierra.client.internal.connection.RemoteCall;
import io.sierra.client.internal.connection.RetryingCommandSender;
import io.sierra.client.internal.request.EventLookup;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/**
 * The parts of a client that subscriptions need in order to open their own connections.
 *
 * @param subscriptions the running tasks, which are closed with the client; thread-safe
 * @param divergences the failure of each consumer that has diverged and is not closed; thread-safe
 * @param recentEnds the end positions for the lag metrics
 */
public record ClientContext(
        NodeConnector connector,
        RetryingCommandSender dispatcher,
        Set<SubscriptionTask> subscriptions,
        Map<Object, DivergedException> divergences,
        PartitionEndPositionCache recentEnds) {

    public int firstNode() {
        return ThreadLocalRandom.current().nextInt(dispatcher.addresses().size());
    }

    public NodeAddress node(int index) {
        List<NodeAddress> nodes = dispatcher.addresses();
        return nodes.get(Math.floorMod(index, nodes.size()));
    }

    /** Returns the server's time, which becomes the start of a new consumer. */
    public CompletableFuture<Long> serverMillis() {
        return dispatcher.start(
                RemoteCall.of(
                        List.of("HELLO"), RemoteCall.READ, in -> NodeConnector.timeOf(in.read())));
    }

    /** Asks the leaders of all partitions for the positions after their last events. */
    public CompletableFuture<Positions> endPositions() {
        return dispatcher.ping().thenCompose(answered -> endPositions(dispatcher.partitions()));
    }

    private CompletableFuture<Positions> endPositions(int partitions) {
        List<CompletableFuture<Long>> ends =
                IntStream.range(0, partitions)
                        .mapToObj(new EventLookup(dispatcher)::endAsync)
                        .toList();
        return CompletableFuture.allOf(ends.toArray(CompletableFuture[]::new))
                .thenApply(done -> {
                    Map<Integer, Long> next = new HashMap<>();
                    for (int partition = 0; partition < partitions; partition++) {
                        next.put(partition, ends.get(partition).join());
                    }
                    return new Positions(next);
                });
    }
}
