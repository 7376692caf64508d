package io.sierra.server.groups;

import io.sierra.server.groups.Group.Hang;
import io.sierra.server.groups.GroupMember.Wait;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Decides whether a member hangs, and whether it has been silent for too long. One thread. */
final class MemberTimeout {
    /**
     * Longest usual time between two looks. After a longer one the process may have stood still,
     * and commands that came meanwhile are not read yet.
     */
    private static final long STANDSTILL_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Duration timeout;
    private long nowNanos;

    /** End of the last standstill, before which no silence counts. */
    private long awakeNanos;

    /**
     * Begins to watch.
     *
     * @param timeout zero: no member is ever silent for too long
     */
    MemberTimeout(Duration timeout, long nowNanos) {
        this.timeout = timeout;
        this.nowNanos = nowNanos;
        this.awakeNanos = nowNanos;
    }

    Duration length() {
        return timeout;
    }

    /** Sets the time for the questions that follow. */
    void onLook(long newNanos) {
        if (newNanos - nowNanos > STANDSTILL_NANOS) {
            awakeNanos = newNanos;
        }
        nowNanos = newNanos;
    }

    /** Whether a client that is waited for has been silent for too long. */
    boolean isOver(Wait wait) {
        long silenceNanos = Math.min(nowNanos - wait.heardNanos(), nowNanos - awakeNanos);
        return !timeout.isZero() && silenceNanos >= timeout.toNanos();
    }

    /** The hang that a wait has become, whatever other commands come; null if it is none. */
    @Nullable Hang hangOf(@Nullable Wait wait) {
        Duration limit = timeout.isZero() ? Groups.DEFAULT_MEMBER_TIMEOUT : timeout;
        return wait == null || nowNanos - wait.sinceNanos() < limit.toNanos()
                ? null
                : new Hang(wait.client(), wait.sinceMillis());
    }
}
