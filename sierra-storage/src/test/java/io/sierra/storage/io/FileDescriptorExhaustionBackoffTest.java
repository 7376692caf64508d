package io.sierra.storage.io;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Tests when the wait for a file descriptor ends. */
final class FileDescriptorExhaustionBackoffTest {
    @Test
    void otherFailure_isNotRetried() {
        assertThat(
                        new FileDescriptorExhaustionBackoff()
                                .awaitRetry(new IOException("Input/output error")))
                .isFalse();
    }

    @Test
    void interrupt_endsTheWait() {
        Thread.currentThread().interrupt();
        boolean retries =
                new FileDescriptorExhaustionBackoff()
                        .awaitRetry(new IOException("Too many open files"));

        assertThat(Thread.interrupted()).isTrue();
        assertThat(retries).isFalse();
    }
}
