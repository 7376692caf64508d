package io.sierra.consumers.groups;

import io.sierra.cluster.Node;
import io.sierra.consumers.groups.UnacknowledgedEventFinder.Demand;
import io.sierra.consumers.groups.UnacknowledgedEventFinder.Filter;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.MemberState;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.state.KnownPartitionEndsCheck;
import io.sierra.server.state.StreamListCursor;
import io.sierra.storage.erase.DisposableStreams;
import io.sierra.storage.read.ListedStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the consumer groups that could miss some of a stream's oldest events if one trim removed
 * them. A group still receives trimmed events until compaction, so a group that needs an event
 * blocks the trim only for a {@link Cause}. The first lookup loads every group, and later lookups
 * reload only the groups that need an event. Not thread-safe.
 */
public final class LaggingGroupFinder {
    private static final Logger LOG = LoggerFactory.getLogger(LaggingGroupFinder.class);

    private static final int PAGE_GROUPS = 1_000;

    private final GroupManager groups;
    private final Node node;
    private final MemberLivenessChecker liveness;
    private final StreamId streamId;
    private final UnacknowledgedEventFinder events;

    /** Null before the first lookup. */
    private @Nullable List<Candidate> candidates;

    /** Why a group may not receive an event before compaction. */
    public enum Cause {
        STATE_UNUSABLE,
        STATE_EXCEEDS_HEAP,
        /** Only a newer filter, which is rolled back, selects the event. */
        FILTER_ROLLED_BACK,
        /** Only the filter that one on trial has replaced selects the event. */
        FILTER_ON_TRIAL,
        NO_MEMBER,
        PARKED,
        DELAYED,
        /** Some node has yet to confirm the protocol in which trims are deliverable. */
        OLD_RELEASE,
        /** No trim of this kind of stream is deliverable. */
        DISPOSABLE_STREAM,
        /** See {@link BacklogAgeChecker}. */
        OLD_BACKLOG,
        /** The node of a live member has not reported that member's progress. */
        NO_REPORT;

        /** Returns how long an acknowledgement can take to end this cause. */
        public Duration acknowledgementDelay() {
            return this == OLD_RELEASE || this == DISPOSABLE_STREAM
                    ? LocalGroupCoordinator.CHECKPOINT_INTERVAL
                    : Duration.ZERO;
        }
    }

    /** A group that blocks the trim. */
    public record LaggingGroup(String name, Cause cause) {}

    LaggingGroupFinder(
            GroupManager groups,
            MemberLivenessChecker liveness,
            StreamId streamId,
            PartitionKey key) {
        this.groups = groups;
        this.node = groups.node();
        this.liveness = liveness;
        this.streamId = streamId;
        this.events = new UnacknowledgedEventFinder(node, streamId, key);
    }

    /**
     * Returns the groups that block a trim up to and including a version, by name. Blocks. The
     * first lookup fails if any partition is unavailable, because that partition may hold a group.
     */
    public List<LaggingGroup> find(long lastVersion) throws GroupException, IOException {
        if (candidates == null) {
            candidates = loadCandidates();
        } else {
            reloadSuspects(candidates, lastVersion);
        }
        List<LaggingGroup> lagging = new ArrayList<>();
        for (Candidate group : candidates) {
            Cause cause = group.check(lastVersion);
            if (cause != null) {
                lagging.add(new LaggingGroup(group.name, cause));
            }
        }
        return lagging;
    }

    private List<Candidate> loadCandidates() throws GroupException, IOException {
        GroupStateStream.awaitBarrier(node, node.partitionIds());
        KnownPartitionEndsCheck.requireAllOnline(node);
        List<Candidate> matching = new ArrayList<>();
        StreamListCursor streams = new StreamListCursor(node, GroupStateStream.PREFIX, _ -> true);
        while (streams.hasMore()) {
            for (ListedStream listed : streams.next(PAGE_GROUPS)) {
                Candidate group = new Candidate(listed.streamId());
                if (listed.partitionId() == group.partitionId) {
                    group.load();
                    if (group.matchesStream()) {
                        matching.add(group);
                    }
                }
            }
        }
        return matching;
    }

    /** Reloads the groups that need an event according to the state that was loaded last. */
    private void reloadSuspects(List<Candidate> loaded, long lastVersion)
            throws GroupException, IOException {
        List<Candidate> suspects = new ArrayList<>();
        for (Candidate group : loaded) {
            if (group.loadProblem != null || !group.openDemands(lastVersion).isEmpty()) {
                suspects.add(group);
            }
        }
        if (!suspects.isEmpty()) {
            GroupStateStream.awaitBarrier(
                    node,
                    suspects.stream().mapToInt(each -> each.partitionId).distinct().toArray());
        }
        for (Candidate suspect : suspects) {
            suspect.load();
        }
    }

    /** A group that may need events of the stream. Holds no complete state, which can be large. */
    private final class Candidate {
        private final StreamId stateId;
        private final String name;
        private final int partitionId;
        private List<Demand> demands = List.of();
        private List<MemberState> members = List.of();
        private long generation;
        private long startMillis;
        private @Nullable Cause loadProblem;

        /** The group needs no event before this version. */
        private long firstUnchecked;

        Candidate(StreamId stateId) {
            this.stateId = stateId;
            this.name = GroupStateStream.nameOf(stateId);
            this.partitionId = node.partitioning().partitionOf(stateId.defaultPartitionKey());
        }

        void load() throws IOException {
            GroupStateStream stream = groups.stateOf(stateId);
            stream.refresh();
            GroupState state = stream.stored().state();
            demands = state == null ? List.of() : events.demandsOf(state);
            members = state == null ? List.of() : state.group().members();
            generation = state == null ? 0 : state.group().generation();
            startMillis = stream.options().startMillis();
            loadProblem =
                    switch (stream.stored().form()) {
                        case COMPLETE, INCREMENTAL -> null;
                        case TOO_MANY_STREAMS -> Cause.STATE_EXCEEDS_HEAP;
                        case TEXT_TOO_LARGE, SNAPSHOT_LOST -> Cause.STATE_UNUSABLE;
                    };
        }

        boolean matchesStream() {
            return loadProblem != null || !demands.isEmpty();
        }

        /** Returns the demands of the last {@link #load} for an event up to a version. */
        Map<Filter, Demand> openDemands(long lastVersion) throws IOException {
            Map<Filter, Demand> open = new EnumMap<>(Filter.class);
            for (Demand demand : demands) {
                if (isOpen(demand, lastVersion)) {
                    open.put(demand.filter(), demand);
                }
            }
            if (open.isEmpty()) {
                firstUnchecked = lastVersion + 1;
            }
            return open;
        }

        private boolean isOpen(Demand demand, long lastVersion) throws IOException {
            return events.needsEvent(demand, firstUnchecked, lastVersion);
        }

        /** Returns why the group blocks the trim, or null. */
        @Nullable Cause check(long lastVersion) throws IOException {
            if (loadProblem != null) {
                return loadProblem;
            }
            Map<Filter, Demand> open = openDemands(lastVersion);
            if (open.isEmpty()) {
                return null;
            }
            if (open.containsKey(Filter.ROLLED_BACK)) {
                return Cause.FILTER_ROLLED_BACK;
            }
            List<MemberState> live = liveness.liveAmong(members);
            Demand current = open.get(Filter.CURRENT);
            Cause stored = storedCause(current, live);
            if (stored != null) {
                return current == null ? Cause.FILTER_ON_TRIAL : stored;
            }
            MemberProgress progress = progressOf(live);
            if (progress == null) {
                return Cause.NO_REPORT;
            }
            boolean isOnTrial = open.containsKey(Filter.REPLACED) && !progress.hasAcknowledged();
            boolean isBehind =
                    progress.isBehind()
                            && current != null
                            && isOpen(current.after(progress.checkpoint()), lastVersion);
            if ((!isOnTrial && !isBehind) || isBeingHandled(progress)) {
                return null;
            }
            return isOnTrial ? Cause.FILTER_ON_TRIAL : Cause.OLD_BACKLOG;
        }

        /** Returns a cause that does not depend on the progress of the members, or null. */
        private @Nullable Cause storedCause(@Nullable Demand current, List<MemberState> live) {
            FailedStream failed = current == null ? null : failureIn(current);
            if (live.isEmpty()) {
                return Cause.NO_MEMBER;
            }
            if (failed != null && failed.state().isParked()) {
                return Cause.PARKED;
            }
            if (failed != null
                    && failed.state() == FailedStream.State.DELAYED
                    && failed.dueMillis() > groups.clock().millis()) {
                return Cause.DELAYED;
            }
            if (DisposableStreams.isDisposable(streamId)) {
                return Cause.DISPOSABLE_STREAM;
            }
            return node.deliversTrims() ? null : Cause.OLD_RELEASE;
        }

        private @Nullable FailedStream failureIn(Demand demand) {
            return demand.partition().failedStreams().find(streamId.toString());
        }

        /** Asks the nodes of some members; returns null if one of them gives no answer. */
        private @Nullable MemberProgress progressOf(List<MemberState> live) {
            var question =
                    new MemberProgress.Question(
                            name, generation, events.partitionId(), streamId.toString());
            MemberProgress progress = MemberProgress.NONE;
            try {
                for (int index : live.stream().mapToInt(MemberState::node).distinct().toArray()) {
                    progress = progress.and(groups.progressOn(index, question));
                }
            } catch (IOException e) {
                LOG.debug("{}: cannot check the progress of the members", stateId, e);
                return null;
            }
            return progress;
        }

        /**
         * Returns true if a member holds the stream, or has any of its events in flight. The events
         * of a failed stream are in flight only as retries.
         */
        private boolean isBeingHandled(MemberProgress progress) throws IOException {
            Demand first = demands.getFirst();
            return progress.holdsStream()
                    || (first.filter() == Filter.CURRENT
                            && failureIn(first) == null
                            && events.needsEventBefore(
                                    progress.inFlightEnd(),
                                    first.after(progress.checkpoint()),
                                    startMillis));
        }
    }
}
