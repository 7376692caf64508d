package io.sierra.crash;

import io.sierra.testing.SystemTest;
import org.junit.jupiter.api.Test;

/** Nodes of this version beside those of released commits, which are built on first use. */
@SystemTest
final class ReleasesTest extends ShortScenarios {
    @Test
    void firstRecordOfANewKindWaitsForEveryNode() throws Exception {
        run("first-record", /* rounds= */ 1);
    }
}
