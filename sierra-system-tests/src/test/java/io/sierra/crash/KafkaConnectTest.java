package io.sierra.crash;

import io.sierra.testing.SystemTest;
import org.junit.jupiter.api.Test;

@SystemTest
final class KafkaConnectTest extends AbstractScenarioTest {
    @Test
    void killedWorker_publishesEachEventOnceInStreamOrder() throws Exception {
        run("kafka", /* rounds= */ 1);
    }
}
