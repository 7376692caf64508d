package io.sierra.server.groups;

import io.sierra.server.groups.internal.ConsumerGroup;
import io.sierra.server.groups.internal.FilterOptions;
import io.sierra.server.groups.internal.GroupReport;
import io.sierra.server.groups.internal.RedeliveryBackoff;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The part of a group's stored state that older nodes drop. The history needs cluster protocol 9,
 * and the other fields need protocol 8.
 *
 * @param isUnstarted true until the first member or a reset chooses the checkpoints
 * @param backoffMillis the first delay of the {@link RedeliveryBackoff}
 * @param extensions the latest request for more time, by member id
 * @param trialStartMillis when the {@link FilterTrial} started; 0 if the filter is established
 * @param rewind null if the group has seen no loss of events
 */
record GroupOptions(
        FilterOptions filter,
        boolean isUnstarted,
        long backoffMillis,
        Map<String, Extension> extensions,
        FilterHistory history,
        long trialStartMillis,
        GroupReport.@Nullable Rewind rewind) {
    static final GroupOptions DEFAULT =
            new GroupOptions(
                    FilterOptions.NONE,
                    /* isUnstarted= */ false,
                    Groups.DEFAULT_BACKOFF_MILLIS,
                    Map.of(),
                    FilterHistory.NONE,
                    /* trialStartMillis= */ 0,
                    /* rewind= */ null);

    /** A duration, so that clocks need not agree. The state's version identifies the request. */
    record Extension(long version, long millis) {}

    GroupOptions startedWith(FilterOptions newFilter) {
        return new GroupOptions(
                newFilter,
                /* isUnstarted= */ false,
                backoffMillis,
                extensions,
                history,
                trialStartMillis,
                rewind);
    }

    GroupOptions withBackoff(long millis, boolean isNewGroup) {
        return new GroupOptions(
                filter,
                isUnstarted || isNewGroup,
                millis,
                extensions,
                history,
                trialStartMillis,
                rewind);
    }

    GroupOptions with(UUID member, Extension extension, ConsumerGroup group) {
        Map<String, Extension> more = new HashMap<>(extensions);
        more.keySet()
                .retainAll(group.members().stream().map(each -> each.id().toString()).toList());
        more.put(member.toString(), extension);
        return new GroupOptions(
                filter, isUnstarted, backoffMillis, more, history, trialStartMillis, rewind);
    }

    GroupOptions with(FilterHistory newHistory) {
        return new GroupOptions(
                filter,
                isUnstarted,
                backoffMillis,
                extensions,
                newHistory,
                trialStartMillis,
                rewind);
    }

    GroupOptions withTrialStart(long millis) {
        return new GroupOptions(
                filter, isUnstarted, backoffMillis, extensions, history, millis, rewind);
    }

    GroupOptions withRewind(GroupReport.@Nullable Rewind newRewind) {
        return new GroupOptions(
                filter,
                isUnstarted,
                backoffMillis,
                extensions,
                history,
                trialStartMillis,
                newRewind);
    }

    boolean isOnTrial() {
        return trialStartMillis != 0;
    }
}
