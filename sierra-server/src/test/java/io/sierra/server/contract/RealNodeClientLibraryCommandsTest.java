package io.sierra.server.contract;

import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.ServerUnderTest;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;

@IntegrationTest
class RealNodeClientLibraryCommandsTest extends ClientLibraryCommandsTest {
    @Override
    protected ServerUnderTest newServer() throws IOException {
        return new RealServer();
    }
}
