package io.sierra.server.contract;

import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.Served;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;

/** The same over the real store. */
@IntegrationTest
class RealNodeMalformedInputTest extends MalformedInputTest {
    @Override
    protected Served newServer() throws IOException {
        return new RealServer();
    }
}
