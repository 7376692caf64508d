package io.sierra.client.internal.projection;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.ClientFixtures;
import io.sierra.client.RawEvent;
import io.sierra.client.internal.connection.Calls;
import io.sierra.client.internal.connection.Connector;
import io.sierra.client.internal.connection.NodeAddress;
import io.sierra.client.internal.request.Lookup;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class WorkerTest {
    private static final int PARTITION = 3;

    private final ProcessorLines lines = new ProcessorLines(new Properties());
    private final Thread processor = Thread.currentThread();
    private final CompletableFuture<Void> laneIsStoring = new CompletableFuture<>();
    private final CompletableFuture<Void> laneMayStore = new CompletableFuture<>();

    /** Blocks the transactions of executor tasks until the test releases them. */
    private final ProcessorStore store =
            new ProcessorStore() {
                @Override
                public <T> T transact(Transaction<T> transaction) throws Exception {
                    if (!Thread.currentThread().equals(processor)) {
                        laneIsStoring.complete(null);
                        laneMayStore.get(1, TimeUnit.MINUTES);
                    }
                    return transaction.run(lines);
                }
            };

    /** Otherwise the task's older checkpoint would win, and later events would be redelivered. */
    @Test
    void lastPosition_isStoredAfterTheOneThatTheLaneIsStoring() throws Exception {
        Lanes lanes = new Lanes(1, "größe");
        try (Calls calls = unusedCalls()) {
            Worker<RawEvent> worker =
                    new EventWorker<>(
                            store,
                            lanes,
                            ClientFixtures.RAW_DECODER,
                            new Selection("", Map.of()),
                            new Lookup(calls),
                            new Worker.Retries(0, Duration.ZERO),
                            event -> {});
            Map<Integer, PartitionWork> works =
                    worker.open(Set.of(PARTITION), lines.selections(), new MemoryBudget());
            PartitionWork work = Objects.requireNonNull(works.get(PARTITION));
            work.skipTo(10);
            worker.onTick(works, parked -> {});
            laneIsStoring.get(1, TimeUnit.MINUTES);
            work.skipTo(20);
            work.close();
            assertThat(work.isIdle()).isFalse();

            laneMayStore.complete(null);
            awaitEnd(lanes);
            assertThat(work.isIdle()).isTrue();
            worker.savePosition(work);
            assertThat(lines.positions()).containsEntry(PARTITION, 20L);
        } finally {
            laneMayStore.complete(null);
            lanes.end();
        }
    }

    /** Returns a dispatcher that never connects, because the test sends nothing. */
    private static Calls unusedCalls() {
        List<NodeAddress> nodes = List.of(NodeAddress.parse("unused.invalid"));
        Connector connector = new Connector(/* tls= */ null, /* user= */ null, "", "", nodes);
        return new Calls(
                nodes,
                connector,
                ClientFixtures.EXCEPTIONS,
                Duration.ofSeconds(1),
                /* partitions= */ 32);
    }

    private static void awaitEnd(Lanes lanes) throws Exception {
        CompletableFuture<Void> end = new CompletableFuture<>();
        lanes.add(
                PARTITION,
                () -> {
                    end.complete(null);
                    return Lanes.DONE;
                });
        end.get(1, TimeUnit.MINUTES);
    }
}
