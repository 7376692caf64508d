package io.sierra.storage.concurrent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class PerThreadBatchTest {
    private final AtomicInteger runs = new AtomicInteger();
    private final Runnable signal = runs::incrementAndGet;

    @AfterEach
    void endBatch() {
        PerThreadBatch.end();
    }

    @Test
    void signalDeferredTwice_runsOnceWhenTheBatchEnds() {
        assertThat(PerThreadBatch.begin()).isTrue();
        assertThat(PerThreadBatch.defer(signal)).isTrue();
        assertThat(PerThreadBatch.defer(signal)).isTrue();
        assertThat(runs).hasValue(0);

        PerThreadBatch.end();

        assertThat(runs).hasValue(1);
    }

    @Test
    void failedSignal_endsTheBatch_andLosesNoOtherSignal() {
        Runnable failing =
                () -> {
                    throw new IllegalStateException("the link is broken");
                };
        assertThat(PerThreadBatch.begin()).isTrue();
        assertThat(PerThreadBatch.defer(signal)).isTrue();
        assertThat(PerThreadBatch.defer(failing)).isTrue();

        assertThatIllegalStateException().isThrownBy(PerThreadBatch::end);

        assertThat(PerThreadBatch.begin()).as("a new batch begins").isTrue();
        PerThreadBatch.end();
        assertThat(runs).hasValue(1);
    }
}
