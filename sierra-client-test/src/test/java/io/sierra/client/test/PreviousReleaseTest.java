package io.sierra.client.test;

import io.sierra.testing.PreviousReleaseSuite;
import io.sierra.testing.SystemTest;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the previous release's client tests against this build. */
@SystemTest
class PreviousReleaseTest {
    private static final List<String> SOURCES =
            List.of("src/test/java", "../sierra-client/src/test/java", "../examples/orders/src");
    private static final Set<String> EXCLUDED =
            Set.of(
                    // The next two restart clusters, which takes too long to run a second time.
                    "ClientClusterTest",
                    "ConsumerGroupTest#workers_surviveNodeRestarts_andStoreEachResultOnce",
                    // Its setup must finish in 300 ms. The current version has the same assertions.
                    "ClientFaultsTest#append_noReply_distinguishesUnknownOutcomeFromUnavailable",
                    "simulation", // depends on internal classes
                    "groups", // likewise
                    "ArgumentParserTest", // tests a package-private class
                    "OlderClientTest"); // does not use the current client

    @Test
    void releasedTests_pass_exceptForIntendedDifferences(@TempDir Path checkout) throws Exception {
        new PreviousReleaseSuite(checkout).run(SOURCES, EXCLUDED, Set.of("ClientManualTest"));
    }
}
