package io.sierra.storage.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.testing.PollingSupport;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class IndexExecutorsTest {

    @Test
    void close_awaitsRunningTaskAndDropsDelayedTasks() throws InterruptedException {
        IndexExecutors maintenance = new IndexExecutors();
        CountDownLatch running = new CountDownLatch(1);
        CountDownLatch mayEnd = new CountDownLatch(1);
        AtomicInteger done = new AtomicInteger();
        maintenance
                .mergeExecutor()
                .schedule(
                        () -> {
                            running.countDown();
                            await(mayEnd);
                            done.addAndGet(1);
                        },
                        0);
        maintenance.mergeExecutor().schedule(() -> done.addAndGet(10), 0);
        maintenance.mergeExecutor().schedule(() -> done.addAndGet(100), 600_000);
        running.await();
        Thread closing = Thread.ofPlatform().start(maintenance::close);
        while (closing.getState() != Thread.State.TIMED_WAITING) PollingSupport.pause();
        mayEnd.countDown();
        closing.join();
        assertThat(done.get() % 10).isEqualTo(1);
        assertThat(done.get()).isLessThan(100);
        maintenance.flushExecutor().schedule(() -> done.set(-1), 0);
        assertThat(done.get()).isNotEqualTo(-1);
    }

    @Test
    void flush_isNotBlockedByRunningMerge() throws InterruptedException {
        try (IndexExecutors maintenance = new IndexExecutors()) {
            CountDownLatch sealed = new CountDownLatch(1);
            CountDownLatch merged = new CountDownLatch(1);
            maintenance
                    .mergeExecutor()
                    .schedule(
                            () -> {
                                await(sealed);
                                merged.countDown();
                            },
                            0);
            maintenance.flushExecutor().schedule(sealed::countDown, 0);
            merged.await();
            assertThat(merged.getCount()).isZero();
        }
    }

    @Test
    void executor_reportsAWaitingTaskOnlyOnceThatTaskIsDue() throws InterruptedException {
        try (IndexExecutors maintenance = new IndexExecutors()) {
            BackgroundExecutor merging = maintenance.mergeExecutor();
            CountDownLatch running = new CountDownLatch(1);
            CountDownLatch mayEnd = new CountDownLatch(1);
            merging.schedule(
                    () -> {
                        running.countDown();
                        await(mayEnd);
                    },
                    0);
            running.await();
            merging.schedule(() -> {}, 600_000);
            assertThat(merging.hasWaitingTask()).isFalse();
            merging.schedule(() -> {}, 0);
            assertThat(merging.hasWaitingTask()).isTrue();
            mayEnd.countDown();
        }
    }

    private static void await(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
