package io.sierra.storage.deadline;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.storage.deadline.DeadlineClock.Reading;
import io.sierra.storage.deadline.DeadlineClock.Verdict;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class DeadlineClockTest {
    private static final long HOUR = 3_600_000;

    private long wall = 100 * HOUR;
    private long monotonic;
    private @Nullable List<Long> peers = List.of();
    private final DeadlineClock clock =
            new DeadlineClock(
                    new DeadlineOptions(
                            /* isEnabled= */ true,
                            0,
                            () -> Instant.ofEpochMilli(wall),
                            () -> monotonic),
                    () -> peers);

    private Reading read() {
        return clock.read(/* startsDuration= */ false);
    }

    private long lag() {
        return wall - read().safeMillis();
    }

    @ParameterizedTest
    @CsvSource({
        "0, 0, CONFIRMED, 0",
        "0, -3600000, CONFIRMED, 0",
        "-3600000, -3600000, DISPUTED, 3600000",
        "3600000, -3600000, DISPUTED, 3600000",
        "3600000, 3600000, DISPUTED, 0"
    })
    void majorityOfClocks_decides(long first, long second, Verdict verdict, long lag) {
        peers = List.of(first, second);

        assertThat(read().verdict()).isEqualTo(verdict);
        assertThat(lag()).isEqualTo(lag);
    }

    @Test
    void twoClocksThatDisagree_followTheSlowerOne() {
        peers = List.of(-HOUR);

        assertThat(lag()).isEqualTo(HOUR);
    }

    @Test
    void withoutMeasurements_nothingIsDue() {
        peers = null;

        assertThat(read().safeMillis()).isNegative();
    }

    @Test
    void jump_isConfirmedOnlyByLaterMeasurements() {
        peers = List.of(0L, 0L);
        wall += HOUR;
        assertThat(read().verdict()).isEqualTo(Verdict.UNKNOWN);

        wall += DeadlineClock.MAX_MEASUREMENT_AGE_MILLIS;
        monotonic += DeadlineClock.MAX_MEASUREMENT_AGE_MILLIS;
        assertThat(lag()).isZero();
    }

    @Test
    void revertedJump_leavesNoLag() {
        for (long jump : new long[] {HOUR, -HOUR}) {
            wall += jump;
            assertThat(lag()).isEqualTo(Math.max(0, jump));
            wall -= jump;
            assertThat(lag()).isZero();
        }
    }

    @Test
    void disputedClock_startsADurationAtTheMedianOrTheFasterClock() {
        peers = List.of(HOUR, HOUR);
        assertThat(clock.correctionMillis(1)).hasValue(HOUR);
        peers = List.of(2_000L);
        assertThat(clock.correctionMillis(1)).hasValue(2_000);
        peers = List.of(-HOUR);
        assertThat(clock.correctionMillis(HOUR)).hasValue(0);
        assertThat(clock.correctionMillis(HOUR - 1)).isEmpty();
    }
}
