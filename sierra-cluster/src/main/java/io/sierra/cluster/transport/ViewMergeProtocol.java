package io.sierra.cluster.transport;

import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.MERGE3;

/**
 * A JGroups protocol that merges the membership views of nodes that started separately or were
 * split by a network partition.
 *
 * <p>{@link MERGE3} waits for responses for only a tenth of its check interval, so with frequent
 * checks, slow nodes would never merge. This subclass makes the two times independent.
 *
 * <p>Each announcement costs four messages for each other node. Announcements are therefore rare
 * while the view is complete, and their interval grows with the cluster.
 */
final class ViewMergeProtocol extends MERGE3 {
    /** Bounds of the mean interval at which a node announces its view. */
    private static final long MIN_ANNOUNCE_MILLIS = 500;

    private static final long MAX_ANNOUNCE_MILLIS = 9_000;

    private static final long ANNOUNCE_MILLIS_PER_NODE = 150;

    /** Maximum wait for the other nodes' views; ends early once all have responded. */
    private static final long ANSWER_MILLIS = 1_000;

    /** The configured node count, or the size of the largest view if that is larger. */
    private int expectedNodes;

    ViewMergeProtocol(int nodeCount) {
        expectedNodes = nodeCount;
        id = ClassConfigurator.getProtocolId(MERGE3.class); // keeps the wire id of MERGE3
        min_interval = MIN_ANNOUNCE_MILLIS / 2;
        max_interval = MAX_ANNOUNCE_MILLIS;
        check_interval = 10 * ANSWER_MILLIS;
    }

    /** Called after each view change. */
    @Override
    protected synchronized void startInfoSender() {
        expectedNodes = Math.max(expectedNodes, view.size());
        max_interval = announceMillis(view.size(), expectedNodes);
        super.startInfoSender();
    }

    static long announceMillis(int viewSize, int expectedNodes) {
        return viewSize >= expectedNodes
                ? MAX_ANNOUNCE_MILLIS
                : Math.clamp(
                        expectedNodes * ANNOUNCE_MILLIS_PER_NODE,
                        MIN_ANNOUNCE_MILLIS,
                        MAX_ANNOUNCE_MILLIS);
    }

    @Override
    protected synchronized void startViewConsistencyChecker() {
        if (!isViewConsistencyCheckerRunning()) {
            view_consistency_checker = timer.scheduleWithDynamicInterval(new FrequentCheck());
        }
    }

    private final class FrequentCheck extends ViewConsistencyChecker {
        @Override
        public long nextInterval() {
            return announceMillis(/* viewSize= */ 0, expectedNodes)
                    * 8
                    / 5; // long enough for every node to announce
        }
    }
}
