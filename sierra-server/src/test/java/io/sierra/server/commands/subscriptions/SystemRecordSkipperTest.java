package io.sierra.server.commands.subscriptions;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.consumers.subscription.EventFilter;
import io.sierra.protocol.command.Command.PartitionSelector;
import io.sierra.protocol.command.Command.PartitionStart;
import io.sierra.protocol.command.Command.ReadPartitions;
import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.testing.StoredEvent;
import java.util.List;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class SystemRecordSkipperTest {
    private final SystemRecordSkipper skipper = new SystemRecordSkipper();
    private final EventFilter poll = skipper.hideFrom(EventFilter.ALL);

    private static StoredEvent event(String stream, int partitionId, long sequence) {
        StreamId id = StreamId.of(stream);
        byte[] none = {};
        return new StoredEvent(
                new EventId(0, 0),
                id.defaultPartitionKey(),
                partitionId,
                new UUID(0, 0),
                sequence,
                /* streamVersion= */ 0,
                /* timestampNanos= */ 0,
                id,
                none,
                none,
                none);
    }

    private static void scanHidden(EventFilter filter, int partitionId, long... sequences) {
        for (long sequence : sequences) {
            assertThat(filter.matches(event("$pending-a", partitionId, sequence))).isFalse();
        }
    }

    /** Returns where polls from the sequences 0 to 5 start to scan. */
    private long[] starts(int partitionId) {
        List<PartitionStart> asked =
                LongStream.range(0, 6)
                        .mapToObj(at ->
                                new PartitionStart(
                                        new PartitionSelector.ById(partitionId), new Start.At(at)))
                        .toList();
        return skipper
                .skipKnown(new ReadPartitions(asked, 1, 0), new Partitioning(2, 1))
                .partitions()
                .stream()
                .mapToLong(start -> ((Start.At) start.start()).position())
                .toArray();
    }

    @Test
    void laterPolls_startAfterTheScannedRecords() {
        assertThat(poll.matches(event("a", 0, 0))).isTrue();
        scanHidden(poll, 0, 1, 2);
        assertThat(starts(0)).containsExactly(0, 3, 3, 3, 4, 5);

        scanHidden(skipper.hideFrom(EventFilter.ALL), 0, 3);
        assertThat(starts(0)).containsExactly(0, 4, 4, 4, 4, 5);
    }

    @Test
    void run_neverSpansAnUnseenSequenceOrTwoPartitions() {
        scanHidden(poll, 0, 0, 2);
        scanHidden(poll, 1, 3);

        assertThat(starts(0)).containsExactly(0, 1, 3, 3, 4, 5);
        assertThat(starts(1)).containsExactly(0, 1, 2, 4, 4, 5);
    }

    @Test
    void pollerThatIsBehind_extendsTheLatestRunButDoesNotReplaceIt() {
        scanHidden(poll, 0, 4);
        EventFilter behind = skipper.hideFrom(EventFilter.ALL);

        scanHidden(behind, 0, 0);
        assertThat(starts(0)).containsExactly(0, 1, 2, 3, 5, 5);

        scanHidden(behind, 0, 2, 3);
        assertThat(starts(0)).containsExactly(0, 1, 5, 5, 5, 5);
    }
}
