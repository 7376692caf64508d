package io.sierra.cluster.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.partition.ReplicationTimeouts;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class AdaptiveTimeoutsTest {
    private final AdaptiveTimeouts timeouts = new AdaptiveTimeouts(ReplicationTimeouts.DEFAULT, 0);
    private long now;

    /** Returns the factor after each period, given the round trip in that period. */
    private List<Long> factorsAfter(long... roundTrips) {
        return LongStream.of(roundTrips)
                .mapToObj(millis -> {
                    timeouts.onRoundTrip(millis);
                    now += 500;
                    var _ = timeouts.update(now);
                    return timeouts.times().election() / ReplicationTimeouts.DEFAULT.election();
                })
                .toList();
    }

    @Test
    void singlePause_isForgottenWithinASecond() {
        assertThat(factorsAfter(100, 60_000, 1, 1)).containsExactly(1L, 4L, 2L, 1L);
    }

    @Test
    void lastingDelay_stretchesTheTimeoutsUpToTheLimit() {
        assertThat(factorsAfter(150, 150, 9_000, 9_000, 9_000))
                .containsExactly(2L, 2L, 8L, 16L, 16L);
    }
}
