package io.sierra.testing;

import java.nio.file.Path;

/** Parts of the command line with which a test starts a Java process. */
public final class ChildJvm {
    /** The launcher of the JDK that runs the tests. */
    public static final String JAVA =
            Path.of(System.getProperty("java.home"), "bin", "java").toString();

    /** Disables the optimizing compiler, which does not pay off in a process that lives seconds. */
    public static final String QUICK_START = "-XX:TieredStopAtLevel=1";

    private ChildJvm() {}
}
