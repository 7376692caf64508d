package io.sierra.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class EventTimestampClockTest {
    private long nowMillis = 5_000;
    private final EventTimestampClock clock =
            EventTimestampClock.of(() -> Instant.ofEpochMilli(nowMillis));

    private long assignAt(long millis) {
        nowMillis = millis;
        return clock.nextTimestampNanos(millis, /* afterNanos= */ 0);
    }

    @Test
    void times_increaseWithinAMillisecond_andAlwaysHaveAFraction() {
        assertThat(assignAt(5_000)).isEqualTo(5_000_000_001L);
        assertThat(assignAt(5_000)).isEqualTo(5_000_000_002L);
        assertThat(assignAt(5_001)).isEqualTo(5_001_000_001L);
        assertThat(clock.nextTimestampNanos(5_001, 5_001_999_999L)).isEqualTo(5_002_000_001L);
        assertThat(clock.nextTimestampNanos(5_002, 5_002_499_999L)).isEqualTo(5_003_000_001L);
    }

    @Test
    void clockGoingBack_isFollowedOnlyBeyondASecond() {
        assertThat(assignAt(5_000)).isLessThan(assignAt(4_000));
        assertThat(assignAt(3_999)).isEqualTo(3_999_000_001L);
    }

    @Test
    void stalledCaller_doesNotSetTheClockBack() {
        assertThat(assignAt(5_000))
                .isLessThan(clock.nextTimestampNanos(/* nowMillis= */ 1, /* afterNanos= */ 0));
    }

    @Test
    void timeOfAnotherNode_isFollowedUnlessItIsFarAhead() {
        assertThat(clock.nextTimestampNanos(5_000, 6_000_000_007L)).isEqualTo(5_000_000_001L);
        assertThat(clock.nextTimestampNanos(5_000, 5_999_000_007L)).isEqualTo(5_999_000_008L);
    }

    @Test
    void concurrentCallers_getDistinctTimes() {
        assertThat(
                        LongStream.range(0, 20_000)
                                .parallel()
                                .map(_ -> clock.nextTimestampNanos(5_000, 0))
                                .distinct()
                                .count())
                .isEqualTo(20_000);
    }
}
