package io.sierra.server.groups;

import io.sierra.server.groups.internal.ConsumerGroup;
import io.sierra.server.groups.internal.NamedMember;
import java.util.concurrent.TimeUnit;

/**
 * Protects a group's backlog from a mistyped filter. A filter that replaces another at the same
 * version is on trial: the checkpoints stay until a member has acknowledged an event, or until
 * members have used the filter for a minute. Call the methods only within a change of the stream.
 */
record FilterTrial(GroupStateStream stream, MemberLivenessChecker liveness) {
    private static final long DURATION_MILLIS = 60_000;

    /** Starts, restarts or ends the trial. Call before the member's filter becomes the group's. */
    void onJoin(GroupMember member, ConsumerGroup group, boolean keepsFilter) {
        GroupOptions options = stream.options();
        long version = member.filterOptions().version();
        long known = options.filter().version();
        boolean isFirstFilter = stream.group() == null || options.isUnstarted();
        if (isFirstFilter || version > known || (version < known && !keepsFilter)) {
            end();
        } else if (!keepsFilter
                || (options.isOnTrial() && group.members().stream().noneMatch(liveness::isUp))) {
            stream.setOptions(options.withTrialStart(stream.clock().millis()));
        }
    }

    /**
     * Returns true if a member's positions may be stored. Ends the trial if the member passes it.
     */
    boolean allowsProgress(GroupMember member, ConsumerGroup group) {
        if (stream.options().isOnTrial()
                && group.has(member.id())
                && (member.hasAcknowledged(group.generation())
                        || lastActiveMillis(member) - stream.options().trialStartMillis()
                                >= DURATION_MILLIS)) {
            end();
        }
        return !stream.options().isOnTrial();
    }

    /**
     * Returns true if a token may be applied. Ends the trial if the token acknowledges an event.
     */
    boolean allowsProgress(NamedMember.Acknowledgement token) {
        if (token.cursor() > 0) {
            end();
        }
        return !stream.options().isOnTrial();
    }

    void end() {
        stream.setOptions(stream.options().withTrialStart(0));
    }

    /**
     * Returns when a member last used its filter. A polling consumer stays a member for some time
     * after its last poll, but that time does not count toward the trial.
     */
    private long lastActiveMillis(GroupMember member) {
        long idleNanos =
                member instanceof NamedMember named
                        ? stream.clock().nanoTime() - named.lastPollNanos()
                        : 0;
        return stream.clock().millis() - TimeUnit.NANOSECONDS.toMillis(idleNanos);
    }
}
