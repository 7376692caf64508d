package io.sierra.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.resp.StoredEvent;
import java.util.UUID;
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
}
