package io.sierra.consumers.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.consumers.groups.state.GroupMember.Wait;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class GroupPollIntervalTest {
    @ParameterizedTest
    @ValueSource(ints = {1, 100, 600, 1_000})
    void allGroups_pollAtMostAThousandTimesPerSecond(int groups) {
        assertThat(groups * 1_000L / GroupPollInterval.millisFor(groups)).isBetween(10L, 1_000L);
    }

    @Test
    void longestInterval_stillLetsASilentMemberTimeOut() {
        long intervalNanos = TimeUnit.MILLISECONDS.toNanos(GroupPollInterval.millisFor(100_000));
        Duration timeout = GroupManager.DEFAULT_MEMBER_TIMEOUT;
        MemberTimeoutDetector detector = new MemberTimeoutDetector(timeout, /* nowNanos= */ 0);

        for (long now = 0; now < timeout.toNanos() + intervalNanos; now += intervalNanos) {
            detector.setTime(now);
        }

        assertThat(detector.hasExpired(new Wait("silent", 0, 0, 0))).isTrue();
    }
}
