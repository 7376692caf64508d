package io.sierra.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.LocalNode;
import io.sierra.server.testing.ModuleSources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Enforces the architecture rules that {@link ArchitectureTest} cannot see in class files. */
final class SourceRulesTest {
    private static final Map<String, Integer> MAX_LOCKS =
            Map.of(
                    "sierra-client",
                    61,
                    "sierra-storage",
                    197,
                    "sierra-cluster",
                    126,
                    "sierra-server",
                    97);

    private static final Pattern LOCK =
            Pattern.compile(
                    "\\b(volatile|synchronized|findVarHandle)\\b|\\bnew"
                        + " (Atomic(Boolean|Integer|Long|Reference)|Reentrant|StampedLock|Semaphore)");
    private static final Pattern COMMENT = Pattern.compile("/\\*[\\s\\S]*?\\*/|//.*");

    /** Reads the sources, because an import that only Javadoc uses is not in the class file. */
    @Test
    void noClusterSourceImportsLocalNode() throws IOException {
        for (Path file : ModuleSources.of("sierra-cluster")) {
            assertThat(Files.readString(file))
                    .as(file.toString())
                    .doesNotContain(LocalNode.class.getName());
        }
    }

    /**
     * Prefer single-threaded ownership to a new lock. A limit may only fall: lower it when a lock
     * is removed.
     */
    @Test
    void lockCount_doesNotGrow() throws IOException {
        for (Map.Entry<String, Integer> module : MAX_LOCKS.entrySet()) {
            assertThat(locksIn(module.getKey()))
                    .as(module.getKey())
                    .isLessThanOrEqualTo((long) module.getValue());
        }
    }

    /** Counts in the source files, because ArchUnit cannot see synchronized blocks. */
    private static long locksIn(String module) throws IOException {
        long locks = 0;
        for (Path file : ModuleSources.of(module)) {
            String code = COMMENT.matcher(Files.readString(file)).replaceAll("");
            locks += LOCK.matcher(code).results().count();
        }
        return locks;
    }
}
