package io.sierra.server.groups;

import static io.sierra.storage.read.internal.EventViews.streamIdOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.internal.SystemStreamKind;
import io.sierra.server.groups.Group.Share;
import io.sierra.storage.read.EventView;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a rollback of a group's filter from losing the events that only the newer filter selects.
 * The rollback saves the checkpoints. The next filter returns to them, and skips the events that
 * the older filter has delivered in the meantime.
 *
 * @param saved the newer filter and its checkpoints; null unless the group is rolled back
 * @param rolledBackFrom the version of the newer filter; 0 unless the group is rolled back
 * @param passed the filters that ran after a rollback, each with the checkpoints that it reached
 */
record FilterHistory(@Nullable Group saved, long rolledBackFrom, List<Group> passed) {
    static final FilterHistory NONE = new FilterHistory(null, 0, List.of());

    /** Bounds the state. Forgetting a filter only delivers its events again. */
    private static final int MAX_PASSED = 3;

    /** Returns the history after another filter has replaced that of {@code outgoing}. */
    FilterHistory replacing(Group outgoing, long outgoingVersion, long version) {
        Group progress =
                new Group(
                        outgoing.filter(),
                        /* generation= */ 0,
                        List.of(),
                        outgoing.partitions().stream()
                                .map(share -> new Share(share.next(), null, share.aside()))
                                .toList());
        if (saved == null) {
            return version < outgoingVersion
                    ? new FilterHistory(progress, outgoingVersion, passed)
                    : this;
        }
        List<Group> more =
                new ArrayList<>(
                        passed.subList(Math.max(0, passed.size() + 1 - MAX_PASSED), passed.size()));
        more.add(progress);
        return new FilterHistory(saved, rolledBackFrom, more).reaching(version);
    }

    /** Ends the rollback if a filter version is at least that of the newer filter. */
    FilterHistory reaching(long version) {
        return version >= rolledBackFrom ? new FilterHistory(null, 0, passed) : this;
    }

    /** Returns a group without members to the saved checkpoints, if there are any. */
    Group rewound(Group group) {
        if (saved == null) {
            return group;
        }
        List<Share> shares = new ArrayList<>();
        for (Share old : saved.partitions()) {
            SetAside now = group.partitions().get(shares.size()).aside();
            List<AsideStream> streams =
                    old.aside().streams().stream()
                            .map(stream ->
                                    stream.isWaiting() && now.streams().contains(stream)
                                            ? stream
                                            : stream.with(AsideStream.State.DUE, stream.sequence()))
                            .toList();
            shares.add(
                    new Share(old.next(), null, new SetAside(now.round() + 1, 0, 0, 0, streams)));
        }
        return group.withShares(shares);
    }

    /** Returns true if a member has acknowledged the event under an earlier filter. */
    boolean hasHandled(EventView event) {
        for (Group earlier : passed) {
            Share share = earlier.partitions().get(event.partitionId());
            if (event.partitionSequence() < share.next()) {
                String stream = streamIdOf(event).toString();
                List<String> names = earlier.filter().names();
                // Which system streams a filter selects also depends on the kind of member.
                if (SystemStreamKind.of(stream) == null
                        && stream.startsWith(earlier.filter().streamPrefix())
                        && (names.isEmpty()
                                || names.contains(new String(event.storedName(), UTF_8)))
                        && !share.isOpen(stream, event.partitionSequence())) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Forgets the filters whose checkpoints the group has reached. */
    FilterHistory neededBy(Group group) {
        return saved != null
                ? this
                : new FilterHistory(
                        null, 0, passed.stream().filter(each -> isAhead(each, group)).toList());
    }

    private static boolean isAhead(Group earlier, Group group) {
        return IntStream.range(0, group.partitions().size())
                .anyMatch(id ->
                        earlier.partitions().get(id).next()
                                > group.partitions().get(id).firstOpen());
    }
}
