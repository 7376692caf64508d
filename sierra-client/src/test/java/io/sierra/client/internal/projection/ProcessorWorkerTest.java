package io.sierra.client.internal.projection;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.ClientFixtures;
import io.sierra.client.RawEvent;
import io.sierra.client.Transaction;
import io.sierra.client.internal.connection.NodeAddress;
import io.sierra.client.internal.connection.NodeConnector;
import io.sierra.client.internal.connection.RetryingDispatcher;
import io.sierra.client.internal.request.EventLookup;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ProcessorWorkerTest {
    private static final int PARTITION = 3;

    private final CheckpointProperties lines = new CheckpointProperties(new Properties());
    private final Thread processor = Thread.currentThread();
    private final CompletableFuture<Void> taskIsStoring = new CompletableFuture<>();
    private final CompletableFuture<Void> taskMayStore = new CompletableFuture<>();

    /** Blocks the transactions of executor tasks until the test releases them. */
    private final CheckpointStore store =
            new CheckpointStore() {
                @Override
                public <T> T transact(Transaction<T> transaction) throws Exception {
                    if (!Thread.currentThread().equals(processor)) {
                        taskIsStoring.complete(null);
                        taskMayStore.get(1, TimeUnit.MINUTES);
                    }
                    return transaction.run(lines);
                }
            };

    /** An older checkpoint that overwrote the final one would cause events to be redelivered. */
    @Test
    void finalCheckpoint_isStoredAfterInFlightCheckpoint() throws Exception {
        KeyedExecutor executor = new KeyedExecutor(1, "größe");
        try (RetryingDispatcher dispatcher = unusedDispatcher()) {
            ProcessorWorker<RawEvent> worker =
                    new SingleEventWorker<>(
                            store,
                            executor,
                            ClientFixtures.RAW_DECODER,
                            new EventSelection("", Map.of()),
                            new EventLookup(dispatcher),
                            new ProcessorWorker.RetryPolicy(0, Duration.ZERO),
                            event -> {});
            Map<Integer, PartitionQueue> queues =
                    worker.open(Set.of(PARTITION), lines.selections(), new MemoryBudget());
            PartitionQueue queue = Objects.requireNonNull(queues.get(PARTITION));
            queue.skipTo(10);
            worker.onTick(queues, List.of(), /* storesSkips= */ true);
            taskIsStoring.get(1, TimeUnit.MINUTES);
            queue.skipTo(20);
            queue.close();
            assertThat(queue.isIdle()).isFalse();

            taskMayStore.complete(null);
            awaitEnd(executor);
            assertThat(queue.isIdle()).isTrue();
            worker.savePosition(queue);
            assertThat(lines.positions()).containsEntry(PARTITION, 20L);
        } finally {
            taskMayStore.complete(null);
            executor.end();
        }
    }

    /** Returns a dispatcher that never connects, because the test sends nothing. */
    private static RetryingDispatcher unusedDispatcher() {
        List<NodeAddress> nodes = List.of(NodeAddress.parse("unused.invalid"));
        NodeConnector connector =
                new NodeConnector(/* tls= */ null, /* user= */ null, "", "", nodes);
        return new RetryingDispatcher(
                nodes,
                connector,
                ClientFixtures.EXCEPTIONS,
                Duration.ofSeconds(1),
                /* partitions= */ 32);
    }

    private static void awaitEnd(KeyedExecutor executor) throws Exception {
        CompletableFuture<Void> end = new CompletableFuture<>();
        executor.add(
                PARTITION,
                () -> {
                    end.complete(null);
                    return KeyedExecutor.DONE;
                });
        end.get(1, TimeUnit.MINUTES);
    }
}
