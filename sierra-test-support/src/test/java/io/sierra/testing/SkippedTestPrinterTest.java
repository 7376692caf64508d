package io.sierra.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.ServiceLoader;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

final class SkippedTestPrinterTest {
    /** Tests for the listener to observe. Surefire does not run static nested classes itself. */
    static class Example {
        @Test
        void passes() {}

        @Test
        void lacksAProgram() {
            assumeTrue(false, "no program\n  größe");
        }

        @Test
        @EnabledIfSystemProperty(named = "unset", matches = ".+")
        void isDisabled() {}
    }

    static class SkippedInConstructor {
        SkippedInConstructor() {
            assumeTrue(false, "no database");
        }

        @Test
        void neverRuns() {}
    }

    static class SkippedClass {
        @BeforeAll
        static void skip() {
            assumeTrue(false, "no browser");
        }

        @Test
        void neverRuns() {}
    }

    @Test
    void everyKindOfSkip_isPrintedOnOneLine() {
        ByteArrayOutputStream console = new ByteArrayOutputStream();
        LauncherConfig config =
                LauncherConfig.builder().enableTestExecutionListenerAutoRegistration(false).build();

        LauncherFactory.create(config)
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(
                                        selectClass(Example.class),
                                        selectClass(SkippedInConstructor.class),
                                        selectClass(SkippedClass.class))
                                .build(),
                        new SkippedTestPrinter(new PrintStream(console, true, UTF_8)));

        assertThat(console.toString(UTF_8).lines())
                .containsExactlyInAnyOrder(
                        "SKIPPED: Example#lacksAProgram: no program größe",
                        "SKIPPED: Example#isDisabled: System property [unset] does not exist",
                        "SKIPPED: SkippedInConstructor#neverRuns: no database",
                        "SKIPPED: SkippedTestPrinterTest$SkippedClass: no browser");
    }

    @Test
    void listener_isRegisteredAsAService() {
        assertThat(ServiceLoader.load(TestExecutionListener.class))
                .hasAtLeastOneElementOfType(SkippedTestPrinter.class);
    }
}
