package io.sierra.client.internal.subscription;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.Positions;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class PartitionEndPositionCacheTest {
    private static final Duration LIMIT = Duration.ofHours(1);
    private static final Positions ENDS = Positions.parse("0=17");

    private long now;
    private int requests;
    private final PartitionEndPositionCache cache = new PartitionEndPositionCache(LIMIT, () -> now);

    /** Reads the cache. A new request has used up its time when it returns. */
    private Optional<Positions> get(CompletableFuture<Positions> reply) {
        return cache.get(() -> {
            requests++;
            now += LIMIT.toNanos();
            return reply;
        });
    }

    @Test
    void overdueRequest_isNeitherAwaitedNorRepeated() {
        CompletableFuture<Positions> pending = new CompletableFuture<>();
        for (int gauge = 0; gauge < 20; gauge++) {
            assertThat(get(pending)).isEmpty();
            now += LIMIT.toNanos();
        }
        pending.complete(ENDS);
        assertThat(get(pending)).contains(ENDS);
        assertThat(requests).isOne();
    }

    @Test
    void failure_isKeptForTheLimit_andThenRetried() {
        assertThat(get(CompletableFuture.failedFuture(new IllegalStateException()))).isEmpty();
        now += LIMIT.toNanos();
        assertThat(get(CompletableFuture.completedFuture(ENDS))).isEmpty();
        now++;
        assertThat(get(CompletableFuture.completedFuture(ENDS))).contains(ENDS);
        assertThat(requests).isEqualTo(2);
    }
}
