package io.sierra.client.internal.projection;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.ClientFixtures;
import io.sierra.client.RawEvent;
import io.sierra.client.Transaction;
import io.sierra.client.internal.connection.NodeAddress;
import io.sierra.client.internal.connection.NodeConnector;
import io.sierra.client.internal.connection.RetryingCommandSender;
import io.sierra.client.internal.history.AnchoredCheckpoint;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.resp.StoredEvent;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProcessorWorkerTest {
    private static final int PARTITION = 3;

    private final CheckpointPropertiesEditor lines =
            new CheckpointPropertiesEditor(new Properties());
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
                    if (failures-- > 0) {
                        throw new IOException("the disk is full");
                    }
                    return transaction.run(lines);
                }
            };

    private final KeyedExecutor executor = new KeyedExecutor(1, "größe");
    private final RetryingCommandSender dispatcher = unusedDispatcher();
    private final ProcessorWorker<RawEvent> worker =
            new PerEventProcessorWorker<>(
                    store,
                    executor,
                    ClientFixtures.RAW_DECODER,
                    new ProcessorSelection("", Map.of()),
                    new EventLookup(dispatcher),
                    new ProcessorWorker.RetryPolicy(0, Duration.ZERO),
                    event -> {});
    private int failures;

    @AfterEach
    void close() {
        executor.end();
        dispatcher.close();
    }

    /** Returns a queue that has advanced from the stored position 10 to 20. */
    private PartitionQueue advancedQueue() {
        lines.begin(PARTITION);
        assertThat(lines.move(PARTITION, 0, 10)).isTrue();
        PartitionQueue queue =
                new PartitionQueue(
                        PARTITION,
                        AnchoredCheckpoint.at(10),
                        lines.selections(),
                        new QueueMemoryLimiter());
        queue.skipTo(AnchoredCheckpoint.at(20));
        return queue;
    }

    /** Instances change the position and the anchor, and operators only the position. */
    @ParameterizedTest
    @CsvSource({"15, 15, 20", "15, 10, 20", "25, 25, 25", "5, 10, 5", "0, 0, 0", "12, 18, 12"})
    void finalCheckpoint_replacesLowerCheckpoint_unlessRewound(
            long position, long anchor, long expected) {
        PartitionQueue queue = advancedQueue();
        assertThat(lines.move(PARTITION, 10, position)).isTrue();
        lines.setAnchor(PARTITION, AnchoredCheckpoint.at(anchor));
        queue.close();
        worker.saveLast(List.of(queue), /* reset= */ "");
        assertThat(lines.positions()).containsEntry(PARTITION, expected);
    }

    @Test
    void finalCheckpoint_doesNotOvertakeReplayAfterReset() {
        PartitionQueue queue = advancedQueue();
        lines.setSelections(lines.selections().afterReset(new ProcessorSelection("", Map.of())));
        lines.setNote(ProjectionReset.NOTE, lines.selections().revision());
        byte[] nothing = {};
        StoredEvent handled =
                new StoredEvent(
                        new UUID(0, 20), PARTITION, 20, 0, 0, "a", "Added", nothing, nothing);
        assertThat(queue.add(handled)).isTrue();
        queue.finish(handled);
        assertThat(lines.move(PARTITION, 10, 15)).isTrue();
        queue.close();
        worker.saveLast(List.of(queue), /* reset= */ "");
        assertThat(lines.positions()).containsEntry(PARTITION, 15L);
    }

    @Test
    void finalCheckpoint_isStored_despiteRunningHandlerAndBriefFailure() {
        PartitionQueue queue = advancedQueue();
        assertThat(queue.begin()).isTrue();
        queue.close();
        failures = 2;
        worker.saveLast(List.of(queue), /* reset= */ "");
        assertThat(lines.positions()).containsEntry(PARTITION, 20L);
    }

    @Test
    void finalCheckpoint_thatCannotBeStored_isLoggedAsWarning() {
        PartitionQueue queue = advancedQueue();
        queue.close();
        failures = Integer.MAX_VALUE;
        List<String> logged = new CopyOnWriteArrayList<>();
        Logger log = Logger.getLogger("io.sierra.client");
        log.setFilter(line -> logged.add(line.getLevel() + " " + line.getMessage()));
        try {
            worker.saveLast(List.of(queue), /* reset= */ "");
        } finally {
            log.setFilter(null);
        }
        assertThat(logged).anyMatch(line -> line.matches("WARNING .* its last checkpoints.*"));
    }

    @Test
    void taskThatThrows_runsAgain_andDoesNotBlockItsKey() throws Exception {
        AtomicInteger runs = new AtomicInteger();
        executor.add(
                PARTITION,
                () -> {
                    if (runs.incrementAndGet() == 1) {
                        throw new NoClassDefFoundError();
                    }
                    return KeyedExecutor.DONE;
                });
        awaitEnd(executor);
        assertThat(runs).hasValue(2);
    }

    /** An older checkpoint that overwrote the final one would cause events to be redelivered. */
    @Test
    void finalCheckpoint_isStoredAfterInFlightCheckpoint() throws Exception {
        try {
            Map<Integer, PartitionQueue> queues =
                    worker.open(Set.of(PARTITION), lines.selections(), new QueueMemoryLimiter());
            PartitionQueue queue = Objects.requireNonNull(queues.get(PARTITION));
            queue.skipTo(AnchoredCheckpoint.at(10));
            worker.onTick(queues, worker.poll(), entry -> Optional.empty());

            taskIsStoring.get(1, TimeUnit.MINUTES);
            queue.skipTo(AnchoredCheckpoint.at(20));
            queue.close();
            assertThat(queue.isIdle()).isFalse();

            taskMayStore.complete(null);
            awaitEnd(executor);
            assertThat(queue.isIdle()).isTrue();
            worker.saveLast(List.of(queue), /* reset= */ "");
            assertThat(lines.positions()).containsEntry(PARTITION, 20L);
        } finally {
            taskMayStore.complete(null);
        }
    }

    /** Returns a dispatcher that never connects, because the test sends nothing. */
    private static RetryingCommandSender unusedDispatcher() {
        List<NodeAddress> nodes = List.of(NodeAddress.parse("unused.invalid"));
        NodeConnector connector =
                NodeConnector.of(
                        /* tls= */ null,
                        /* user= */ null,
                        "",
                        "",
                        nodes,
                        /* discovers= */ false,
                        /* readsLocally= */ false,
                        /* clusterId= */ null);
        return new RetryingCommandSender(
                nodes, connector, Duration.ofSeconds(1), /* partitions= */ 32);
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
