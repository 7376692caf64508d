package io.sierra.client.internal.projection;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.internal.history.AnchoredCheckpoint;
import io.sierra.client.resp.StoredEvent;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PartitionQueueTest {
    private final PartitionQueue queue =
            new PartitionQueue(
                    3, AnchoredCheckpoint.at(10), SelectionRegistry.NONE, new QueueMemoryLimiter());

    private static StoredEvent event(long sequence) {
        byte[] nothing = {};
        return new StoredEvent(
                new UUID(0, sequence), 3, sequence, 0, 0, "größe", "客户", nothing, nothing);
    }

    @Test
    void handledPosition_isOldestQueuedEvent() {
        assertThat(queue.add(event(12))).isTrue();
        assertThat(queue.add(event(15))).isTrue();
        assertThat(queue.add(event(12))).isFalse();
        assertThat(queue.handledPosition()).isEqualTo(12);
        queue.finish(event(15));
        assertThat(queue.handledPosition()).isEqualTo(12);
    }

    @Test
    void skippedEvents_countAsHandled_onceQueueIsEmpty() {
        StoredEvent waiting = event(12);
        queue.add(waiting);
        queue.skipTo(AnchoredCheckpoint.at(20));
        assertThat(queue.handledPosition()).isEqualTo(12);
        queue.finish(waiting);
        assertThat(queue.handledPosition()).isEqualTo(20);
    }

    @Test
    void clear_doesNotMoveThePosition() {
        queue.add(event(12));
        queue.close();
        queue.clear();
        assertThat(queue.handledPosition()).isEqualTo(12);
    }

    @Test
    void rewoundCheckpoint_requiresResubscribingAtCheckpoint() {
        queue.add(event(12));
        queue.moveTo(AnchoredCheckpoint.at(4));
        assertThat(queue.needsResubscribe()).isTrue();
        assertThat(queue.add(event(13))).isFalse();
        assertThat(queue.prepareResubscribe()).isEqualTo(4);
        assertThat(queue.add(event(4))).isTrue();
    }

    @Test
    void redeliveredEvent_onlyNewCopyIsHandled() {
        StoredEvent first = event(12);
        queue.add(first);
        queue.moveTo(AnchoredCheckpoint.at(4));
        queue.prepareResubscribe();
        StoredEvent again = event(12);
        queue.add(again);
        assertThat(queue.begin(first)).isFalse();
        assertThat(queue.begin(again)).isTrue();
    }

    @Test
    void closedQueue_startsNoWork_andSkipsNoEvents() {
        StoredEvent waiting = event(12);
        queue.add(waiting);
        assertThat(queue.begin(waiting)).isTrue();
        queue.close();
        assertThat(queue.begin(1)).isEmpty();
        assertThat(queue.add(event(13))).isFalse();
        queue.skipTo(AnchoredCheckpoint.at(14));
        assertThat(queue.isIdle()).isFalse();
        queue.finish(waiting);
        queue.end();
        assertThat(queue.isIdle()).isTrue();
        assertThat(queue.handledPosition()).isEqualTo(13);
    }

    /** The receiver and the consumer run concurrently while the checkpoint moves back and forth. */
    @Test
    void batches_startAtCheckpoint_andHaveNoGaps() throws Exception {
        long end = 100_000;
        QueueMemoryLimiter memory = new QueueMemoryLimiter();
        PartitionQueue shared =
                new PartitionQueue(3, AnchoredCheckpoint.at(0), SelectionRegistry.NONE, memory);
        CompletableFuture<Void> receiver =
                CompletableFuture.runAsync(() -> receive(shared, memory, end));
        Random random = new Random(51);
        try {
            while (shared.stored() < end && !receiver.isDone()) {
                long stored = shared.stored();
                assertThat(shared.handledPosition()).isEqualTo(stored);
                List<StoredEvent> batch = shared.begin(20);
                if (batch.isEmpty()) {
                    continue;
                }
                assertThat(batch.get(0).sequence()).isEqualTo(stored);
                assertThat(batch.get(batch.size() - 1).sequence())
                        .isEqualTo(stored + batch.size() - 1);
                int step = random.nextInt(50) == 0 ? random.nextInt(-30, 30) : batch.size();
                shared.moveTo(AnchoredCheckpoint.at(Math.max(0, stored + step)));
                shared.end();
            }
        } finally {
            shared.close();
            memory.setUnlimited(true);
        }
        receiver.get(1, TimeUnit.MINUTES);
    }

    private static void receive(PartitionQueue queue, QueueMemoryLimiter memory, long end) {
        long next = 0;
        while (!queue.isClosed()) {
            if (queue.needsResubscribe()) {
                next = queue.prepareResubscribe();
            }
            if (next < Math.min(end, queue.stored() + 1000) && queue.add(event(next++))) {
                memory.await();
            }
        }
    }
}
