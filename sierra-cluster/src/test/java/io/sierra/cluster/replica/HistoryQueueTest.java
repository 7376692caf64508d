package io.sierra.cluster.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.partition.LogPoint;
import io.sierra.cluster.partition.Message;
import io.sierra.cluster.partition.ReplicaLog;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.LostEntries;
import java.util.List;
import org.junit.jupiter.api.Test;

final class HistoryQueueTest {
    private static final List<ReplicaLog.Entry> FIRST_ENTRY =
            List.of(
                    new ReplicatedEntry(
                            EncodedEntry.ofGone(
                                    new LostEntries(0, 1, 1, 1, 0, 1, 0, 0, List.of()))));

    private final HistoryQueue queue = new HistoryQueue();

    private static MessageCodec.Envelope append(
            int partitionId, List<ReplicaLog.Entry> entries, long commitIndex) {
        return new MessageCodec.Envelope(
                partitionId,
                1,
                2,
                new Message.Append(
                        1, new Message.Round(1, 0), new LogPoint(0, 0), entries, commitIndex));
    }

    @Test
    void onlyCommittedEntries_areHistory() {
        assertThat(queue.mustQueue(append(0, FIRST_ENTRY, 1))).isTrue();
        assertThat(queue.mustQueue(append(0, FIRST_ENTRY, 0))).isFalse();
        assertThat(queue.mustQueue(append(0, List.of(), 1))).isFalse();
    }

    @Test
    void liveMessage_overtakesOnlyTheHistoryOfOtherPartitions() {
        HistoryQueue.Received history =
                new HistoryQueue.Received(0, append(0, FIRST_ENTRY, 1), 100);
        queue.add(history);

        assertThat(queue.mustQueue(append(1, FIRST_ENTRY, 0))).isFalse();
        assertThat(queue.mustQueue(append(0, List.of(), 1))).isTrue();
        assertThat(queue.remove()).isSameAs(history);
        assertThat(queue.mustQueue(append(0, List.of(), 1))).isFalse();
    }

    @Test
    void liveEntry_takesItsPartitionsHistoryOutOfTheQueue() {
        HistoryQueue.Received other = new HistoryQueue.Received(0, append(1, FIRST_ENTRY, 1), 100);
        HistoryQueue.Received own = new HistoryQueue.Received(0, append(0, FIRST_ENTRY, 1), 100);
        queue.add(other);
        queue.add(own);

        assertThat(queue.mustQueue(append(0, FIRST_ENTRY, 0))).isFalse();
        assertThat(queue.removeAll(0)).containsExactly(own);
        assertThat(queue.remove()).isSameAs(other);
        assertThat(queue.isEmpty()).isTrue();
    }
}
