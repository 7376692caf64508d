package io.sierra.cluster.transport;

import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.MERGE3;

/**
 * Brings nodes together that have begun alone or were apart.
 *
 * <p>{@link MERGE3} waits for the views of the others for a tenth of the time between its checks,
 * and drops those that come later. With frequent checks, nodes whose answers take longer, as on a
 * busy machine, would stay apart for ever. Here the two times are independent.
 */
final class PatientMerge extends MERGE3 {
    /** Times between two announcements of a node's view. */
    private static final long MIN_ANNOUNCE_MILLIS = 200;

    private static final long MAX_ANNOUNCE_MILLIS = 500;

    /** Time between two checks, in which every node has announced its view. */
    private static final long CHECK_MILLIS = 800;

    /** Longest wait for the views of the others. It ends as soon as all have answered. */
    private static final long ANSWER_MILLIS = 1_000;

    PatientMerge() {
        id =
                ClassConfigurator.getProtocolId(
                        MERGE3.class); // by which all releases know its messages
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
