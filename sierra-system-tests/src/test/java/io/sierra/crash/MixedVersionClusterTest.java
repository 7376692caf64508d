package io.sierra.crash;

import io.sierra.testing.SystemTest;
import org.junit.jupiter.api.Test;

/** Runs the current version in a cluster with the previous release, built on first use. */
@SystemTest
final class MixedVersionClusterTest extends AbstractScenarioTest {
    @Test
    void rollingUpgradeAndDowngrade_loseNoEvent() throws Exception {
        run("upgrade", /* rounds= */ 1);
    }
}
