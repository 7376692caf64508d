package io.sierra.server.retention;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.OwnStreams;
import io.sierra.server.groups.PositionStreams;
import io.sierra.storage.read.ListedStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Trims the streams of groups, of which only the newest state is ever read. For one thread. */
final class GroupStates {
    /** States that one order takes at least: a busy group stores as many in ten minutes. */
    static final int FEWEST = 120;

    private static final int STEP_STREAMS = 100;

    private final Node node;
    private final Orders orders;
    private final Trims trims;
    private final long intervalNanos;
    private @Nullable StreamPages pass;
    private long dueNanos = System.nanoTime();

    /**
     * Begins with a look at all groups.
     *
     * @param interval between two such looks
     */
    GroupStates(Node node, Orders orders, Trims trims, Duration interval) {
        this.node = node;
        this.orders = orders;
        this.trims = trims;
        this.intervalNanos = interval.toNanos();
    }

    /** Looks at some groups if it is time; returns whether more are left. */
    boolean step(Rules rules) throws IOException, RetentionException {
        StreamPages pages = pass;
        if (pages == null) {
            if (System.nanoTime() - dueNanos < 0) {
                return false;
            }
            dueNanos = System.nanoTime() + intervalNanos;
            pages = new StreamPages(node, OwnStreams.GROUP_PREFIX, this::isToTrim);
        }
        pass = null; // after a failure the next look begins anew
        List<Orders.Order> found = new ArrayList<>();
        for (ListedStream listed : pages.next(STEP_STREAMS)) {
            KeyedStream stream = KeyedStream.of(listed);
            if (listed.events() > FEWEST && OwnStreams.isOwnKey(stream.id(), stream.key())) {
                long end = PositionStreams.outdatedEnd(node, stream.id());
                Orders.Order order = trims.before(/* rule= */ null, stream, end, FEWEST);
                if (order != null) {
                    found.add(order);
                }
            }
        }
        if (orders.give(rules, found) && pages.hasMore()) {
            pass = pages;
        }
        return pass != null;
    }

    private boolean isToTrim(int partitionId) {
        return node.leads(partitionId)
                && node.failureOf(partitionId) == null
                && orders.hasRoom(partitionId);
    }
}
