package io.sierra.tools.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that import stores the names and times that an ordinary append may not have. */
@IntegrationTest
final class MistypedEventsTransferTest {
    @Test
    void export_importsUnchanged(@TempDir Path directory) throws IOException {
        try (var source = new TransferServerFixture(directory.resolve("a"), false);
                var target = new TransferServerFixture(directory.resolve("b"), false)) {
            source.call("EAPPEND", "s", "Born", "TIMESTAMP", "1970-01-21T12:00:00.001Z");
            source.call("EAPPEND", "s", "{\"a\":1}", "VERBATIM");
            source.call("EAPPEND", "s", "EXPECTED_VERSION", "VERBATIM", "empty");
            source.call("EAPPEND", "expected_verson", "5", "VERBATIM");
            source.call("EAPPEND", "s", "VERBATIM", "PAYLOAD", "VERBATIM");
            source.call("ELATER", "+1d", "s", "[1]", "VERBATIM");
            Path export = source.exportTo(directory.resolve("a.jsonl"));

            assertThat(target.importFrom(export).exitCode()).isZero();

            assertThat(target.importFrom(export, "--verify").out()).contains(": 0 differences");
            assertThat(target.feed("event_name")).isEqualTo(source.feed("event_name"));
            assertThat(target.exportTo(directory.resolve("b.jsonl")))
                    .content()
                    .contains("\"timestamp\":1771200001", "\"deadline\":\"[1]\"");
        }
    }
}
