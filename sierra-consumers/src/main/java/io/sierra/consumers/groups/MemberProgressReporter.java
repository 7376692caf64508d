package io.sierra.consumers.groups;

import io.sierra.consumers.groups.state.GroupMember;
import io.sierra.consumers.groups.state.RetriedEvent;
import io.sierra.storage.concurrent.Published;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reports the {@link MemberProgress} of this node's members of one consumer group. It runs on the
 * caller's thread, so a report never waits for the group's own thread. Thread-safe.
 */
final class MemberProgressReporter {
    private record View(GroupState state, List<GroupMember> members) {}

    /** A check that has found no old backlog. A check can read every partition. */
    private record PassedCheck(long generation, long millis) {}

    @Published private volatile @Nullable View view;
    @Published private volatile @Nullable PassedCheck lastCheck;

    /** Sets the stored state, which is null if the group is gone, and the local members. */
    void update(@Nullable GroupState state, Collection<GroupMember> members) {
        view = state == null ? null : new View(state, List.copyOf(members));
    }

    /** Returns the progress. Blocks, and throws until this node has seen the same generation. */
    MemberProgress report(MemberProgress.Question question, BacklogAgeChecker backlogs)
            throws IOException {
        View current = view;
        if (current == null || current.state.group().generation() != question.generation()) {
            throw new IOException("the group is being changed");
        }
        MemberProgress progress = MemberProgress.NONE;
        PassedCheck passed = lastCheck;
        long nowMillis = backlogs.nowMillis();
        boolean isCheckDue =
                passed == null
                        || passed.generation != question.generation()
                        || Math.abs(nowMillis - passed.millis) >= backlogs.precisionMillis();
        for (GroupMember member : current.members) {
            Map<Integer, Long> checkpoints = member.checkpoints(question.generation());
            boolean isBehind =
                    isCheckDue
                            && !progress.isBehind()
                            && backlogs.isOld(current.state, member.id(), checkpoints);
            progress = progress.and(progressOf(member, question, checkpoints, isBehind, backlogs));
        }
        if (isCheckDue && !progress.isBehind()) {
            lastCheck = new PassedCheck(question.generation(), nowMillis);
        }
        return progress;
    }

    private static MemberProgress progressOf(
            GroupMember member,
            MemberProgress.Question question,
            Map<Integer, Long> checkpoints,
            boolean isBehind,
            BacklogAgeChecker backlogs) {
        int id = question.partitionId();
        long generation = question.generation();
        boolean hasRetry =
                member.unacknowledgedRetries(generation).stream()
                        .map(RetriedEvent::progress)
                        .anyMatch(each ->
                                each.partitionId() == id
                                        && each.stream().equals(question.stream()));
        long inFlightEnd =
                backlogs.isStuck(member)
                        ? member.firstUnacknowledgedEnd(id)
                        : member.unacknowledgedEvents(generation).ends().getOrDefault(id, 0L);
        return new MemberProgress(
                checkpoints.getOrDefault(id, 0L),
                inFlightEnd,
                hasRetry || member.holdRequest().heldStreamsOf(id).contains(question.stream()),
                member.hasAcknowledged(generation),
                isBehind);
    }
}
