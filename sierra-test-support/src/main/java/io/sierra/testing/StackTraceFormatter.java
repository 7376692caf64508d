package io.sierra.testing;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.regex.Pattern;

/** Formats the failure of a test without the frames through which JUnit called the test. */
final class StackTraceFormatter {
    private static final Pattern FRAME = Pattern.compile("\t+(at |\\.\\.\\. \\d+ more)");
    private static final Pattern ENGINE =
            Pattern.compile("\t+at (.*/)?org\\.junit\\.(platform|jupiter\\.engine)\\.");
    private static final Pattern NOISE =
            Pattern.compile(
                    "\t+at (.*/)?(org\\.junit|java\\.lang\\.reflect|jdk\\.internal\\.reflect)\\.");

    private StackTraceFormatter() {}

    static String format(Throwable failure) {
        StringWriter full = new StringWriter();
        failure.printStackTrace(new PrintWriter(full));
        StringBuilder trace = new StringBuilder();
        boolean isInEngine = false;
        for (String line : full.toString().lines().toList()) {
            isInEngine = (isInEngine ? FRAME : ENGINE).matcher(line).lookingAt();
            if (!isInEngine && !NOISE.matcher(line).lookingAt()) {
                trace.append(line).append('\n');
            }
        }
        return trace.toString();
    }
}
