package io.sierra.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.platform.testkit.engine.EngineTestKit;

final class FailedTestOutputPrinterTest {
    private static final ByteArrayOutputStream CONSOLE = new ByteArrayOutputStream();

    /** Tests for the extension to observe. Surefire does not run static nested classes itself. */
    static class Example {
        @RegisterExtension
        static final FailedTestOutputPrinter EXTENSION =
                new FailedTestOutputPrinter(new PrintStream(CONSOLE, true, UTF_8));

        @Test
        void passes() {
            System.out.println("quiet");
        }

        @Test
        void lacksAProgram() {
            assumeTrue(false, "no program");
        }

        @Test
        void fails() {
            System.out.println("beginning" + ".".repeat(100_000));
            System.err.println("größe 客户");
            throw new IllegalStateException("reason", new ArithmeticException("cause"));
        }
    }

    static class SkippedInConstructor {
        @RegisterExtension static final FailedTestOutputPrinter EXTENSION = Example.EXTENSION;

        SkippedInConstructor() {
            assumeTrue(false, "no database");
        }

        @Test
        void neverRuns() {
            throw new AssertionError("the constructor aborts the test");
        }
    }

    @Test
    void console_showsOutputTailOfFailedTests_andNoSkippedTest() {
        EngineTestKit.engine("junit-jupiter")
                .selectors(selectClass(Example.class), selectClass(SkippedInConstructor.class))
                .execute()
                .testEvents()
                .assertStatistics(tests -> tests.succeeded(1).aborted(2).failed(1));

        assertThat(CONSOLE.toString(UTF_8))
                .contains("Example#fails", "IllegalStateException: reason", "...\ngröße 客户")
                .doesNotContain("no program", "no database")
                .contains("Example.fails(", "Caused by: java.lang.ArithmeticException: cause")
                .doesNotContain("org.junit", "reflect", "ArrayList.forEach")
                .doesNotContain("beginning", "quiet")
                .hasSizeLessThan(50_000);
    }
}
