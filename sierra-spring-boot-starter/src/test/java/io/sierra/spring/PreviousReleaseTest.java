package io.sierra.spring;

import io.sierra.testing.PreviousReleaseSuite;
import io.sierra.testing.SystemTest;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.core.io.ClassPathResource;
import org.springframework.util.FileSystemUtils;

/** Runs the previous release's Spring tests against this build. */
@SystemTest
class PreviousReleaseTest {
    private static final List<String> SOURCES =
            List.of(
                    "src/test/java",
                    "../examples/spring/src",
                    "../sierra-client-test/src/test/java/io/sierra/client/test/TestDatabases.java");
    private static final Set<String> EXCLUDED =
            Set.of(
                    "JpaFaultsTest", // slow; the client's JdbcFaultsTest injects the same faults
                    "ServiceConnectionTest"); // builds a container image
    private static final Set<String> READ_RELEASED_FILES =
            Set.of("SpringManualTest", "ActuatorTest");

    @Test
    void releasedTests_pass_exceptForIntendedDifferences(@TempDir Path checkout) throws Exception {
        PreviousReleaseSuite suite = new PreviousReleaseSuite(checkout);
        // The current Kotlin samples replace the released ones, which saves a second Kotlin
        // compilation.
        FileSystemUtils.copyRecursively(
                new ClassPathResource("samples").getFilePath(), suite.classes().resolve("samples"));

        suite.run(SOURCES, EXCLUDED, READ_RELEASED_FILES);
    }
}
