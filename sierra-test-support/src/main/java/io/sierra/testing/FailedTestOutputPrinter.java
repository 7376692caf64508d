package io.sierra.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestWatcher;
import org.opentest4j.TestAbortedException;

/**
 * Prints the stack trace and the most recent output of a failed test. Maven redirects all other
 * output of tests to files. JUnit loads this extension as a service.
 */
public final class FailedTestOutputPrinter
        implements BeforeAllCallback, TestWatcher, AfterAllCallback {
    private static final OutputTailBuffer TAIL = new OutputTailBuffer(16 * 1024);

    static {
        System.setOut(new PrintStream(TAIL.recording(System.out), true, UTF_8));
        System.setErr(new PrintStream(TAIL.recording(System.err), true, UTF_8));
    }

    private final PrintStream console;

    /** Prints to the standard error of the process, which Maven does not redirect. */
    public FailedTestOutputPrinter() {
        this(new PrintStream(new FileOutputStream(FileDescriptor.err), true, UTF_8));
    }

    FailedTestOutputPrinter(PrintStream console) {
        this.console = console;
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        TAIL.drain();
    }

    @Override
    public void testSuccessful(ExtensionContext context) {
        TAIL.drain();
    }

    @Override
    public void testAborted(ExtensionContext context, @Nullable Throwable cause) {
        report(context, cause);
    }

    @Override
    public void testFailed(ExtensionContext context, @Nullable Throwable cause) {
        report(context, cause);
    }

    @Override
    public void afterAll(ExtensionContext context) {
        report(context, context.getExecutionException().orElse(null));
    }

    private void report(ExtensionContext context, @Nullable Throwable failure) {
        String output = TAIL.drain();
        if (failure != null && !(failure instanceof TestAbortedException)) {
            console.printf(
                    "FAILED: %s%s %s%n%s%s",
                    context.getRequiredTestClass().getName(),
                    context.getTestMethod().map(method -> "#" + method.getName()).orElse(""),
                    context.getDisplayName(),
                    StackTraceFormatter.format(failure),
                    output.isBlank() ? "" : "Output of the test:\n" + output);
        }
    }
}
