package io.sierra.server.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

final class WriteBufferMemoryCheckTest {
    private static final long LIMIT = 768 << 20;
    private final WriteBufferMemoryCheck many = new WriteBufferMemoryCheck(1024, 256 << 20);

    @Test
    void buffersBeyondTheLimit_areRejectedWithTheSettings() {
        assertThatThrownBy(() -> many.requireRoom(LIMIT))
                .hasMessageContainingAll("bucket.count = 1024", "1024 MB", "768 MB", "SIERRA_HEAP");
    }

    @Test
    void buffersThatMayFit_areAccepted() {
        assertThatCode(() -> new WriteBufferMemoryCheck(767, 256 << 20).requireRoom(LIMIT))
                .doesNotThrowAnyException();
        assertThatCode(() -> new WriteBufferMemoryCheck(1024, 512 << 10).requireRoom(LIMIT))
                .doesNotThrowAnyException();
    }

    @Test
    void onlyALackOfDirectMemory_isExplained() {
        OutOfMemoryError direct =
                new OutOfMemoryError("Cannot reserve 1 bytes of direct buffer memory");
        OutOfMemoryError threads = new OutOfMemoryError("unable to create native thread");

        assertThat(many.explain(direct)).hasMessageContaining("bucket.count = 1024");
        assertThatThrownBy(() -> many.explain(threads)).isSameAs(threads);
    }
}
