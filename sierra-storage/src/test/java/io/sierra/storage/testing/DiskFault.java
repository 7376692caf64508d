package io.sierra.storage.testing;

import java.util.random.RandomGenerator;

/** The kind of disk fault that is injected during one simulated process run. */
public enum DiskFault {
    NONE,

    /** A crash in the middle of some operation. */
    CRASH,

    FAILURE,

    /** A few operations fail. */
    FAILURES,

    /** One write is only partly completed. */
    SHORT_WRITE,

    /** Little or no free space. */
    FULL,

    /** The disk becomes read-only at some operation. */
    READ_ONLY;

    /** Returns a random fault, which is a crash half of the time. */
    public static DiskFault any(RandomGenerator random) {
        return random.nextBoolean() ? CRASH : values()[random.nextInt(values().length)];
    }
}
