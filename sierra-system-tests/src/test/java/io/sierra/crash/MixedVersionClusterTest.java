package io.sierra.crash;

import io.sierra.testing.LongRunningTest;
import io.sierra.testing.SystemTest;
import org.junit.jupiter.api.Test;

/** Runs the current version in a cluster with earlier releases, built on first use. */
@SystemTest
final class MixedVersionClusterTest extends AbstractScenarioTest {
    @Test
    void rollingUpgradeAndDowngrade_loseNoEvent() throws Exception {
        run("upgrade", /* rounds= */ 1);
    }

    @Test
    void partitionRecovery_ledByEitherRelease_losesNoEvent() throws Exception {
        run("mixed-recovery", /* rounds= */ 2);
    }

    @LongRunningTest
    @Test
    void nodeOfAnUnsupportedRelease_isRejectedWithTheUpgradeStep() throws Exception {
        run("skipped-release", /* rounds= */ 1);
    }
}
