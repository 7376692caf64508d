package io.sierra.consumers.groups;

import io.sierra.cluster.Node;
import io.sierra.consumers.groups.StoredGroup.Form;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.state.KnownPartitionEndsCheck;
import io.sierra.server.state.StreamListCursor;
import io.sierra.storage.read.ListedStream;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

/**
 * Finds, among many streams, those with an event that a consumer group has yet to acknowledge,
 * whether or not the group is running. It reads stored states, so any node gives the same answer.
 * One lookup loads each group once, and holds one group at a time.
 */
public final class NeededStreamFinder {
    private static final int PAGE_GROUPS = 1_000;

    private final GroupManager groups;
    private final Node node;

    /** The events of a stream up to and including a version. */
    public record Events(StreamId streamId, PartitionKey key, long lastVersion) {}

    public NeededStreamFinder(GroupManager groups) {
        this.groups = groups;
        this.node = groups.node();
    }

    /**
     * Returns the needed streams, each with the name of a group that needs it. A group that cannot
     * be loaded needs every stream. Blocks, and fails if any partition is unavailable, because that
     * partition may hold a group.
     */
    public Map<Events, String> find(Collection<Events> streams) throws GroupException, IOException {
        GroupStateStream.awaitBarrier(node, node.partitionIds());
        KnownPartitionEndsCheck.requireAllOnline(node);
        Map<Events, String> needed = new HashMap<>();
        StreamListCursor states = new StreamListCursor(node, GroupStateStream.PREFIX, _ -> true);
        while (states.hasMore() && needed.size() < streams.size()) {
            for (ListedStream listed : states.next(PAGE_GROUPS)) {
                GroupStateStream group = groups.stateOf(listed.streamId());
                if (listed.partitionId() == group.partitionId()) {
                    addNeededBy(group, streams, needed);
                }
            }
        }
        return needed;
    }

    private void addNeededBy(
            GroupStateStream group, Collection<Events> streams, Map<Events, String> needed)
            throws IOException {
        group.refresh();
        for (Events events : streams) {
            if (!needed.containsKey(events) && needs(group, events)) {
                needed.put(events, GroupStateStream.nameOf(group.streamId()));
            }
        }
    }

    private boolean needs(GroupStateStream group, Events events) throws IOException {
        GroupState state = group.stored().state();
        if (state == null) {
            return group.isUnusable() || group.stored().form() == Form.TOO_MANY_STREAMS;
        }
        UnacknowledgedEventFinder finder =
                new UnacknowledgedEventFinder(node, events.streamId(), events.key());
        for (UnacknowledgedEventFinder.Demand demand : finder.demandsOf(state)) {
            if (finder.needsEvent(demand, /* firstVersion= */ 0, events.lastVersion())) {
                return true;
            }
        }
        return false;
    }
}
