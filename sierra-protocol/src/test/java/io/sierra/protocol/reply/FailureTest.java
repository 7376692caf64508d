package io.sierra.protocol.reply;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests the texts with which the server logs failures. */
final class FailureTest {
    @Test
    void diskFailures_haveReadableToString() {
        assertThat(new Failure.DiskFull(34_193_408))
                .hasToString("disk full, 34193408 bytes are left");
        assertThat(new Failure.AllocationFailed(0, "quota"))
                .hasToString("cannot allocate disk space: quota");
        assertThat(new Failure.IndexingFailed(0, "broken"))
                .hasToString("cannot write indexes: broken");
    }
}
