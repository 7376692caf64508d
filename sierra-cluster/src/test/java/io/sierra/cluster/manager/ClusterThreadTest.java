package io.sierra.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class ClusterThreadTest {
    @Test
    void overdue_countsFromTheStartOfAStuckTask() {
        ClusterThread thread = new ClusterThread();
        CompletableFuture<Long> started = new CompletableFuture<>();
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        assertThat(thread.overdue()).isZero();
        try {
            thread.scheduleWithFixedDelay(
                    () -> {
                        started.complete(System.nanoTime());
                        var _ = released.join();
                    },
                    /* delayMillis= */ 1);
            long startNanos = started.join();
            Duration stuck = Duration.ofNanos(System.nanoTime() - startNanos);

            assertThat(thread.overdue()).isPositive().isGreaterThanOrEqualTo(stuck);
        } finally {
            released.complete(true);
            thread.close();
        }
    }
}
