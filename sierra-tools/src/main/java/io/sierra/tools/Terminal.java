package io.sierra.tools;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;

/**
 * Detects whether standard output and standard error are terminals. The JDK only reports whether
 * input and output both are, but the progress bar goes to standard error.
 */
final class Terminal {
    private static final int STANDARD_OUTPUT = 1;
    private static final int STANDARD_ERROR = 2;

    /** The C function isatty(3); the lookup takes a tenth of a second. */
    @SuppressWarnings("restricted") // the JVM flags enable native access
    private static final MethodHandle IS_TERMINAL =
            Linker.nativeLinker()
                    .downcallHandle(
                            Linker.nativeLinker().defaultLookup().findOrThrow("isatty"),
                            FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT));

    private Terminal() {}

    static boolean isStandardOutput() {
        return isTerminal(STANDARD_OUTPUT);
    }

    /** Returns true if standard error is a terminal that can redraw a line. */
    static boolean isStandardError() {
        return !"dumb".equals(System.getenv("TERM")) && isTerminal(STANDARD_ERROR);
    }

    private static boolean isTerminal(int fileDescriptor) {
        try {
            return (int) IS_TERMINAL.invokeExact(fileDescriptor) == 1;
        } catch (Throwable e) {
            throw new IllegalStateException("unexpected exception from isatty", e);
        }
    }
}
