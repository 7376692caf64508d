package io.sierra.server.retention;

import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.ShiftedClock;
import io.sierra.storage.StoreOptions;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** Base class for tests against a restartable single-node server with a controllable clock. */
abstract class AbstractSingleNodeTest {
    static final int PARTITIONS = 2;

    final ShiftedClock clock = new ShiftedClock();
    @TempDir Path directory;
    RealServer server;
    RetentionTestClient calls;
    boolean isEnabled;

    @BeforeEach
    final void start() throws IOException {
        server =
                RealServer.with(
                        StoreOptions.defaults()
                                .withPartitioning(PARTITIONS, 1)
                                .withSegmentSizeBytes(4 << 20),
                        directory,
                        settings -> {
                            settings.clock = clock;
                            settings.retention = settings.retention.withEnabled(isEnabled);
                        });
        calls = new RetentionTestClient(server.connect());
    }

    @AfterEach
    final void stop() throws IOException {
        calls.close();
        server.close();
    }

    final void restart() throws IOException {
        stop();
        start();
    }
}
