package io.sierra.crash;

import io.sierra.testing.SystemTest;
import org.junit.jupiter.api.Test;

@SystemTest
final class ClusterCrashTest extends AbstractScenarioTest {
    /** The scenario kills the leader in its first iteration, and all nodes in its second. */
    @Test
    void killedNodes_loseNoAcknowledgedEvent() throws Exception {
        run("cluster-kill", /* rounds= */ 2);
    }

    @Test
    void lostSector_heals_andFailsNoAppendOrFeed() throws Exception {
        run("healing", /* rounds= */ 1);
    }

    @Test
    void killedWorkers_processEveryEntry_andStoreEachResultOnce() throws Exception {
        run("workers", /* rounds= */ 1);
    }
}
