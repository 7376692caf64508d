package io.sierra.server.contract;

import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.ServerUnderTest;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;

/** Runs {@link ClientLibraryCommandsTest} against a real store. */
@IntegrationTest
class RealNodeClientLibraryCommandsTest extends ClientLibraryCommandsTest {
    @Override
    protected ServerUnderTest newServer() throws IOException {
        return new RealServer();
    }
}
