package io.sierra.crash;

import io.sierra.testing.SystemTest;
import org.junit.jupiter.api.Test;

@SystemTest
final class DiskReplacementTest extends AbstractScenarioTest {
    @Test
    void everyDiskReplacedByAClone_losesNothing() throws Exception {
        run("clone", /* rounds= */ 1);
    }
}
