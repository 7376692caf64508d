package io.sierra.server.groups;

import io.sierra.server.groups.internal.FilterOptions;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/**
 * The part of a group's stored state that needs cluster protocol 8, because older nodes drop it.
 *
 * @param isUnstarted true until the first member or a reset chooses the checkpoints
 * @param backoffMillis the first delay of the {@link RedeliveryBackoff}
 * @param extensions the latest request for more time, by member id
 */
record GroupOptions(
        FilterOptions filter,
        boolean isUnstarted,
        long backoffMillis,
        Map<String, Extension> extensions) {
    static final GroupOptions DEFAULT =
            new GroupOptions(
                    FilterOptions.NONE,
                    /* isUnstarted= */ false,
                    Groups.DEFAULT_BACKOFF_MILLIS,
                    Map.of());

    /** A duration, so that clocks need not agree. The state's version identifies the request. */
    record Extension(long version, long millis) {}

    GroupOptions startedWith(FilterOptions newFilter) {
        return new GroupOptions(newFilter, /* isUnstarted= */ false, backoffMillis, extensions);
    }

    GroupOptions withBackoff(long millis, boolean isNewGroup) {
        return new GroupOptions(filter, isUnstarted || isNewGroup, millis, extensions);
    }

    GroupOptions with(UUID member, Extension extension, Group group) {
        Map<String, Extension> more = new HashMap<>(extensions);
        more.keySet()
                .retainAll(group.members().stream().map(each -> each.id().toString()).toList());
        more.put(member.toString(), extension);
        return new GroupOptions(filter, isUnstarted, backoffMillis, more);
    }
}
