package io.sierra.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.testing.RealServer;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the task with a restored store, whose partition sequences jump. */
@IntegrationTest
@SuppressWarnings("NullAway.Init")
final class RestoredStoreTaskTest extends AbstractTaskTest {
    /** The size in {@link RealServer#withLongSegments}, which a restore keeps. */
    private static final int SEGMENT_BYTES = 64 << 20;

    private @TempDir Path home;

    @Test
    void discardedPublishedEvent_failsTheTaskUntilItsOffsetsAreReset() throws Exception {
        call("EAPPEND", "kept:{t}", "E");
        backUp();
        call("EAPPEND", "discarded:{t}", "E");
        publish(2);
        restore();
        call("EAPPEND", "new:{t}", "E");

        assertThatThrownBy(() -> publish(1))
                .hasMessageContainingAll(
                        "DIVERGED", "restored_end=1 start=2", "DELETE /connectors/NAME/offsets")
                .hasMessageNotContaining("read model");
        worker.offsets.clear();
        assertThat(publish(2)).containsExactly("kept:{t}", "new:{t}");
    }

    @Test
    @SystemTest
    void discardedUnpublishedEvent_letsTheTaskContinueAcrossTheJump() throws Exception {
        call("EAPPEND", "kept:{t}", "E");
        backUp();
        call("EAPPEND", "kept:{t}~", "Snapshot");
        publish(1);
        restore();

        call("EAPPEND", "first:{t}", "E");
        assertThat(publish(1)).containsExactly("first:{t}");
        call("EAPPEND", "second:{t}", "E");
        assertThat(publish(1)).containsExactly("second:{t}");
        assertThat(warnings()).isEmpty();
    }

    private void backUp() {
        runTool("backup", "target", "--address", "127.0.0.1:" + address.getPort());
    }

    private void restore() throws IOException {
        server.close();
        runTool("restore", "target", "--dir", "restored");
        server =
                RealServer.with(
                        StoreOptions.defaults().withSegmentSizeBytes(SEGMENT_BYTES),
                        home.resolve("restored"),
                        settings -> settings.address = address);
    }

    private void runTool(String... arguments) {
        CommandLineResult result = CommandLineResult.of(home, arguments);
        assertThat(result.exitCode()).as("%s", result).isZero();
    }
}
