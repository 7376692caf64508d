package io.sierra.consumers.groups;

import io.sierra.consumers.groups.GroupOptions.Trial;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.GroupFilter;
import io.sierra.consumers.groups.state.GroupMember;
import io.sierra.consumers.groups.state.PollingGroupMember;
import java.util.concurrent.TimeUnit;

/**
 * Keeps a consumer group from skipping its backlog because of a mistyped event filter. A filter
 * that replaces another without a new version number is on trial: the checkpoints do not advance
 * until a member has acknowledged an event, or members have used the filter for a minute. Call the
 * methods only during an update of the {@link GroupStateStream}.
 */
record FilterChangeGuard(GroupStateStream stream, MemberLivenessChecker liveness) {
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
            Trial running = options.trial();
            GroupFilter replaced = running == null ? group.filter() : running.replaced();
            stream.setOptions(options.withTrial(new Trial(stream.clock().millis(), replaced)));
        }
    }

    /**
     * Returns true if a member's positions may be stored. Ends the trial if the member passes it.
     */
    boolean allowsProgress(GroupMember member, ConsumerGroup group) {
        Trial running = stream.options().trial();
        if (running != null
                && group.hasMember(member.id())
                && (member.hasAcknowledged(group.generation())
                        || lastActiveMillis(member) - running.startMillis() >= DURATION_MILLIS)) {
            end();
        }
        return !stream.options().isOnTrial();
    }

    /**
     * Returns true if a token may be applied. Ends the trial if the token acknowledges an event.
     */
    boolean allowsProgress(PollingGroupMember.Acknowledgement token) {
        if (token.cursor() > 0) {
            end();
        }
        return !stream.options().isOnTrial();
    }

    void end() {
        stream.setOptions(stream.options().withTrial(/* newTrial= */ null));
    }

    /**
     * Returns when a member last used its filter. A polling consumer stays a member for some time
     * after its last poll, but that time does not count toward the trial.
     */
    private long lastActiveMillis(GroupMember member) {
        long idleNanos =
                member instanceof PollingGroupMember named
                        ? stream.clock().nanoTime() - named.lastPollNanos()
                        : 0;
        return stream.clock().millis() - TimeUnit.NANOSECONDS.toMillis(idleNanos);
    }
}
