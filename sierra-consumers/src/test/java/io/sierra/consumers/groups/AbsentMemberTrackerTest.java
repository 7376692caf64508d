package io.sierra.consumers.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.consumers.groups.GroupOptions.Extension;
import io.sierra.server.testing.ManualClock;
import java.time.Duration;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class AbsentMemberTrackerTest {
    private static final UUID MEMBER = new UUID(1, 1);

    private final ManualClock clock = new ManualClock();
    private final AbsentMemberTracker tracker =
            new AbsentMemberTracker(clock, Duration.ofSeconds(45));

    private boolean holderExpiresAfter(int seconds, @Nullable Extension extension) {
        clock.advance(Duration.ofSeconds(seconds));
        return tracker.hasExpired(MEMBER, /* holdsStreams= */ true, extension);
    }

    @Test
    void onlyAMemberWithHeldStreams_hasTheMemberTimeout() {
        assertThat(holderExpiresAfter(0, null)).isFalse();
        assertThat(holderExpiresAfter(2, null)).isFalse();
        assertThat(tracker.hasExpired(MEMBER, /* holdsStreams= */ false, null)).isTrue();
        assertThat(holderExpiresAfter(43, null)).isFalse();
        assertThat(holderExpiresAfter(1, null)).isTrue();
    }

    @Test
    void eachExtension_countsOnce() {
        assertThat(holderExpiresAfter(0, new Extension(1, 60_000))).isFalse();
        assertThat(holderExpiresAfter(40, new Extension(2, 60_000))).isFalse();
        assertThat(holderExpiresAfter(60, new Extension(2, 60_000))).isFalse();
        assertThat(holderExpiresAfter(1, new Extension(2, 60_000))).isTrue();
    }
}
