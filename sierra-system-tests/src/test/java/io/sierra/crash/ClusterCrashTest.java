package io.sierra.crash;

import io.sierra.testing.SystemTest;
import org.junit.jupiter.api.Test;

/** Nodes of a cluster that are killed. */
@SystemTest
final class ClusterCrashTest extends ShortScenarios {
    /** The leader is killed in the first round, and all nodes in the second. */
    @Test
    void clusterKeepsWhatItHasAcknowledged() throws Exception {
        run("cluster-kill", /* rounds= */ 2);
    }

    @Test
    void workersGetEachEntryAndStoreOneResult() throws Exception {
        run("workers", /* rounds= */ 1);
    }
}
