package io.sierra.consumers.groups;

import io.sierra.cluster.Node;
import io.sierra.cluster.remote.NodeReader;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.GroupFilter;
import io.sierra.consumers.groups.state.GroupProblemReport;
import io.sierra.consumers.groups.state.GroupSettings;
import io.sierra.consumers.groups.state.GroupSummary;
import io.sierra.consumers.groups.state.MemberState;
import io.sierra.consumers.groups.state.PollingGroupMember;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.state.ConsumerClock;
import io.sierra.server.state.KnownPartitionEndsCheck;
import io.sierra.server.state.StateMemoryBudget;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.StreamListPage;
import io.sierra.storage.read.StreamNameRange;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Inspects and changes consumer groups for the commands {@code EGROUP} and {@code ESUBS}, and for
 * the metrics. It works on a group's stored state, so any node can serve a request, whether or not
 * the group has members there. Methods may block on the store.
 */
public final class GroupAdmin {
    private static final int MAX_LISTED = 1000;

    private final GroupManager groups;
    private final Node node;
    private final ConsumerClock clock;
    private final MemberLivenessChecker liveness;
    private final StateMemoryBudget budget;
    private final CheckpointRewinder rewinder;

    GroupAdmin(
            GroupManager groups,
            MemberLivenessChecker liveness,
            StateMemoryBudget budget,
            CheckpointRewinder rewinder) {
        this.groups = groups;
        this.node = groups.node();
        this.clock = groups.clock();
        this.liveness = liveness;
        this.budget = budget;
        this.rewinder = rewinder;
    }

    /** Sets the checkpoints of a group. Its members resume from the new checkpoints. */
    public void resetCheckpoints(String name, GroupManager.Start start)
            throws GroupException, IOException {
        GroupStateStream stream = existing(name);
        long startMillis = GroupOptions.newStartMillis();
        long[] positions = start.positions();
        stream.change(group -> {
            ConsumerGroup next = group.resetCheckpoints(positions);
            stream.setOptions(
                    stream.options()
                            .startedWith(stream.options().filter())
                            .withStart(startMillis)
                            .with(stream.options().history().movedTo(next)));
            return next;
        });
    }

    /**
     * Sets the retry policy. Creates a missing group, whose first member chooses the start.
     *
     * @param max the failed deliveries after which an event is parked; 0 parks no further events
     * @param backoffMillis the delay after the first failed delivery
     */
    public void setRetryPolicy(String name, int max, long backoffMillis)
            throws GroupException, IOException {
        GroupStateStream stream = groups.stateOf(GroupStateStream.idOf(name));
        stream.awaitLatest();
        stream.createOrChange(known -> {
            stream.setOptions(stream.options().withBackoff(backoffMillis, known == null));
            ConsumerGroup group =
                    known != null
                            ? known
                            : ConsumerGroup.startingAt(
                                    new long[partitions()], GroupFilter.ALL, stream.nextVersion());
            return group.withMaxDeliveries(max);
        });
    }

    /** Lets a polling consumer on any node keep its page; returns false if it is not a member. */
    public boolean extendAckDeadline(String name, String consumer, long millis)
            throws GroupException, IOException {
        GroupStateStream stream = existing(name);
        stream.change(group -> {
            MemberState member = PollingGroupMember.find(consumer, group);
            if (member != null) {
                var extension = new GroupOptions.Extension(stream.nextVersion(), millis);
                stream.setOptions(stream.options().with(member.id(), extension, group));
            }
            return group;
        });
        ConsumerGroup stored = stream.group();
        if (stored == null) {
            return false;
        }
        MemberState extended = PollingGroupMember.find(consumer, stored);
        return extended != null
                && (liveness.isUp(extended)
                        || new StreamHoldUpdater(stored, extended.id()).exist());
    }

    /** Returns a group's current settings. Changes nothing. */
    public GroupSettings settingsOf(String name) throws GroupException, IOException {
        GroupStateStream stream = existing(name);
        ConsumerGroup group = Objects.requireNonNull(withLiveMembers(stream));
        return new GroupSettings(
                stream.options().filter().version(),
                group.members().size(),
                group.maxDeliveries(),
                stream.options().backoffMillis());
    }

    /**
     * Redelivers parked streams.
     *
     * @param streamId the stream to redeliver; null for all parked streams
     * @param skips true to resume each stream after its poison event
     * @return the number of streams affected
     */
    public int redeliverParked(String name, @Nullable StreamId streamId, boolean skips)
            throws GroupException, IOException {
        return redeliverParked(name, streamId, _ -> true, skips);
    }

    /** Skips the parked event of a stream only if it has this version. Returns 0 otherwise. */
    public int skipParkedEvent(String name, StreamId streamId, long version)
            throws GroupException, IOException {
        return redeliverParked(
                name, streamId, stream -> stream.version() == version, /* skips= */ true);
    }

    private int redeliverParked(
            String name,
            @Nullable StreamId streamId,
            Predicate<FailedStream> isChosen,
            boolean skips)
            throws GroupException, IOException {
        int[] count = {0};
        GroupStateStream stream = existing(name);
        stream.change(group -> {
            Map<Integer, List<FailedStream>> chosen =
                    group.parkedOrDelayedStreams(
                            streamId == null ? null : streamId.toString(), isChosen);
            count[0] = chosen.values().stream().mapToInt(List::size).sum();
            if (skips) {
                GroupOptions options = stream.options();
                stream.setOptions(options.with(options.history().skipping(chosen)));
            }
            long nowMillis = clock.millis();
            return group.resumeStreams(
                    chosen,
                    skips ? FailedStream::skipEvent : each -> each.retryOnRequest(nowMillis));
        });
        groups.requestRebalance(name);
        return count[0];
    }

    public void delete(String name) throws GroupException, IOException {
        GroupStateStream stream = stored(name);
        ConsumerGroup group = withLiveMembers(stream);
        if (group != null && !group.members().isEmpty()) {
            throw new GroupException(
                    "ERR group '%s' has %d members: end their subscriptions first"
                            .formatted(name, group.members().size()));
        }
        stream.delete();
    }

    /** Returns the group without the members on unreachable nodes, or null if it does not exist. */
    private @Nullable ConsumerGroup withLiveMembers(GroupStateStream stream) {
        ConsumerGroup group = stream.group();
        return group == null ? null : group.removeMembers(member -> !liveness.isUp(member));
    }

    private GroupStateStream existing(String name) throws GroupException, IOException {
        GroupStateStream stream = stored(name);
        stream.requireLoaded();
        return stream;
    }

    /** Returns the stream of an existing group, even if its state is too large to load. */
    private GroupStateStream stored(String name) throws GroupException, IOException {
        GroupStateStream stream = groups.stateOf(GroupStateStream.idOf(name));
        stream.awaitLatest();
        stream.refresh();
        if (stream.group() == null && !stream.isUnusable()) {
            stream.requireLoaded();
            throw new GroupException("NOTFOUND there is no group '" + name + "'");
        }
        return stream;
    }

    /**
     * Visits the first 1,000 existing groups by name, loading one at a time. Skips groups that are
     * stored in an offline partition or are too large to load.
     *
     * @param isVisible selects the streams whose ids and events a report may show
     */
    public void forEach(
            Predicate<String> isVisible, BiConsumer<GroupSummary, GroupProblemReport> visitor)
            throws IOException {
        KnownPartitionEndsCheck.requireAllEndsKnown(node);
        groups.flush();
        GroupMemoryTracker memory = new GroupMemoryTracker(budget, partitions());
        visit(
                node.reader(),
                _ -> true,
                isVisible,
                (summary, reporter, stream) ->
                        visitor.accept(
                                summary,
                                reporter.report(
                                        stream.options(),
                                        memory.isFull(summary.group()),
                                        clock.millis())));
    }

    /** Returns a page of a group's parked and delayed streams. */
    public GroupProblemReport.Page failedStreams(
            String name, Predicate<String> isVisible, GroupProblemReport.Cursor after, int count)
            throws GroupException, IOException {
        groups.flush();
        GroupStateStream stream = existing(name);
        FailedEventReader events =
                new FailedEventReader(node.reader()).since(stream.options().startMillis());
        return new GroupReporter(Objects.requireNonNull(stream.group()), events, isVisible)
                .page(after, count);
    }

    /**
     * Like {@link #forEach}, but never waits for another node: visits only the groups stored on
     * this node, with the numbers of their parked, delayed and retried streams.
     */
    public void forEachLocal(BiConsumer<GroupSummary, GroupProblemReport.Counts> visitor)
            throws IOException {
        NodeReader reader = node.reader().localOnly();
        visit(
                reader,
                reader::isLocal,
                _ -> true,
                (summary, reporter, _) -> visitor.accept(summary, reporter.counts()));
    }

    private interface Visitor {
        void accept(GroupSummary summary, GroupReporter reporter, GroupStateStream stream);
    }

    private void visit(
            NodeReader reader, IntPredicate isListed, Predicate<String> isVisible, Visitor visitor)
            throws IOException {
        long[] ends = reader.watermarks(node.partitioning());
        GroupLagCounter lags = new GroupLagCounter(node, reader, ends, clock);
        FailedEventReader events = new FailedEventReader(reader);
        long[] listed = new long[ends.length];
        Arrays.setAll(listed, id -> isListed.test(id) && !isOffline(id) ? ends[id] : 0);
        StreamNameRange rest = new StreamNameRange(GroupManager.STREAM_PREFIX, new byte[0]);
        int remaining = MAX_LISTED;
        while (remaining > 0) {
            StreamListPage page = reader.listStreams(rest, MAX_LISTED, listed);
            for (ListedStream stream : page.streams()) {
                GroupStateStream state = groups.stateOf(stream.streamId());
                if (remaining == 0 || stream.partitionId() != state.partitionId()) {
                    continue; // beyond the limit, or stray events under another partition key
                }
                state.refresh(reader);
                ConsumerGroup group = withLiveMembers(state);
                if (group != null) {
                    remaining--;
                    String name = GroupStateStream.nameOf(stream.streamId());
                    long startMillis = state.options().startMillis();
                    long lag = state.options().isUnstarted() ? 0 : lags.of(group, startMillis);
                    GroupReporter reporter =
                            new GroupReporter(group, events.since(startMillis), isVisible)
                                    .withoutDeleted();
                    visitor.accept(new GroupSummary(name, reporter.group(), lag), reporter, state);
                }
            }
            if (!page.hasMore()) {
                return;
            }
            rest = rest.after(page.resumeAfter().orElseThrow().utf8());
        }
    }

    private boolean isOffline(int partitionId) {
        return node.failureOf(partitionId) instanceof Failure.PartitionFailed;
    }

    /** Returns the Java processors that a loss has moved back, by checkpoint stream. */
    public Map<StreamId, GroupProblemReport.Rewind> rewoundProcessors() throws IOException {
        KnownPartitionEndsCheck.requireAllEndsKnown(node);
        return rewinder.rewoundProcessors();
    }

    private int partitions() {
        return node.partitioning().partitionCount();
    }
}
