package io.sierra.crash;

import io.sierra.testing.SystemTest;
import org.junit.jupiter.api.Test;

/** Runs the short scenarios that kill cluster nodes. */
@SystemTest
final class ClusterCrashTest extends AbstractScenarioTest {
    /** The leader is killed in the first round, and all nodes in the second. */
    @Test
    void killedNodes_loseNoAcknowledgedEvent() throws Exception {
        run("cluster-kill", /* rounds= */ 2);
    }

    @Test
    void killedWorkers_processEveryEntry_andStoreEachResultOnce() throws Exception {
        run("workers", /* rounds= */ 1);
    }
}
