package io.sierra.server.retention;

import io.sierra.cluster.Node;
import io.sierra.consumers.groups.CheckpointStreams;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.server.retention.TombstoneWriter.PreparedTombstone;
import io.sierra.server.state.ConsumerClock;
import io.sierra.server.state.StreamListCursor;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.read.ListedStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A background task that removes outdated copies of consumer group state. Each group appends its
 * members and checkpoints to a {@code $group-} stream, which would otherwise keep growing. In a
 * store that has never trimmed a stream, only the retries of a group cause the first trim. Not
 * thread-safe.
 */
final class GroupStateHistoryTrimmer {
    /** Minimum obsolete group states to trim at once: about ten minutes' worth for a busy group. */
    static final int MIN_TRIMMED_STATES = 120;

    private static final int STEP_STREAMS = 100;

    private final Node node;
    private final TombstoneWriter tombstoneWriter;
    private final TrimPlanner trimPlanner;
    private final ConsumerClock clock;
    private final long intervalNanos;
    private @Nullable StreamListCursor pass;
    private long dueNanos;

    /** Creates a trimmer that checks all groups now, and then once per {@code interval}. */
    GroupStateHistoryTrimmer(
            Node node,
            TombstoneWriter tombstoneWriter,
            TrimPlanner trimPlanner,
            Duration interval,
            ConsumerClock clock) {
        this.clock = clock;
        this.dueNanos = clock.nanoTime();
        this.node = node;
        this.tombstoneWriter = tombstoneWriter;
        this.trimPlanner = trimPlanner;
        this.intervalNanos = interval.toNanos();
    }

    /** Processes one page of groups if a pass is due; returns true if more pages remain. */
    boolean step(PolicySet rules) throws IOException, RetentionException {
        StreamListCursor pages = pass;
        if (pages == null) {
            if (clock.nanoTime() - dueNanos < 0) {
                return false;
            }
            dueNanos = clock.nanoTime() + intervalNanos;
            pages = new StreamListCursor(node, SystemStreams.GROUP_PREFIX, this::canTrim);
        }
        pass = null; // after a failure, the next pass starts from the beginning
        List<PreparedTombstone> found = new ArrayList<>();
        for (ListedStream listed : pages.next(STEP_STREAMS)) {
            StreamIdWithPartitionKey stream = StreamIdWithPartitionKey.of(listed);
            if (listed.events() > MIN_TRIMMED_STATES
                    && SystemStreams.isOwnKey(stream.id(), stream.key())
                    && (node.features().contains(FormatFeatures.EXPIRED)
                            || CheckpointStreams.hasRetries(
                                    node, stream.id(), MIN_TRIMMED_STATES))) {
                long end = CheckpointStreams.trimmableEndVersion(node, stream.id());
                trimPlanner
                        .before(/* rule= */ null, stream, end, MIN_TRIMMED_STATES)
                        .ifPresent(found::add);
            }
        }
        if (tombstoneWriter.write(rules, found) && pages.hasMore()) {
            pass = pages;
        }
        return pass != null;
    }

    private boolean canTrim(int partitionId) {
        return node.isLeader(partitionId)
                && node.failureOf(partitionId) == null
                && tombstoneWriter.hasCapacity(partitionId);
    }
}
