package io.sierra.cluster.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.partition.ReplicaLog;
import io.sierra.cluster.partition.ReplicationMessage;
import io.sierra.cluster.partition.TermIndex;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.LostEntries;
import java.util.List;
import org.junit.jupiter.api.Test;

final class CatchUpMessageQueueTest {
    private static final List<ReplicaLog.Entry> FIRST_ENTRY =
            List.of(
                    new ReplicatedEntry(
                            EncodedEntry.ofExpiredRange(
                                    new LostEntries(0, 1, 1, 1, 0, 1, 0, 0, List.of()))));

    private final CatchUpMessageQueue queue = new CatchUpMessageQueue();

    private static MessageCodec.Envelope append(
            int partitionId, List<ReplicaLog.Entry> entries, long commitIndex) {
        return new MessageCodec.Envelope(
                partitionId,
                1,
                2,
                new ReplicationMessage.Append(
                        1,
                        new ReplicationMessage.Round(1, 0),
                        new TermIndex(0, 0),
                        entries,
                        commitIndex));
    }

    @Test
    void onlyCommittedEntries_areHistory() {
        assertThat(queue.mustQueue(append(0, FIRST_ENTRY, 1))).isTrue();
        assertThat(queue.mustQueue(append(0, FIRST_ENTRY, 0))).isFalse();
        assertThat(queue.mustQueue(append(0, List.of(), 1))).isFalse();
    }

    @Test
    void liveMessage_overtakesOnlyTheHistoryOfOtherPartitions() {
        CatchUpMessageQueue.Received history =
                new CatchUpMessageQueue.Received(0, append(0, FIRST_ENTRY, 1), 100);
        queue.add(history);

        assertThat(queue.mustQueue(append(1, FIRST_ENTRY, 0))).isFalse();
        assertThat(queue.mustQueue(append(0, List.of(), 1))).isTrue();
        assertThat(queue.remove()).isSameAs(history);
        assertThat(queue.mustQueue(append(0, List.of(), 1))).isFalse();
    }

    @Test
    void liveEntry_takesItsPartitionsHistoryOutOfTheQueue() {
        CatchUpMessageQueue.Received other =
                new CatchUpMessageQueue.Received(0, append(1, FIRST_ENTRY, 1), 100);
        CatchUpMessageQueue.Received own =
                new CatchUpMessageQueue.Received(0, append(0, FIRST_ENTRY, 1), 100);
        queue.add(other);
        queue.add(own);

        assertThat(queue.mustQueue(append(0, FIRST_ENTRY, 0))).isFalse();
        assertThat(queue.removeAll(0)).containsExactly(own);
        assertThat(queue.remove()).isSameAs(other);
        assertThat(queue.isEmpty()).isTrue();
    }
}
