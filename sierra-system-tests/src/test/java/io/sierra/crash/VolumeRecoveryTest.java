package io.sierra.crash;

import io.sierra.testing.SystemTest;
import org.junit.jupiter.api.Test;

@SystemTest
final class VolumeRecoveryTest extends AbstractScenarioTest {
    @Test
    void wellFilledVolumes_areReplacedAndRestored_withEveryEvent() throws Exception {
        run("small-volumes", /* rounds= */ 1);
    }
}
