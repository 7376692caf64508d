package io.sierra.server.retention;

import io.sierra.cluster.Node;
import io.sierra.consumers.groups.NeededStreamFinder.Events;
import io.sierra.server.retention.IdleStreamPlanner.Deletion;
import io.sierra.server.retention.TombstoneWriter.PreparedTombstone;
import io.sierra.server.state.StreamListCursor;
import io.sierra.storage.read.ListedStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One pass of an {@code IDLE} policy over its streams in some partitions. The pass holds one page
 * of streams at a time. It lists only streams that have events, so deleted streams cost nothing.
 * Not thread-safe.
 */
final class IdleStreamPass {
    private static final Logger LOG = LoggerFactory.getLogger(IdleStreamPass.class);

    private final Node node;
    private final RetentionPolicy rule;
    private final IdleStreamPlanner planner;
    private final StreamListCursor pages;

    /** By partition, the sequence below which events have the policy's age. */
    private final Map<Integer, Long> agedEnds;

    /** The partitions that the pass has not abandoned. */
    private final BitSet active = new BitSet();

    /** The partitions in which a consumer group needs an idle stream. */
    private final BitSet needed = new BitSet();

    private long neededStreams;
    private String neededExample = "";

    /** Appends tombstones; returns false if the page must be planned again. */
    @FunctionalInterface
    interface Writer {
        boolean write(List<PreparedTombstone> tombstones) throws IOException, RetentionException;
    }

    IdleStreamPass(
            Node node,
            RetentionPolicy rule,
            Map<Integer, Long> agedEnds,
            IdleStreamPlanner planner) {
        this.node = node;
        this.rule = rule;
        this.agedEnds = Map.copyOf(agedEnds);
        this.planner = planner;
        this.pages = rule.streams(node, active::get);
        agedEnds.keySet().forEach(active::set);
    }

    Set<Integer> partitionIds() {
        return agedEnds.keySet();
    }

    boolean isFinished() {
        return active.isEmpty() || !pages.hasMore();
    }

    /** Returns true if the finished pass has left streams that may soon be free to delete. */
    boolean needsRetry(int partitionId) {
        return needed.get(partitionId) || !active.get(partitionId);
    }

    /**
     * Deletes the idle streams of the next page, which is repeated after a failure. Returns false
     * if the pass has to wait.
     */
    boolean step(PolicySet rules, Writer writer) throws IOException, RetentionException {
        for (int id : partitionIds()) {
            if (!node.isLeader(id) || node.failureOf(id) != null) {
                active.clear(id);
            }
        }
        if (!active.stream().allMatch(node.storeStatus()::hasRoomForBulkDeletion)) {
            return false;
        }
        List<Deletion> deletions = planPage(rules);
        Map<Events, String> neededBy = planner.findNeeded(deletions);
        List<PreparedTombstone> tombstones =
                deletions.stream()
                        .filter(deletion -> !neededBy.containsKey(deletion.events()))
                        .map(Deletion::tombstone)
                        .toList();
        if (!writer.write(tombstones)) {
            return false;
        }
        neededBy.forEach(this::noteNeeded);
        pages.advance();
        if (isFinished() && neededStreams > 0) {
            LOG.warn(
                    "the retention policy for {} keeps idle streams until consumer groups"
                            + " acknowledge their events: {} in all, such as {}",
                    rule.pattern(),
                    neededStreams,
                    neededExample);
        }
        return true;
    }

    private List<Deletion> planPage(PolicySet rules) throws IOException {
        List<Deletion> deletions = new ArrayList<>();
        for (ListedStream stream : pages.peek(TombstoneWriter.BATCH)) {
            Deletion deletion = active.get(stream.partitionId()) ? plan(rules, stream) : null;
            if (deletion != null) {
                deletions.add(deletion);
            }
        }
        return deletions;
    }

    /** Abandons a partition that cannot be read, so that it does not hold up the others. */
    private @Nullable Deletion plan(PolicySet rules, ListedStream stream) {
        int id = stream.partitionId();
        try {
            return planner.plan(rules, rule, stream, Objects.requireNonNull(agedEnds.get(id)));
        } catch (IOException e) {
            LOG.warn(
                    "the retention policy for {} cannot read partition {}, will retry: {}",
                    rule.pattern(),
                    id,
                    e.getMessage());
            active.clear(id);
            return null;
        }
    }

    private void noteNeeded(Events events, String group) {
        needed.set(node.partitioning().partitionOf(events.key()));
        neededStreams++;
        neededExample = "%s for %s".formatted(events.streamId(), group);
    }
}
