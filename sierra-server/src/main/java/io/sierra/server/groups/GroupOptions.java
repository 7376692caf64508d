package io.sierra.server.groups;

import io.sierra.server.groups.internal.FilterOptions;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The part of a group's stored state that older nodes drop. The notes and the history need cluster
 * protocol 9, and the other fields need protocol 8.
 *
 * @param isUnstarted true until the first member or a reset chooses the checkpoints
 * @param backoffMillis the first delay of the {@link RedeliveryBackoff}
 * @param extensions the latest request for more time, by member id
 * @param notes by {@link RejectionNote#keyOf}
 * @param trialStartMillis when the {@link FilterTrial} started; 0 if the filter is established
 */
record GroupOptions(
        FilterOptions filter,
        boolean isUnstarted,
        long backoffMillis,
        Map<String, Extension> extensions,
        Map<String, RejectionNote> notes,
        FilterHistory history,
        long trialStartMillis) {
    static final GroupOptions DEFAULT =
            new GroupOptions(
                    FilterOptions.NONE,
                    /* isUnstarted= */ false,
                    Groups.DEFAULT_BACKOFF_MILLIS,
                    Map.of(),
                    Map.of(),
                    FilterHistory.NONE,
                    /* trialStartMillis= */ 0);

    /** A duration, so that clocks need not agree. The state's version identifies the request. */
    record Extension(long version, long millis) {}

    GroupOptions startedWith(FilterOptions newFilter) {
        return new GroupOptions(
                newFilter,
                /* isUnstarted= */ false,
                backoffMillis,
                extensions,
                notes,
                history,
                trialStartMillis);
    }

    GroupOptions withBackoff(long millis, boolean isNewGroup) {
        return new GroupOptions(
                filter,
                isUnstarted || isNewGroup,
                millis,
                extensions,
                notes,
                history,
                trialStartMillis);
    }

    GroupOptions with(UUID member, Extension extension, Group group) {
        Map<String, Extension> more = new HashMap<>(extensions);
        more.keySet()
                .retainAll(group.members().stream().map(each -> each.id().toString()).toList());
        more.put(member.toString(), extension);
        return new GroupOptions(
                filter, isUnstarted, backoffMillis, more, notes, history, trialStartMillis);
    }

    GroupOptions with(FilterHistory newHistory) {
        return new GroupOptions(
                filter,
                isUnstarted,
                backoffMillis,
                extensions,
                notes,
                newHistory,
                trialStartMillis);
    }

    GroupOptions withTrialStart(long millis) {
        return new GroupOptions(
                filter, isUnstarted, backoffMillis, extensions, notes, history, millis);
    }

    boolean isOnTrial() {
        return trialStartMillis != 0;
    }

    GroupOptions withNotes(Map<String, RejectionNote> newNotes) {
        return new GroupOptions(
                filter,
                isUnstarted,
                backoffMillis,
                extensions,
                newNotes,
                history,
                trialStartMillis);
    }

    @Nullable RejectionNote noteOf(int partitionId, AsideStream stream) {
        return notes.get(RejectionNote.keyOf(partitionId, stream));
    }

    /** Returns true if a parked stream has a delay that has passed at the given time. */
    boolean isDue(int partitionId, AsideStream stream, long nowMillis) {
        RejectionNote note = noteOf(partitionId, stream);
        return note != null && note.retryAtMillis() != 0 && note.retryAtMillis() <= nowMillis;
    }

    /** Drops the notes and the history that a state no longer needs. */
    GroupOptions neededBy(Group group) {
        Map<String, RejectionNote> kept = new HashMap<>();
        for (int id = 0; id < group.partitions().size(); id++) {
            for (AsideStream stream : group.partitions().get(id).aside().streams()) {
                kept.computeIfAbsent(RejectionNote.keyOf(id, stream), notes::get);
            }
        }
        return withNotes(kept).with(history.neededBy(group));
    }
}
