package io.sierra.consumers.groups;

import io.sierra.consumers.groups.state.GroupMember.Wait;
import io.sierra.consumers.groups.state.MemberStall;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Detects the members of a consumer group that have stopped acknowledging their events (stalled) or
 * have timed out. Not thread-safe.
 */
final class MemberTimeoutDetector {
    /** A gap between checks longer than this is a process pause, not client inactivity. */
    private static final long PROCESS_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** How long a named member keeps unacknowledged events if no timeout takes them away. */
    private static final Duration MAX_SILENCE = Duration.ofHours(1);

    private final Duration timeout;
    private long nowNanos;

    /** When the last process pause ended. Silence before this time does not count. */
    private long resumedNanos;

    /** Creates a detector. With a zero timeout, no member ever times out. */
    MemberTimeoutDetector(Duration timeout, long nowNanos) {
        this.timeout = timeout;
        this.nowNanos = nowNanos;
        this.resumedNanos = nowNanos;
    }

    Duration length() {
        return timeout;
    }

    void setTime(long newNanos) {
        if (newNanos - nowNanos > PROCESS_PAUSE_NANOS) {
            resumedNanos = newNanos;
        }
        nowNanos = newNanos;
    }

    /** Returns true if a client with unacknowledged events was silent for the whole timeout. */
    boolean hasExpired(Wait wait) {
        return !timeout.isZero() && silenceSince(wait.heardNanos()) >= timeout.toNanos();
    }

    /** Returns true if a member without a connection has been silent for too long to keep it. */
    boolean isAbandoned(long heardNanos, boolean hasUnacknowledged) {
        long limitNanos =
                Math.max(enabledTimeout().toNanos(), hasUnacknowledged ? MAX_SILENCE.toNanos() : 0);
        return silenceSince(heardNanos) >= limitNanos;
    }

    private long silenceSince(long heardNanos) {
        return Math.min(nowNanos - heardNanos, nowNanos - resumedNanos);
    }

    Duration enabledTimeout() {
        return timeout.isZero() ? GroupManager.DEFAULT_MEMBER_TIMEOUT : timeout;
    }

    /** Returns a stall record if the client has acknowledged nothing for too long, or else null. */
    @Nullable MemberStall stallOf(@Nullable Wait wait) {
        return wait == null || nowNanos - wait.sinceNanos() < enabledTimeout().toNanos()
                ? null
                : new MemberStall(wait.client(), wait.sinceMillis());
    }
}
