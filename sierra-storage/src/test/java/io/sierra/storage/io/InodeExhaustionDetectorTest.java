package io.sierra.storage.io;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchIOException;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@IntegrationTest
final class InodeExhaustionDetectorTest {
    @TempDir private Path directory;

    @Test
    void failureWithFreeInodes_isUnchanged() {
        IOException full =
                new FileSystemException(directory + "/file", null, "No space left on device");

        assertThatThrownBy(() ->
                        InodeExhaustionDetector.runWithDiagnosis(() -> {
                            throw full;
                        }))
                .isSameAs(full);
    }

    /** The mount belongs to a child process, and ends with that process. */
    @Test
    void failureWithoutInodes_saysSo() throws IOException {
        assumeTrue(SystemCall.IS_AVAILABLE, "needs native system calls");
        String script =
                "exec unshare --mount sh -c 'mount -t tmpfs -o size=1m,nr_inodes=1 tmpfs \"$0\" &&"
                        + " echo && read end' \"$0\"";
        Process holder = new ProcessBuilder("sh", "-c", script, directory.toString()).start();
        try {
            assumeTrue(holder.getInputStream().read() >= 0, "mounting needs root");
            Path file = Path.of("/proc/" + holder.pid() + "/root" + directory, "file");

            IOException failure =
                    catchIOException(() ->
                            InodeExhaustionDetector.runWithDiagnosis(() -> Files.createFile(file)));

            assertThat(failure)
                    .hasMessageContaining("run out of inodes")
                    .matches(InodeExhaustionDetector::isInodeExhaustion);
        } finally {
            holder.destroy();
        }
    }
}
