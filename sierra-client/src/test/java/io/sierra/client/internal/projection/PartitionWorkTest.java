package io.sierra.client.internal.projection;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.resp.StoredEvent;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PartitionWorkTest {
    private final PartitionWork work =
            new PartitionWork(3, 10, Selections.NONE, new MemoryBudget());

    private static StoredEvent event(long sequence) {
        byte[] nothing = {};
        return new StoredEvent(
                new UUID(0, sequence), 3, sequence, 0, 0, "größe", "客户", nothing, nothing);
    }

    @Test
    void done_isTheFirstEventThatWaits() {
        assertThat(work.add(event(12))).isTrue();
        assertThat(work.add(event(15))).isTrue();
        assertThat(work.add(event(12))).isFalse();
        assertThat(work.done()).isEqualTo(12);
        work.finish(event(15));
        assertThat(work.done()).isEqualTo(12);
    }

    @Test
    void skippedEvents_areDone_onceNothingWaits() {
        StoredEvent waiting = event(12);
        work.add(waiting);
        work.skipTo(20);
        assertThat(work.done()).isEqualTo(12);
        work.finish(waiting);
        assertThat(work.done()).isEqualTo(20);
    }

    @Test
    void clear_doesNotMoveThePosition() {
        work.add(event(12));
        work.close();
        work.clear();
        assertThat(work.done()).isEqualTo(12);
    }

    @Test
    void positionThatWasSetBack_isFollowedFromThere() {
        work.add(event(12));
        work.moveTo(4);
        assertThat(work.isSetBack()).isTrue();
        assertThat(work.add(event(13))).isFalse();
        assertThat(work.startAgain()).isEqualTo(4);
        assertThat(work.add(event(4))).isTrue();
    }

    @Test
    void eventThatWasSentAgain_isHandledInItsNewTurnOnly() {
        StoredEvent first = event(12);
        work.add(first);
        work.moveTo(4);
        work.startAgain();
        StoredEvent again = event(12);
        work.add(again);
        assertThat(work.begin(first)).isFalse();
        assertThat(work.begin(again)).isTrue();
    }

    @Test
    void closedPartition_beginsNothing_andPassesOverNothing() {
        StoredEvent waiting = event(12);
        work.add(waiting);
        assertThat(work.begin(waiting)).isTrue();
        work.close();
        assertThat(work.begin(1)).isEmpty();
        assertThat(work.add(event(13))).isFalse();
        work.skipTo(14);
        assertThat(work.isIdle()).isFalse();
        work.finish(waiting);
        work.end();
        assertThat(work.isIdle()).isTrue();
        assertThat(work.done()).isEqualTo(13);
    }

    /** The receiver and the consumer run concurrently while the checkpoint moves back and forth. */
    @Test
    void lane_getsTheEventsFromTheStoredPositionOn_withoutGaps() throws Exception {
        long end = 100_000;
        MemoryBudget memory = new MemoryBudget();
        PartitionWork shared = new PartitionWork(3, 0, Selections.NONE, memory);
        CompletableFuture<Void> receiver =
                CompletableFuture.runAsync(() -> receive(shared, memory, end));
        Random random = new Random(51);
        try {
            while (shared.stored() < end && !receiver.isDone()) {
                long stored = shared.stored();
                assertThat(shared.done()).isEqualTo(stored);
                List<StoredEvent> batch = shared.begin(20);
                if (batch.isEmpty()) {
                    continue;
                }
                assertThat(batch.get(0).sequence()).isEqualTo(stored);
                assertThat(batch.get(batch.size() - 1).sequence())
                        .isEqualTo(stored + batch.size() - 1);
                int step = random.nextInt(50) == 0 ? random.nextInt(-30, 30) : batch.size();
                shared.moveTo(Math.max(0, stored + step));
                shared.end();
            }
        } finally {
            shared.close();
            memory.setOpen(true);
        }
        receiver.get(1, TimeUnit.MINUTES);
    }

    private static void receive(PartitionWork work, MemoryBudget memory, long end) {
        long next = 0;
        while (!work.isClosed()) {
            if (work.isSetBack()) {
                next = work.startAgain();
            }
            if (next < Math.min(end, work.stored() + 1000) && work.add(event(next++))) {
                memory.await();
            }
        }
    }
}
