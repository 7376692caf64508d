package io.sierra.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Prints a line that starts with {@code SKIPPED:} for each test or class that is disabled or fails
 * an assumption. {@code .ci/run} collects these lines. JUnit loads this listener as a service.
 */
public final class SkippedTestPrinter implements TestExecutionListener {
    private final PrintStream console;

    /** Prints to the standard error of the process, which Maven does not redirect. */
    public SkippedTestPrinter() {
        this(new PrintStream(new FileOutputStream(FileDescriptor.err), true, UTF_8));
    }

    SkippedTestPrinter(PrintStream console) {
        this.console = console;
    }

    @Override
    public void executionSkipped(TestIdentifier test, String reason) {
        String oneLine = reason.replace("Assumption failed: ", "").strip().replaceAll("\\s+", " ");
        console.println("SKIPPED: " + nameOf(test) + ": " + oneLine);
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (result.getStatus() == TestExecutionResult.Status.ABORTED) {
            executionSkipped(
                    test, result.getThrowable().map(Throwable::getMessage).orElse("aborted"));
        }
    }

    private static String nameOf(TestIdentifier test) {
        TestSource source = test.getSource().orElse(null);
        return source instanceof MethodSource method
                ? method.getJavaClass().getSimpleName() + "#" + method.getMethodName()
                : test.getDisplayName();
    }
}
