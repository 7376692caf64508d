package io.sierra.crash;

import io.sierra.testing.SystemTest;
import org.junit.jupiter.api.Test;

/** Runs the current version in a cluster with earlier releases, which are built on first use. */
@SystemTest
final class MixedVersionClusterTest extends AbstractScenarioTest {
    @Test
    void newRecordType_isRejectedUntilEveryNodeSupportsIt() throws Exception {
        run("first-record", /* rounds= */ 1);
    }
}
