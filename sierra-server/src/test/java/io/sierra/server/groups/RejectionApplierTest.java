package io.sierra.server.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.groups.internal.ConsumerGroup;
import io.sierra.server.groups.internal.FailedStream;
import io.sierra.server.groups.internal.FailedStreams;
import io.sierra.server.groups.internal.Rejection;
import io.sierra.server.groups.internal.StreamProgress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the delivery limit for events that were rejected at the limit of parked streams. */
final class RejectionApplierTest {
    private static final Group.Filter ALL = new Group.Filter(List.of(), "");
    private static final Group.Member MEMBER = new Group.Member(new UUID(0, 1), "", 0, 0);
    private static final long NOW_MILLIS = 1_000;
    private static final long HELD_BACK = SetAside.MAX_STREAMS;

    private ConsumerGroup group = ConsumerGroup.startingAt(new long[1], ALL, 0).with(MEMBER, ALL);

    @ParameterizedTest
    @CsvSource({"5, 3", "5, 4", "5, 9", "2, 1"})
    void heldBackEvent_waitsOutAnOutage_beforeTheDeliveryLimitParksIt(int limit, int rejections) {
        group = group.withMaxDeliveries(limit);
        for (long sequence = 0; sequence < HELD_BACK; sequence++) {
            reject(sequence);
        }
        for (int i = 0; i < rejections; i++) {
            reject(HELD_BACK);
        }
        assertThat(group.partitionsOf(MEMBER.id())).containsEntry(0, HELD_BACK);
        group = group.withEach(share -> share.with(FailedStreams.NONE));

        reject(HELD_BACK);
        assertThat(heldBack().dueMillis()).isEqualTo(NOW_MILLIS + 600_000);
        assertThat(heldBack().attempts().deliveries()).isEqualTo(rejections + 1);

        reject(HELD_BACK);
        assertThat(heldBack().state()).isEqualTo(FailedStream.State.EXHAUSTED);
    }

    private FailedStream heldBack() {
        return Objects.requireNonNull(group.partitions().getFirst().failed().find("s" + HELD_BACK));
    }

    private void reject(long sequence) {
        RejectedEvent event =
                new RejectedEvent(
                        new Rejection(0, sequence, "down", Rejection.BACKOFF),
                        new Unacknowledged.Event(0, sequence, "s" + sequence, 0),
                        OptionalLong.empty());
        var retry =
                new StreamProgress(
                        0, "s" + sequence, NOW_MILLIS, sequence + 1, 1, /* rejoins= */ false);
        ConsumerGroup acknowledged =
                group.advanced(List.of(retry)).moved(MEMBER.id(), Map.of(0, sequence + 1));
        RejectionApplier applier =
                new RejectionApplier(
                        group,
                        acknowledged,
                        Groups.DEFAULT_BACKOFF_MILLIS,
                        (int) HELD_BACK,
                        NOW_MILLIS);
        group = applier.apply(List.of(event), /* restarts= */ true);
    }
}
