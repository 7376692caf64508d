package io.sierra.server.commands.events;

import io.sierra.consumers.groups.GroupException;
import io.sierra.consumers.groups.GroupManager;
import io.sierra.consumers.groups.LaggingGroupFinder;
import io.sierra.consumers.groups.LaggingGroupFinder.LaggingGroup;
import io.sierra.consumers.groups.LaggingGroupFinder.Uncertainty;
import io.sierra.consumers.streamgroups.StreamGroupManager;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.SnapshotStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.protocol.id.TextExcerpt;
import io.sierra.server.access.User;
import io.sierra.server.commands.CommandDispatcher;
import io.sierra.server.commands.GroupCommandSupport;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.state.ConsumerClock;
import io.sierra.storage.read.NewTombstone;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one {@code ETRIM} from removing events that a consumer group has yet to acknowledge. It
 * waits briefly for such groups, and then fails. A tombstone names its last version, so an event
 * that is appended after the check is not removed.
 */
final class TrimGroupGuard {
    /** The wait for a group, in addition to the time that another node takes to store its state. */
    private static final Duration WAIT = Duration.ofSeconds(1);

    private static final Duration FIRST_PAUSE = Duration.ofMillis(5);
    private static final Duration MAX_PAUSE = Duration.ofMillis(200);
    private static final int MAX_NAMED_GROUPS = 10;

    private final ConsumerClock clock;
    private final LaggingGroupFinder groups;
    private final StreamGroupManager streamGroups;
    private final @Nullable User limits;
    private final StreamId streamId;
    private final PartitionKey key;
    private final long startNanos;

    private Duration pause = FIRST_PAUSE;

    /** A group of either kind. The user may know its name only if it is visible. */
    private record Group(
            String name,
            boolean isVisible,
            Duration checkpointDelay,
            @Nullable Uncertainty uncertainty) {}

    TrimGroupGuard(CommandDispatcher client, @Nullable User limits, EventDeletionRequest trim) {
        this.clock = client.commands().groups().clock();
        this.groups = client.commands().groups().newLaggingGroupFinder(trim.streamId(), trim.key());
        this.streamGroups = client.commands().streamGroups();
        this.limits = limits;
        this.streamId = trim.streamId();
        this.key = trim.key();
        this.startNanos = clock.nanoTime();
    }

    /** Returns false for snapshots and checkpoints, which clients trim automatically. */
    static boolean protects(StreamId streamId) {
        String id = streamId.toString();
        return !SnapshotStreams.isSnapshotStream(id) && !SystemStreamKind.isReserved(id);
    }

    /** Returns a maker whose tombstones cover only events that no group needs. */
    EventDeletionRequest.Maker guard(EventDeletionRequest.Maker maker) {
        return (reader, partitionId, watermark, user) -> {
            NewTombstone tombstone = maker.createTombstone(reader, partitionId, watermark, user);
            while (tombstone != null && tombstone.eventCount() > 0) {
                List<Group> lagging = findLagging(tombstone.lastVersion());
                if (lagging.isEmpty()) {
                    break;
                }
                pauseOrFail(lagging);
                // A deletion must also cover the snapshots that were stored during the pause.
                tombstone =
                        maker.createTombstone(
                                reader, partitionId, reader.watermark(partitionId), user);
            }
            return tombstone;
        };
    }

    private List<Group> findLagging(long lastVersion) {
        List<Group> lagging = new ArrayList<>();
        try {
            for (LaggingGroup group : groups.find(lastVersion)) {
                boolean isVisible = mayRead(GroupManager.stateStreamOf(group.name()));
                lagging.add(
                        new Group(
                                group.name(),
                                isVisible,
                                group.checkpointDelay(),
                                group.uncertainty()));
            }
            for (String name : streamGroups.groupsWithUnackedEntries(streamId, key, lastVersion)) {
                lagging.add(
                        new Group(name, mayRead(streamId), Duration.ZERO, /* uncertainty= */ null));
            }
        } catch (GroupException | IOException | CommandRejectedException e) {
            throw new CommandRejectedException(
                    GroupCommandSupport.toCommandError(e).errorReply()
                            + "; ETRIM cannot check the consumer groups, add FORCE to trim anyway");
        }
        return lagging;
    }

    private boolean mayRead(StreamId stream) {
        return limits == null || limits.mayRead(stream);
    }

    private void pauseOrFail(List<Group> lagging) {
        // All groups must catch up, so the first one whose time is over decides.
        Duration delay = Collections.min(lagging.stream().map(Group::checkpointDelay).toList());
        if (clock.nanoTime() - startNanos >= WAIT.plus(delay).toNanos()) {
            throw rejection(lagging);
        }
        clock.sleep(pause);
        pause = Collections.min(List.of(pause.multipliedBy(2), MAX_PAUSE));
    }

    /** Reports an uncertain group first, because a later attempt may fail for it again. */
    private CommandRejectedException rejection(List<Group> lagging) {
        for (Group group : lagging) {
            Uncertainty uncertainty = group.uncertainty();
            if (uncertainty != null) {
                String name = group.isVisible() ? quote(group) : "that this user may not see";
                return new CommandRejectedException(
                        "UNACKED the consumer group %s may need the events that this trim would remove, because %s, or add FORCE to remove the events anyway"
                                .formatted(name, explain(uncertainty)));
            }
        }
        return new CommandRejectedException(
                "UNACKED consumer groups have yet to acknowledge events of stream %s that this trim would remove: %s. Try again later, delete unused groups, or add FORCE to remove the events anyway"
                        .formatted(streamId, describe(lagging)));
    }

    private static String explain(Uncertainty uncertainty) {
        return switch (uncertainty) {
            case FILTER_ON_TRIAL ->
                    "its filter was changed without a higher FILTERVERSION. Run a member until it"
                            + " acknowledges an event or a minute has passed, delete the group with"
                            + " EGROUP <group> DELETE";
            case STATE_EXCEEDS_HEAP ->
                    "it has too many parked and delayed streams for this node to load. Raise"
                            + " SIERRA_HEAP";
            case STATE_UNUSABLE ->
                    "its state is lost or too large to load. Delete the group with EGROUP <group>"
                            + " DELETE";
        };
    }

    private static String quote(Group group) {
        return "'" + TextExcerpt.of(group.name()) + "'";
    }

    private static String describe(List<Group> lagging) {
        List<String> names =
                lagging.stream()
                        .filter(Group::isVisible)
                        .limit(MAX_NAMED_GROUPS)
                        .map(TrimGroupGuard::quote)
                        .toList();
        int unnamed = lagging.size() - names.size();
        if (names.isEmpty()) {
            return unnamed + " that this user may not see";
        }
        return String.join(", ", names) + (unnamed == 0 ? "" : " and " + unnamed + " more");
    }
}
