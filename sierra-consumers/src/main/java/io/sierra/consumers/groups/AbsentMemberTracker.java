package io.sierra.consumers.groups;

import io.sierra.consumers.groups.GroupOptions.Extension;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.server.state.ConsumerClock;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides when to remove a consumer group member that is still in the group's stored state, but is
 * not connected to any reachable node. Not thread-safe.
 */
final class AbsentMemberTracker {
    /** How long a node may be unreachable before its members are removed. */
    private static final long NODE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** {@code extension} is the last request that {@code heldUntilNanos} accounts for. */
    private record Absence(long sinceNanos, long heldUntilNanos, @Nullable Extension extension) {}

    private final Map<UUID, Absence> absences = new HashMap<>();
    private final ConsumerClock clock;
    private final long memberTimeoutNanos;

    AbsentMemberTracker(ConsumerClock clock, Duration memberTimeout) {
        this.clock = clock;
        this.memberTimeoutNanos = memberTimeout.toNanos();
    }

    /**
     * Records that a member is absent, and returns true if the member should be removed. A member
     * is normally removed after one second. A consumer that holds streams is still working on them,
     * so it gets the member timeout, or a longer extension, to reach any node.
     */
    boolean hasExpired(UUID member, boolean holdsStreams, @Nullable Extension extension) {
        long now = clock.nanoTime();
        Absence absence =
                absences.computeIfAbsent(
                        member, _ -> new Absence(now, now + memberTimeoutNanos, extension));
        if (extension != null && !extension.equals(absence.extension())) {
            long nanos =
                    Math.max(memberTimeoutNanos, TimeUnit.MILLISECONDS.toNanos(extension.millis()));
            absence = new Absence(absence.sinceNanos(), now + nanos, extension);
            absences.put(member, absence);
        }
        return holdsStreams
                ? now - absence.heldUntilNanos() > 0
                : now - absence.sinceNanos() > NODE_TIMEOUT_NANOS;
    }

    boolean contains(UUID member) {
        return absences.containsKey(member);
    }

    void onPresent(UUID member) {
        absences.remove(member);
    }

    void retainMembersOf(@Nullable ConsumerGroup group) {
        absences.keySet().removeIf(member -> group == null || !group.hasMember(member));
    }
}
