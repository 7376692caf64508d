package io.sierra.server.commands.events;

import io.sierra.consumers.groups.GroupException;
import io.sierra.consumers.groups.GroupManager;
import io.sierra.consumers.groups.LaggingGroupFinder;
import io.sierra.consumers.groups.LaggingGroupFinder.Cause;
import io.sierra.consumers.groups.LaggingGroupFinder.LaggingGroup;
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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one {@code ETRIM} from removing events that a consumer group could miss. It waits briefly
 * for such groups, and then fails. A tombstone names its last version, so an event that is appended
 * after the check is not removed.
 */
final class TrimGroupGuard {
    /** The wait for a group, in addition to the time that an acknowledgement can take. */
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

    /**
     * A group of either kind. The user may know its name only if it is visible.
     *
     * @param cause null for a group of {@code XREADGROUP}, which never receives trimmed entries
     */
    private record Group(String name, boolean isVisible, @Nullable Cause cause) {
        Duration waitLimit() {
            return cause == null ? WAIT : WAIT.plus(cause.acknowledgementDelay());
        }
    }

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

    /** Returns a maker whose tombstones cover only events that no group can miss. */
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
                lagging.add(new Group(group.name(), isVisible, group.cause()));
            }
            for (String name : streamGroups.groupsWithUnackedEntries(streamId, key, lastVersion)) {
                lagging.add(new Group(name, mayRead(streamId), /* cause= */ null));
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
        Duration limit = Collections.min(lagging.stream().map(Group::waitLimit).toList());
        if (clock.nanoTime() - startNanos >= limit.toNanos()) {
            throw rejection(lagging);
        }
        clock.sleep(pause);
        pause = Collections.min(List.of(pause.multipliedBy(2), MAX_PAUSE));
    }

    /** Names the groups by cause, each with its remedy. */
    private CommandRejectedException rejection(List<Group> lagging) {
        Map<String, List<Group>> byExplanation = new LinkedHashMap<>();
        for (Group group : lagging) {
            byExplanation
                    .computeIfAbsent(explain(group.cause()), _ -> new ArrayList<>())
                    .add(group);
        }
        String causes =
                byExplanation.entrySet().stream()
                        .map(each -> each.getKey().formatted(describe(each.getValue())))
                        .collect(Collectors.joining(". "));
        return new CommandRejectedException(
                "UNACKED consumer groups could miss events of stream %s that this trim would remove. %s. To trim anyway, add FORCE"
                        .formatted(streamId, causes));
    }

    /** Returns a format string for the names of the groups. */
    private static String explain(@Nullable Cause cause) {
        return switch (cause) {
            case null ->
                    "Entries are undelivered or pending in %s: try again after XACK, or remove an"
                            + " unused group with XGROUP DESTROY";
            case NO_MEMBER ->
                    "No member is running in %s: start one, or remove an unused group with EGROUP"
                            + " <group> DELETE";
            case PARKED ->
                    "The stream is parked in %s: resume it with EGROUP <group> RETRY <stream> or"
                            + " EGROUP <group> SKIP <stream>";
            case DELAYED ->
                    "The stream waits for a retry in %s: try again after that retry, or start it"
                            + " with EGROUP <group> RETRY <stream>";
            case OLD_BACKLOG ->
                    "The backlog of %s is older than half of erase.delay_ms: try again once it is"
                            + " handled, or raise erase.delay_ms";
            case NO_REPORT ->
                    "A node has not reported the progress of its members of %s: try again";
            case OLD_RELEASE ->
                    "Events are unacknowledged in %s, and delivering them after a trim needs"
                        + " SierraDB 0.12.0 on every node: try again later, or finish the upgrade";
            case DISPOSABLE_STREAM ->
                    "Events are unacknowledged in %s, and receipts and system streams are never"
                            + " delivered after a trim: try again later";
            case FILTER_ON_TRIAL ->
                    "The filter of %s was changed without a higher FILTERVERSION: run a member"
                            + " until it acknowledges an event or a minute has passed";
            case FILTER_ROLLED_BACK ->
                    "The filter of %s is rolled back, and only its newer version selects the"
                            + " events: run that FILTERVERSION again";
            case STATE_EXCEEDS_HEAP ->
                    "The state of %s has too many parked and delayed streams for this node to load:"
                            + " raise SIERRA_HEAP";
            case STATE_UNUSABLE ->
                    "The state of %s is lost or too large to load: remove the group with EGROUP"
                            + " <group> DELETE";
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
            return (unnamed == 1 ? "a group" : unnamed + " groups") + " that this user may not see";
        }
        return String.join(", ", names) + (unnamed == 0 ? "" : " and " + unnamed + " more");
    }
}
