package io.sierra.cluster.transport;

import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.MERGE3;

/**
 * Merges the views of nodes that started separately or were partitioned.
 *
 * <p>{@link MERGE3} waits for responses for only a tenth of its check interval, so with frequent
 * checks, slow nodes would never merge. This subclass makes the two times independent.
 */
final class ViewMergeProtocol extends MERGE3 {
    /** Bounds of the interval at which a node announces its view. */
    private static final long MIN_ANNOUNCE_MILLIS = 200;

    private static final long MAX_ANNOUNCE_MILLIS = 500;

    /** Interval between merge checks, long enough for every node to announce its view. */
    private static final long CHECK_MILLIS = 800;

    /** Maximum wait for the other nodes' views; ends early once all have responded. */
    private static final long ANSWER_MILLIS = 1_000;

    ViewMergeProtocol() {
        id = ClassConfigurator.getProtocolId(MERGE3.class); // keeps the wire id of MERGE3
        min_interval = MIN_ANNOUNCE_MILLIS;
        max_interval = MAX_ANNOUNCE_MILLIS;
        check_interval = 10 * ANSWER_MILLIS;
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
            return CHECK_MILLIS;
        }
    }
}
