package io.sierra.server.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.groups.internal.Rejection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the delivery limit for events that were rejected at the limit of parked streams. */
final class RejectionApplierTest {
    private static final Group.Filter ALL = new Group.Filter(List.of(), "");
    private static final Group.Member MEMBER = new Group.Member(new UUID(0, 1), "", 0, 0);
    private static final long NOW_MILLIS = 1_000;
    private static final long HELD_BACK = SetAside.MAX_STREAMS;

    private Group group = Group.startingAt(new long[1], ALL, 0).with(MEMBER, ALL);
    private GroupOptions options = GroupOptions.DEFAULT;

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
        redeliverAll();
        group = group.moved(MEMBER.id(), Map.of(0, HELD_BACK));

        reject(HELD_BACK);
        assertThat(note().retryAtMillis()).isEqualTo(NOW_MILLIS + 600_000);
        assertThat(note().deliveries()).isEqualTo(rejections + 1);

        redeliverAll();
        reject(HELD_BACK);
        assertThat(note().isExhausted()).isTrue();
    }

    private void redeliverAll() {
        group =
                group.redelivering(_ -> true, /* skips= */ false)
                        .handedOver(MEMBER.id(), Map.of(0, 0L));
    }

    private RejectionNote note() {
        return Objects.requireNonNull(options.noteOf(0, group.waiting().getLast()));
    }

    private void reject(long sequence) {
        RejectedEvent event =
                new RejectedEvent(
                        new Rejection(0, sequence, "down", Rejection.BACKOFF),
                        new Unacknowledged.Event(0, sequence, "s" + sequence, 0),
                        RejectionNote.NO_REASON);
        Group acknowledged = group.moved(MEMBER.id(), Map.of(0, sequence + 1));
        RejectionApplier applier = new RejectionApplier(group, acknowledged, options, NOW_MILLIS);
        group = applier.apply(List.of(event), /* restarts= */ true);
        options = applier.options().neededBy(group);
    }
}
