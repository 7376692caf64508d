package io.sierra.server.retention;

import static io.sierra.server.testing.RealCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RespReply;
import io.sierra.storage.segment.SegmentId;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code DAYS} policies on a single node with a controllable clock. */
@IntegrationTest
class TimeRetentionTest extends AbstractSingleNodeTest {
    private void passDays(int days) throws IOException {
        RetentionTestClient.passDays(days, clock, server.node());
    }

    private void endDay() throws Exception {
        calls.endDay("t-1", clock, server.node());
    }

    private long agedEnd(int days) throws IOException {
        return server.node()
                .storeStatus()
                .endSequenceOlderThan(
                        RetentionTestClient.partitionOf("t-1", server.node()),
                        Duration.ofDays(days));
    }

    private void awaitClockJumpDetected() throws InterruptedException {
        await(
                "the clock is in doubt",
                () -> !calls.ok("INFO persistence").text().contains("retention_clock_jump_ms:0\r"));
    }

    private String confirmation() {
        return "ERETAIN CLOCK " + clock.instant().toString().substring(0, "2026-12-26".length());
    }

    @Test
    void oldSegments_expireWithOneTombstonePerDay_regardlessOfEventTimestamps() throws Exception {
        calls.ok("ERETAIN t-* DAYS 3");
        calls.ok("ERETAIN t-keep* FOREVER");
        calls.ok("ERETAIN 客户 DAYS 3");
        for (String stream : List.of("t-1", "t-keep", "客户", "客户-1")) {
            calls.append(stream, 2);
        }
        endDay();
        calls.repeat(3, "EAPPEND t-1 Imported TIMESTAMP 1000");
        calls.append("客户", 1);
        endDay();
        passDays(1);
        assertThat(agedEnd(3)).isZero();
        assertThat(calls.first("t-1")).isZero();

        passDays(1);
        calls.awaitFirst("t-1", 2);
        calls.awaitFirst("客户", 2);
        restart();
        passDays(1);
        calls.awaitFirst("t-1", -1);
        calls.awaitFirst("客户", -1);

        assertThat(calls.first("t-keep")).isZero();
        assertThat(calls.first("客户-1")).isZero();
        List<String> tombstones = calls.tombstones("PrefixExpired", PARTITIONS);
        assertThat(tombstones).hasSize(2);
        assertThat(tombstones.getLast())
                .as("goes on behind the first")
                .doesNotContain("\"first_sequence\":0");
        await("all are counted", () -> calls.expiredCount(0) == 5);
    }

    @Test
    @SystemTest
    void eventWithFutureTimestamp_expires_andAffectsOnlyEntryIdsOfItsStream() throws Exception {
        long future = clock.millis() + Duration.ofDays(400).toMillis();
        calls.ok("ERETAIN t-* DAYS 1");
        calls.ok("EAPPEND t-{a}-future Measured TIMESTAMP " + future);
        calls.append("t-{a}-plain", 1);
        endDay();
        passDays(1);
        calls.awaitFirst("t-{a}-future", -1);
        calls.awaitFirst("t-{a}-plain", -1);
        restart();

        assertThat(calls.ok("XADD t-{a}-future * a 1").text()).isEqualTo(future + "-1");
        assertThat(calls.ok("XADD t-{a}-plain * a 1").text()).doesNotStartWith(future + "-");
        assertThat(calls.ok("ESLIFE t-{a}-plain WITH TRIMMED").get("latest_trimmed_time").number())
                .isLessThan(clock.millis());
    }

    @Test
    @SystemTest
    void completePoll_failsOnlyIfThePolicyHasExpiredAnUnreadEvent() throws Exception {
        calls.ok("ERETAIN t-* DAYS 1");
        calls.append("t-{a}", 1);
        String token = calls.ok("EFEED STREAMPREFIX t- COUNT 1").get("token").text();
        calls.append("t-{a}~", 1);
        calls.append("other{a}", 1);
        calls.ok("ETRIM other{a} ALL");
        endDay();
        passDays(1);
        calls.awaitFirst("t-{a}", -1);

        calls.ok("EFEED AFTER " + token + " STREAMPREFIX t- COMPLETE");
        assertThat(calls.call("EFEED STREAMPREFIX t- COMPLETE").text())
                .startsWith("EXPIRED events of streams with the prefix 't-' ");
    }

    @Test
    void removingForeverPolicy_expiresPreviouslyExemptEvents() throws Exception {
        calls.ok("ERETAIN t-* DAYS 1");
        calls.ok("ERETAIN t-{a}-keep FOREVER");
        calls.append("t-{a}-keep", 2);
        calls.append("t-{a}", 2);
        endDay();
        passDays(1);
        calls.awaitFirst("t-{a}", -1);

        calls.ok("ERETAIN t-{a}-keep REMOVE");
        passDays(1);
        calls.awaitFirst("t-{a}-keep", -1);
    }

    @ParameterizedTest
    @SystemTest
    @CsvSource({"t-{a}-keep, false", "t-{a}-k*, true"})
    void streamThatLosesItsExemption_isTrimmedIndividually(String pattern, boolean restarts)
            throws Exception {
        calls.ok("ERETAIN t-* DAYS 1");
        calls.ok("ERETAIN " + pattern + " FOREVER");
        calls.append("t-{a}-keep", 2);
        calls.ok("EERASE t-{a}-keep - +");
        calls.append("t-{a}", 2);
        endDay();
        passDays(1);
        calls.awaitFirst("t-{a}", -1);
        calls.append("t-{a}", 1);
        calls.append("t-{a}-keep", 1);
        endDay();

        calls.ok("ERETAIN " + pattern + " REMOVE");
        if (restarts) {
            restart();
        }
        passDays(1);
        calls.awaitFirst("t-{a}", -1);

        assertThat(calls.first("t-{a}-keep")).isEqualTo(-1);
        assertThat(calls.tombstones("PrefixExpired", PARTITIONS))
                .hasSize(2)
                .last()
                .asString()
                .doesNotContain("\"first_sequence\":0", "keep");
    }

    @Test
    @SystemTest
    void lostExemption_outlastsALongerPolicy() throws Exception {
        calls.ok("ERETAIN t-* DAYS 1");
        calls.ok("ERETAIN t-{a}-keep FOREVER");
        for (int day = 0; day < 2; day++) {
            calls.append("t-{a}-keep", 1);
            calls.append("t-{a}", 1);
            endDay();
        }
        passDays(1);
        calls.awaitFirst("t-{a}", -1);

        calls.ok("ERETAIN t-* DAYS 2");
        calls.ok("ERETAIN t-{a}-keep REMOVE");
        restart();
        calls.awaitFirst("t-{a}-keep", 1);
        passDays(1);
        calls.awaitFirst("t-{a}-keep", -1);
    }

    /** A prefix tombstone cannot exempt a stream whose name ends with {@code *}. */
    @ParameterizedTest
    @SystemTest
    @CsvSource({"t-{a}-jobs, 1", "t-{a}*, 0"})
    void pendingEntries_stayUntilTheyAreAcknowledged(String jobs, int prefixTombstones)
            throws Exception {
        calls.ok("ERETAIN t-* DAYS 1");
        calls.append("t-{a}-plain", 2);
        calls.repeat(2, "XADD " + jobs + " * a 1");
        String pending = calls.ok("XADD " + jobs + " * a 1").text();
        calls.ok("XADD " + jobs + " * a 1");
        calls.ok("XGROUP CREATE " + jobs + " g 0");
        calls.ok("XREADGROUP GROUP g w COUNT 2 NOACK STREAMS " + jobs + " >");
        calls.ok("XREADGROUP GROUP g w COUNT 1 STREAMS " + jobs + " >");
        endDay();
        passDays(1);
        calls.awaitFirst("t-{a}-plain", -1);
        calls.awaitFirst(jobs, 2);

        calls.ok("XACK " + jobs + " g " + pending);
        passDays(1);
        calls.awaitFirst(jobs, -1);
        assertThat(calls.tombstones("PrefixExpired", PARTITIONS)).hasSize(prefixTombstones);
    }

    @Test
    void segmentSealedEarly_releasesUnusedDiskSpace() throws Exception {
        calls.ok("ERETAIN t-* DAYS 30");
        calls.append("t-1", 2);
        endDay();
        passDays(3);

        assertThat(RetentionTestClient.segments(0, server.node()))
                .as("none ends without events")
                .isEqualTo(2);
        Path first = directory.resolve(new SegmentId(0, 0, 0).dataFile());
        await("it is short", () -> first.toFile().length() < 10_000);
        restart();
        assertThat(calls.ok("ESCAN t-1 - +").events()).hasSize(2);
    }

    @ParameterizedTest
    @SystemTest
    @CsvSource({"false", "true"})
    void clockJump_pausesExpiryUntilTimeIsConfirmed(boolean isWhileOff) throws Exception {
        calls.ok("ERETAIN t-* DAYS 3");
        calls.append("t-1", 2);
        endDay();
        String yesterdays = confirmation();
        if (isWhileOff) {
            stop();
        }
        clock.shift(Duration.ofDays(30));
        if (isWhileOff) {
            start();
        }
        awaitClockJumpDetected();
        restart();
        awaitClockJumpDetected();
        assertThat(agedEnd(3)).isZero();
        assertThat(calls.error(yesterdays)).contains("correct the clock first");
        assertThat(calls.first("t-1")).isZero();

        calls.ok(confirmation());
        calls.awaitFirst("t-1", -1);
    }

    @Test
    @SystemTest
    void clockJump_isReportedWithRemedy(@TempDir Path home) throws Exception {
        calls.ok("ERETAIN t-* DAYS 3");
        calls.ok("ERETAIN u-* EVENTS 3");
        passDays(0);
        clock.shift(Duration.ofDays(30));
        awaitClockJumpDetected();
        String address = "127.0.0.1:" + server.address().getPort();

        List<RespReply> policies = calls.ok("ERETAIN").elements();
        assertThat(policies.getFirst().get("warning").text())
                .contains("720 hours", "ERETAIN CLOCK");
        assertThat(policies.getLast().get("warning").isNull()).isTrue();
        assertThat(CommandLineResult.of(home, "cluster", "status", "--address", address).out())
                .contains("paused on this server", "ERETAIN CLOCK");

        calls.ok(confirmation());
        assertThat(calls.ok("ERETAIN").elements().getFirst().get("warning").isNull()).isTrue();
        assertThat(CommandLineResult.of(home, "cluster", "status", "--address", address).out())
                .doesNotContain("paused");
    }

    @Test
    @SystemTest
    void restoredOldBackup_pausesExpiryUntilTimeIsConfirmed(@TempDir Path home) throws Exception {
        calls.ok("ERETAIN t-* DAYS 3");
        calls.append("t-1", 2);
        endDay();
        stop();
        assertThat(
                        CommandLineResult.of(home, "backup", "target", "--dir", "" + directory)
                                .exitCode())
                .isZero();
        assertThat(CommandLineResult.of(home, "restore", "target", "--dir", "new").exitCode())
                .isZero();
        directory = home.resolve("new");
        clock.shift(Duration.ofDays(30));
        start();

        assertThat(agedEnd(3)).isZero();
        assertThat(calls.first("t-1")).isZero();
        calls.ok(confirmation());
        calls.awaitFirst("t-1", -1);
    }

    @Test
    @SystemTest
    void afterASlowClockIsCorrected_eventAgeCountsFromTheCorrection() throws Exception {
        calls.ok("ERETAIN t-* DAYS 3");
        calls.append("t-1", 2);
        endDay();
        clock.shift(Duration.ofDays(30));
        awaitClockJumpDetected();

        calls.ok(confirmation() + " CORRECTED");
        restart();
        passDays(2);
        assertThat(agedEnd(3)).isZero();
        passDays(1);
        calls.awaitFirst("t-1", -1);
    }

    @Test
    @SystemTest
    void segmentCreatedWhileClockWasSetBack_doesNotExpireEventsEarly() throws Exception {
        calls.ok("ERETAIN t-* DAYS 3");
        calls.append("t-1", 2);
        passDays(0);
        clock.shift(Duration.ofDays(-20));
        await("a segment is begun", () -> RetentionTestClient.segments(0, server.node()) == 2);
        clock.shift(Duration.ofDays(20));
        awaitClockJumpDetected();

        calls.ok(confirmation());
        assertThat(agedEnd(3)).isZero();
        passDays(3);
        calls.awaitFirst("t-1", -1);
    }

    /** Without a policy, nothing was watching the clock for jumps. */
    @ParameterizedTest
    @SystemTest
    @CsvSource({"-20, 20", "0, 3000"})
    void wrongClockBeforePolicyWasSet_doesNotExpireEventsEarly(int daysWrong, int daysToRight)
            throws Exception {
        calls.append("t-1", 2);
        clock.shift(Duration.ofDays(daysWrong));
        calls.repeat(5, "EAPPEND filler Filled PAYLOAD " + "x".repeat(1 << 20));
        assertThat(RetentionTestClient.segments(0, server.node())).isEqualTo(2);
        clock.shift(Duration.ofDays(daysToRight));

        calls.ok("ERETAIN t-* DAYS 3");
        await("a segment is begun", () -> RetentionTestClient.segments(0, server.node()) == 3);
        assertThat(agedEnd(3)).isZero();
        passDays(3);
        calls.awaitFirst("t-1", -1);
    }

    @Test
    void corruptClockFile_requiresTimeConfirmation() throws Exception {
        calls.ok("ERETAIN t-* DAYS 3");
        stop();
        Files.writeString(directory.resolve("clock.txt"), "look 17");
        start();

        awaitClockJumpDetected();
        calls.ok(confirmation());
        assertThat(calls.ok("INFO persistence").text()).contains("retention_clock_jump_ms:0\r");
    }
}
