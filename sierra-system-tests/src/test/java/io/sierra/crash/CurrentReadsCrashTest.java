package io.sierra.crash;

import io.sierra.testing.SystemTest;
import org.junit.jupiter.api.Test;

/** Runs the faults that make a node lag while it still answers its clients. */
@SystemTest
final class CurrentReadsCrashTest extends AbstractScenarioTest {
    @Test
    void frozenNode_servesNoStaleRead() throws Exception {
        run("cluster-pause", /* rounds= */ 1);
    }

    @Test
    void partitionedNode_servesNoStaleRead() throws Exception {
        run("cluster-network", /* rounds= */ 1);
    }

    @Test
    void nodeThatMissedEvents_failsTheCheckOnlyWithReadonly() throws Exception {
        run("cluster-stale-node", /* rounds= */ 1);
    }
}
