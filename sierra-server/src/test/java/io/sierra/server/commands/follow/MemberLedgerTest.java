package io.sierra.server.commands.follow;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.commands.follow.MemberLedger.Change;
import io.sierra.server.commands.follow.MemberLedger.Order;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Positions of a member while its group changes its partitions. */
final class MemberLedgerTest {
    private final MemberLedger ledger = new MemberLedger();

    @BeforeEach
    void sendAnEventOfEachPartition() {
        assign(/* generation= */ 0, Map.of(0, 10L, 1, 20L));
        ledger.onSent(/* cursor= */ 0, /* partitionId= */ 1, /* sequence= */ 20);
        ledger.onSent(/* cursor= */ 1, /* partitionId= */ 0, /* sequence= */ 10);
    }

    private @Nullable Change assign(long generation, Map<Integer, Long> starts) {
        return ledger.apply(new Order.Assign(new TreeMap<>(starts), generation));
    }

    private static Change change(Map<Integer, Long> starts, long acknowledgedEnd) {
        return new Change(new TreeMap<>(starts), acknowledgedEnd);
    }

    @Test
    void partitionThatIsGivenUp_isHandedOverWithItsLateAcknowledgement() {
        assertThat(ledger.apply(new Order.GiveUp(Set.of(1)))).isEqualTo(change(Map.of(0, 11L), 0));

        ledger.acknowledge(0);

        assertThat(ledger.snapshot().givenUp()).isEqualTo(Map.of(1, 21L));
        assertThat(ledger.snapshot().positions()).isEqualTo(Map.of(0, 10L, 1, 21L));
    }

    @Test
    void partitionThatIsTakenBack_goesOnBehindWhatWasSent() {
        ledger.apply(new Order.GiveUp(Set.of(1)));

        assertThat(ledger.apply(new Order.GiveUp(Set.of())))
                .isEqualTo(change(Map.of(0, 11L, 1, 21L), 0));
        ledger.acknowledge(1);
        assertThat(ledger.snapshot().givenUp()).isEmpty();
    }

    @Test
    void orderThatChangesNothing_isCountedEvenSo() {
        assertThat(assign(/* generation= */ 0, Map.of(0, 10L, 1, 20L))).isNull();
        assertThat(ledger.snapshot().orders()).isEqualTo(2);
    }

    private @Nullable Change newRoundOfFirst(long start, long suspectsEnd) {
        PartitionTerms terms =
                new PartitionTerms(/* round= */ 1, /* next= */ 10, suspectsEnd, Map.of());
        return ledger.apply(
                new Order.Assign(
                        new TreeMap<>(Map.of(0, start, 1, 20L)),
                        /* generation= */ 0,
                        Map.of(0, terms)));
    }

    @Test
    void newRound_readsThePartitionAgain_andIsNotMovedByOldCursors() {
        assertThat(newRoundOfFirst(4, /* suspectsEnd= */ 0))
                .isEqualTo(change(Map.of(0, 4L, 1, 21L), 0));

        ledger.acknowledge(1);

        assertThat(ledger.snapshot().positions()).isEqualTo(Map.of(0, 4L, 1, 21L));
        assertThat(ledger.rounds()).isEqualTo(Map.of(0, 1L));
    }

    @Test
    void suspects_leaveRoomForOneEvent_untilTheyAreAcknowledged() {
        newRoundOfFirst(10, /* suspectsEnd= */ 11);
        assertThat(ledger.hasRoom()).isFalse();
        ledger.acknowledge(1);
        assertThat(ledger.hasRoom()).isTrue();
        ledger.onSent(/* cursor= */ 2, /* partitionId= */ 0, /* sequence= */ 10);
        assertThat(ledger.hasRoom()).isFalse();

        ledger.acknowledge(2);
        ledger.onSent(/* cursor= */ 3, /* partitionId= */ 0, /* sequence= */ 11);

        assertThat(ledger.hasRoom()).isTrue();
    }

    @Test
    void newGeneration_opensTheWindow_andIsNotMovedByOldCursors() {
        assertThat(assign(/* generation= */ 1, Map.of(0, 0L))).isEqualTo(change(Map.of(0, 0L), 2));
        ledger.onSent(/* cursor= */ 2, /* partitionId= */ 0, /* sequence= */ 0);

        ledger.acknowledge(1);

        assertThat(ledger.snapshot().positions()).isEqualTo(Map.of(0, 0L));
    }
}
