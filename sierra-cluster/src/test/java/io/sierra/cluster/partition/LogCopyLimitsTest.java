package io.sierra.cluster.partition;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class LogCopyLimitsTest {
    private static final int MESSAGE_BYTES = 40_000;
    private static final int BYTES_PER_SECOND = 10_000_000;

    @Test
    void logCopy_isThrottledToTheRateLimit() {
        LogCopyRateLimiter limits = new LogCopyRateLimiter(BYTES_PER_SECOND);
        long start = -5_000; // a monotonic clock may be negative
        long bytes = 0;
        for (long now = start; now < start + 10_000; ) {
            now = limits.sent(now, MESSAGE_BYTES);
            bytes += MESSAGE_BYTES;
        }
        assertThat(bytes).isBetween(10L * BYTES_PER_SECOND, 10L * BYTES_PER_SECOND + 1_000_000);
    }

    @Test
    void logCopy_afterIdlePeriod_cannotBurst() {
        LogCopyRateLimiter limits = new LogCopyRateLimiter(BYTES_PER_SECOND);
        assertThat(limits.sent(0, MESSAGE_BYTES)).isZero();
        assertThat(limits.sent(60_000, BYTES_PER_SECOND)).isEqualTo(61_000);
    }

    @Test
    void defaultRates_favorMissingReplicas() {
        LogCopyThrottle limits = LogCopyThrottle.withDefaultRates(1).ofBucket(0);
        assertThat(limits.rate(/* lacksReplica= */ false).sent(0, 128 << 20)).isEqualTo(8_000);
        assertThat(limits.rate(/* lacksReplica= */ true).sent(0, 128 << 20)).isEqualTo(1_000);
    }

    @Test
    void configuredRate_limitsAllCopiesTogether() {
        LogCopyThrottle node = new LogCopyThrottle(1, BYTES_PER_SECOND);
        assertThat(node.ofBucket(0).rate(/* lacksReplica= */ false).sent(0, BYTES_PER_SECOND))
                .isEqualTo(1_000);
        assertThat(node.ofBucket(1).rate(/* lacksReplica= */ true).sent(0, BYTES_PER_SECOND))
                .isEqualTo(2_000);
    }

    @Test
    void whenAllPermitsAreInUse_onlyShortLogsMayBeCopied() {
        LogCopyThrottle limits = new LogCopyThrottle(1, BYTES_PER_SECOND);
        LogCopyPermit first = new LogCopyPermit(limits);
        LogCopyPermit second = new LogCopyPermit(limits);
        LogCopyPermit shortOne = new LogCopyPermit(limits);
        assertThat(first.take(0, /* isShort= */ false, 0)).isTrue();
        assertThat(second.take(0, /* isShort= */ false, 0)).isFalse();
        assertThat(shortOne.take(0, /* isShort= */ true, 0)).isTrue();

        first.end();
        shortOne.end();
        assertThat(second.take(100, /* isShort= */ false, 0)).isTrue();
        assertThat(first.take(100, /* isShort= */ false, 0)).isFalse();
    }

    /** A copy to a stuck node must not block log copies to other nodes. */
    @Test
    void stalledLogCopy_releasesItsPermit() {
        LogCopyThrottle limits = new LogCopyThrottle(1, BYTES_PER_SECOND);
        LogCopyPermit stuck = new LogCopyPermit(limits);
        LogCopyPermit other = new LogCopyPermit(limits);
        assertThat(stuck.take(0, /* isShort= */ false, 0)).isTrue();
        assertThat(stuck.take(9_000, /* isShort= */ false, 5)).isTrue();
        assertThat(stuck.take(18_000, /* isShort= */ false, 5)).isTrue();
        assertThat(stuck.take(20_000, /* isShort= */ false, 5)).isFalse();
        assertThat(other.take(20_001, /* isShort= */ false, 0)).isTrue();
        other.end();
        assertThat(stuck.take(21_000, /* isShort= */ false, 0)).isFalse();
        assertThat(stuck.take(30_000, /* isShort= */ false, 0)).isTrue();
    }

    @Test
    void partitionsOfOneBucket_shareAPermit() {
        LogCopyThrottle node = new LogCopyThrottle(1, BYTES_PER_SECOND);
        LogCopyPermit first = new LogCopyPermit(node.ofBucket(0));
        LogCopyPermit waiting = new LogCopyPermit(node.ofBucket(0));
        LogCopyPermit other = new LogCopyPermit(node.ofBucket(1));
        assertThat(first.take(0, /* isShort= */ false, 0)).isTrue();
        assertThat(waiting.take(0, /* isShort= */ false, 0)).isTrue();
        assertThat(first.take(19_000, /* isShort= */ false, 5)).isTrue();
        assertThat(waiting.take(20_000, /* isShort= */ false, 0)).isTrue();
        first.end();
        assertThat(other.take(20_000, /* isShort= */ false, 0)).isFalse();
        waiting.end();
        assertThat(other.take(20_000, /* isShort= */ false, 0)).isTrue();
    }

    @Test
    void copyThatIsAhead_waitsUntilTheSlowestAdvancesOrStalls() {
        LogCopyPacer synchronizer = new LogCopyPacer();
        var slow =
                new LeaderState.MemberProgress(
                        new Member(1, 1), 1, new ReplicationMessage.Round(0, 0));
        var fast =
                new LeaderState.MemberProgress(
                        new Member(2, 1), 1, new ReplicationMessage.Round(0, 0));
        assertThat(synchronizer.mustWait(slow, 0, 0)).isFalse();
        assertThat(synchronizer.mustWait(fast, 1, 0)).isFalse();
        assertThat(synchronizer.mustWait(fast, 2, 0)).isTrue();
        assertThat(synchronizer.mustWait(slow, 1, 0)).isFalse();
        assertThat(synchronizer.mustWait(fast, 2, 0)).isFalse();
        assertThat(synchronizer.mustWait(fast, 3, 2_000)).isTrue();
        assertThat(synchronizer.mustWait(slow, 1, 4_000)).isFalse();
        assertThat(synchronizer.mustWait(fast, 3, 4_000)).isFalse();
    }
}
