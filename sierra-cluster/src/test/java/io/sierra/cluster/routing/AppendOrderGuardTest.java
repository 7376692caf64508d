package io.sierra.cluster.routing;

import static io.sierra.cluster.routing.AppendOrderGuard.Arrival.AFTER_GAP;
import static io.sierra.cluster.routing.AppendOrderGuard.Arrival.NEXT;
import static io.sierra.cluster.routing.AppendOrderGuard.Arrival.PAST;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class AppendOrderGuardTest {
    private final AppendOrderGuard order = new AppendOrderGuard(2);

    @ParameterizedTest
    @ValueSource(longs = {1, Long.MAX_VALUE, Long.MIN_VALUE, -(1 << 20)})
    void forwardedAppends_areAcceptedOnlyInOrder(long series) {
        assertThat(order.arrive(1, series, 1)).isEqualTo(AFTER_GAP);
        assertThat(order.arrive(1, series, 0)).isEqualTo(NEXT);
        assertThat(order.arrive(1, series, 2)).isEqualTo(AFTER_GAP);
        assertThat(order.arrive(1, series, 1)).isEqualTo(NEXT);
        assertThat(order.arrive(1, series, 2)).isEqualTo(NEXT);
        assertThat(order.arrive(1, series, 1)).isEqualTo(PAST);
        assertThat(order.arrive(0, series, 0)).as("another partition").isEqualTo(NEXT);
    }

    @Test
    void appendFromEarlierRetrySeries_isStale() {
        assertThat(order.arrive(0, 7, 0)).isEqualTo(NEXT);
        assertThat(order.arrive(0, 8, 0)).isEqualTo(NEXT);
        assertThat(order.arrive(0, 7, 0)).isEqualTo(PAST);
        assertThat(order.arrive(0, 7, 1)).isEqualTo(PAST);
        assertThat(order.arrive(0, 8, 1)).isEqualTo(NEXT);
    }

    @Test
    void endedRetrySeries_rejectsItsRemainingAppends() {
        assertThat(order.arrive(0, 7, 0)).isEqualTo(NEXT);
        order.seriesOf(0, 6).endAt(0);
        assertThat(order.arrive(0, 7, 1)).isEqualTo(NEXT);
        order.seriesOf(0, 7).endAt(1);
        assertThat(order.arrive(0, 7, 1)).isEqualTo(PAST);
        assertThat(order.arrive(0, 7, 2)).isEqualTo(AFTER_GAP);
        assertThat(order.arrive(0, 8, 0)).isEqualTo(NEXT);
        assertThat(order.arrive(0, 8, 1)).isEqualTo(NEXT);
    }

    /** The sender was told that step 2 had no effect, so a duplicate must not be accepted. */
    @Test
    void appendRejectedAfterAGap_staysRejected() {
        assertThat(order.arrive(0, 7, 0)).isEqualTo(NEXT);
        assertThat(order.arrive(0, 7, 2)).isEqualTo(AFTER_GAP);
        order.seriesOf(0, 7).endAt(2);

        assertThat(order.arrive(0, 7, 1)).isEqualTo(AFTER_GAP);
        assertThat(order.arrive(0, 7, 2)).isEqualTo(AFTER_GAP);
    }
}
