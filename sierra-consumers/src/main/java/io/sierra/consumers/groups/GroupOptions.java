package io.sierra.consumers.groups;

import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.FilterOptions;
import io.sierra.consumers.groups.state.GroupFilter;
import io.sierra.consumers.groups.state.GroupProblemReport;
import io.sierra.consumers.groups.state.RedeliveryBackoff;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The stored state of a consumer group apart from its members and checkpoints, such as the retry
 * backoff, the version and history of its filter, and its members' timeout extensions.
 *
 * @param isUnstarted true until the first member or a reset chooses the checkpoints
 * @param startMillis when the checkpoints were chosen. The group receives the events of later trims
 *     until compaction. 0 if a release before 0.12.0 has stored the group
 * @param backoffMillis the first delay of the {@link RedeliveryBackoff}
 * @param extensions the latest request for more time, by member id
 * @param trial null if the filter is established; see {@link FilterChangeGuard}
 * @param rewind null if the group has seen no loss of events
 */
record GroupOptions(
        FilterOptions filter,
        boolean isUnstarted,
        long startMillis,
        long backoffMillis,
        Map<String, Extension> extensions,
        FilterRollbackHistory history,
        @Nullable Trial trial,
        GroupProblemReport.@Nullable Rewind rewind) {
    static final GroupOptions DEFAULT =
            new GroupOptions(
                    FilterOptions.NONE,
                    /* isUnstarted= */ false,
                    /* startMillis= */ 0,
                    GroupManager.DEFAULT_BACKOFF_MILLIS,
                    Map.of(),
                    FilterRollbackHistory.NONE,
                    /* trial= */ null,
                    /* rewind= */ null);

    /** A duration, so that clocks need not agree. The state's version identifies the request. */
    record Extension(long version, long millis) {}

    /**
     * The time in which a changed filter is not yet established.
     *
     * @param replaced the last established filter; selects all events if that filter is unknown
     */
    record Trial(long startMillis, GroupFilter replaced) {}

    /**
     * Returns the start for checkpoints that are chosen next. It is compared with the timestamps of
     * tombstones, and so comes from the system clock. It lies in a new millisecond, because a trim
     * in the millisecond of the start counts as later.
     */
    static long newStartMillis() {
        try {
            Thread.sleep(1);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        return System.currentTimeMillis();
    }

    GroupOptions startedWith(FilterOptions newFilter) {
        return new GroupOptions(
                newFilter,
                /* isUnstarted= */ false,
                startMillis,
                backoffMillis,
                extensions,
                history,
                trial,
                rewind);
    }

    GroupOptions withStart(long millis) {
        return new GroupOptions(
                filter, isUnstarted, millis, backoffMillis, extensions, history, trial, rewind);
    }

    GroupOptions withBackoff(long millis, boolean isNewGroup) {
        return new GroupOptions(
                filter,
                isUnstarted || isNewGroup,
                startMillis,
                millis,
                extensions,
                history,
                trial,
                rewind);
    }

    GroupOptions with(UUID member, Extension extension, ConsumerGroup group) {
        Map<String, Extension> more = new HashMap<>(extensions);
        more.keySet()
                .retainAll(group.members().stream().map(each -> each.id().toString()).toList());
        more.put(member.toString(), extension);
        return new GroupOptions(
                filter, isUnstarted, startMillis, backoffMillis, more, history, trial, rewind);
    }

    GroupOptions with(FilterRollbackHistory newHistory) {
        return new GroupOptions(
                filter,
                isUnstarted,
                startMillis,
                backoffMillis,
                extensions,
                newHistory,
                trial,
                rewind);
    }

    GroupOptions withTrial(@Nullable Trial newTrial) {
        return new GroupOptions(
                filter,
                isUnstarted,
                startMillis,
                backoffMillis,
                extensions,
                history,
                newTrial,
                rewind);
    }

    GroupOptions withRewind(GroupProblemReport.@Nullable Rewind newRewind) {
        return new GroupOptions(
                filter,
                isUnstarted,
                startMillis,
                backoffMillis,
                extensions,
                history,
                trial,
                newRewind);
    }

    boolean isOnTrial() {
        return trial != null;
    }
}
