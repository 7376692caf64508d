package io.sierra.consumers.groups;

import io.sierra.cluster.Node;
import io.sierra.consumers.groups.UnacknowledgedEventFinder.Demand;
import io.sierra.consumers.groups.state.MemberState;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.state.KnownPartitionEndsCheck;
import io.sierra.server.state.StreamListCursor;
import io.sierra.storage.read.ListedStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds the consumer groups that have yet to acknowledge some of a stream's oldest events, for one
 * trim. It reads stored states, so any node gives the same answer. The first lookup loads every
 * group, and later lookups reload only the groups that lag. Not thread-safe.
 */
public final class LaggingGroupFinder {
    private static final int PAGE_GROUPS = 1_000;

    /** How long one lookup waits for the checkpoints of all groups. */
    private static final long CHECKPOINT_TIMEOUT_MILLIS = 500;

    private final GroupManager groups;
    private final Node node;
    private final MemberLivenessChecker liveness;
    private final UnacknowledgedEventFinder events;

    /** Null before the first lookup. */
    private @Nullable List<Candidate> candidates;

    /** Why it is uncertain which events a group needs. */
    public enum Uncertainty {
        FILTER_ON_TRIAL,
        STATE_EXCEEDS_HEAP,
        STATE_UNUSABLE
    }

    /**
     * A group that needs an event, or may need one.
     *
     * @param checkpointDelay how long it can take until this node sees an acknowledgement
     */
    public record LaggingGroup(
            String name, Duration checkpointDelay, @Nullable Uncertainty uncertainty) {}

    LaggingGroupFinder(
            GroupManager groups,
            MemberLivenessChecker liveness,
            StreamId streamId,
            PartitionKey key) {
        this.groups = groups;
        this.node = groups.node();
        this.liveness = liveness;
        this.events = new UnacknowledgedEventFinder(node, streamId, key);
    }

    /**
     * Returns the groups that need an event up to and including a version, by name. Blocks. The
     * first lookup fails if any partition is unavailable, because that partition may hold a group.
     */
    public List<LaggingGroup> find(long lastVersion) throws GroupException, IOException {
        if (candidates == null) {
            candidates = loadCandidates();
        }
        List<Candidate> suspects = laggingOf(candidates, lastVersion);
        if (suspects.isEmpty()) {
            return List.of();
        }
        storeAcknowledgements(suspects);
        GroupStateStream.awaitBarrier(
                node, suspects.stream().mapToInt(each -> each.partitionId).distinct().toArray());
        for (Candidate suspect : suspects) {
            suspect.load();
        }
        return laggingOf(suspects, lastVersion).stream().map(Candidate::describe).toList();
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

    private static List<Candidate> laggingOf(List<Candidate> checked, long lastVersion)
            throws IOException {
        List<Candidate> lagging = new ArrayList<>();
        for (Candidate group : checked) {
            if (group.lags(lastVersion)) {
                lagging.add(group);
            }
        }
        return lagging;
    }

    /** Stores the acknowledgements that the members on this node have only in memory so far. */
    private void storeAcknowledgements(List<Candidate> suspects) {
        CompletableFuture<?>[] checkpoints =
                suspects.stream()
                        .map(Candidate::storeAcknowledgement)
                        .toArray(CompletableFuture<?>[]::new);
        CompletableFuture.allOf(checkpoints)
                .completeOnTimeout(null, CHECKPOINT_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .join();
    }

    private boolean isRemote(MemberState member) {
        return !liveness.isHere(member) && liveness.isUp(member);
    }

    /** A group that may need events of the stream. Holds no complete state, which can be large. */
    private final class Candidate {
        private final StreamId stateId;
        private final int partitionId;
        private List<Demand> demands = List.of();
        private boolean hasRemoteMembers;
        private @Nullable Uncertainty uncertainty;

        /** The group needs no event before this version. */
        private long firstUnchecked;

        /** The partition sequence of an event that the group needed at the last check. */
        private OptionalLong needed = OptionalLong.empty();

        Candidate(StreamId stateId) {
            this.stateId = stateId;
            this.partitionId = node.partitioning().partitionOf(stateId.defaultPartitionKey());
        }

        void load() throws IOException {
            GroupStateStream stream = groups.stateOf(stateId);
            stream.refresh();
            GroupState state = stream.stored().state();
            demands = state == null ? List.of() : events.demandsOf(state);
            hasRemoteMembers =
                    state != null
                            && state.group().members().stream()
                                    .anyMatch(LaggingGroupFinder.this::isRemote);
            uncertainty = uncertaintyOf(stream);
        }

        private static @Nullable Uncertainty uncertaintyOf(GroupStateStream stream) {
            return switch (stream.stored().form()) {
                case COMPLETE, INCREMENTAL ->
                        stream.options().isOnTrial() ? Uncertainty.FILTER_ON_TRIAL : null;
                case TOO_MANY_STREAMS -> Uncertainty.STATE_EXCEEDS_HEAP;
                case TEXT_TOO_LARGE, SNAPSHOT_LOST -> Uncertainty.STATE_UNUSABLE;
            };
        }

        private boolean isLoaded() {
            return uncertainty == null || uncertainty == Uncertainty.FILTER_ON_TRIAL;
        }

        boolean matchesStream() {
            return !isLoaded() || !demands.isEmpty();
        }

        /** Checks the state of the last {@link #load}. */
        boolean lags(long lastVersion) throws IOException {
            needed = events.find(demands, firstUnchecked, lastVersion);
            if (needed.isPresent() || !isLoaded()) {
                return true;
            }
            firstUnchecked = lastVersion + 1;
            return false;
        }

        CompletableFuture<Void> storeAcknowledgement() {
            return needed.isEmpty()
                    ? CompletableFuture.completedFuture(null)
                    : groups.storeAcknowledgement(name(), events.partitionId(), needed.getAsLong());
        }

        LaggingGroup describe() {
            Duration delay =
                    hasRemoteMembers ? LocalGroupCoordinator.CHECKPOINT_INTERVAL : Duration.ZERO;
            return new LaggingGroup(name(), delay, uncertainty);
        }

        private String name() {
            return GroupStateStream.nameOf(stateId);
        }
    }
}
