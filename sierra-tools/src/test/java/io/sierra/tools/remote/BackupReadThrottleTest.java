package io.sierra.tools.remote;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class BackupReadThrottleTest {
    private long nanos = -7;

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "steady load,       5, 5,    50000, 50000,  200,   2000, 32",
        "few events,        5, 5,    100,   100,    200,   10,   32",
        "slow network,      5, 5,    50000, 50000,  10000, 2000, 260",
        "after an outage,   5, 3600, 50000, 50000,  200,   2000, 32",
        "cut after a trim,  5, 2,    20000, 20000,  200,   800,  32",
        "base,              5, 5,    0,     500000, 200,   100,  1000",
        "without --follow,  0, 5,    50000, 50000,  200,   10,   1000"
    })
    void scans_finishInTime_withTheSmallestPossiblePages(
            String situation,
            int intervalSeconds,
            int secondsSinceCut,
            int newEvents,
            int eventsToRead,
            int microsPerPage,
            long expectedMillis,
            int maxPage) {
        BackupReadThrottle pacer =
                new BackupReadThrottle(
                        Duration.ofSeconds(intervalSeconds),
                        500_000,
                        () -> nanos,
                        pause -> nanos += pause);
        nanos += TimeUnit.SECONDS.toNanos(secondsSinceCut);
        long start = nanos;

        pacer.onCut(500_000L + newEvents);
        int left = eventsToRead;
        while (left > 0) {
            int page = Math.min(left, pacer.pageEvents());
            assertThat(page).as(situation).isBetween(1, maxPage);
            nanos += TimeUnit.MICROSECONDS.toNanos(microsPerPage);
            pacer.onPage(page);
            left -= page;
        }

        assertThat(TimeUnit.NANOSECONDS.toMillis(nanos - start))
                .isBetween(expectedMillis * 9 / 10, expectedMillis * 11 / 10);
    }
}
