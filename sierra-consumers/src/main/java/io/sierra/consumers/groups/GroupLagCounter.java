package io.sierra.consumers.groups;

import io.sierra.cluster.Node;
import io.sierra.cluster.remote.NodeReader;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.monitoring.ConsumerLagCalculator;
import io.sierra.server.state.ConsumerClock;

/**
 * Counts the lag of the consumer groups in one listing, including the trimmed events that they will
 * still receive. Blocks. Not thread-safe.
 *
 * <p>The groups share one calculator, except those that may have started after a trim that awaits
 * compaction.
 */
final class GroupLagCounter {
    /** Each of these groups reads on its own. For further groups, the lag is an upper bound. */
    private static final int MAX_RECENT_GROUPS = 8;

    private final NodeReader reader;
    private final long[] ends;
    private final ConsumerLagCalculator shared;
    private final RetryLagCounter retries;

    /** The trims before this time are due for compaction. */
    private final long dueMillis;

    private int recentGroups;

    GroupLagCounter(Node node, NodeReader reader, long[] ends, ConsumerClock clock) {
        this.reader = reader;
        this.ends = ends;
        this.shared = ConsumerLagCalculator.forAnyStart(reader, ends);
        this.retries = new RetryLagCounter(node, reader, clock);
        this.dueMillis = clock.millis() - node.storeStatus().eraseDelayMillis();
    }

    long of(ConsumerGroup group, long startMillis) {
        long lag = group.lag(shared::lagOf);
        if (lag > 0 && startMillis > dueMillis && recentGroups++ < MAX_RECENT_GROUPS) {
            lag = group.lag(new ConsumerLagCalculator(reader.since(startMillis), ends)::lagOf);
        }
        return lag + retries.of(group, startMillis);
    }
}
