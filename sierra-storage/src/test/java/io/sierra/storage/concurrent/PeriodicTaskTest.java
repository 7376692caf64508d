package io.sierra.storage.concurrent;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
final class PeriodicTaskTest {
    private static final Duration NEVER = Duration.ofDays(1);

    private final List<String> calls = new CopyOnWriteArrayList<>();

    @Test
    void start_runsStepImmediatelyOnNamedDaemonThread() {
        CompletableFuture<Thread> ran = new CompletableFuture<>();
        PeriodicTask task =
                new PeriodicTask("task", NEVER, () -> ran.complete(Thread.currentThread()));

        task.start();

        Thread thread = ran.join();
        assertThat(thread.getName()).isEqualTo("task");
        assertThat(thread.isDaemon()).isTrue();
        assertThat(task.stop()).isTrue();
        assertThat(thread.isAlive()).isFalse();
    }

    @Test
    void step_repeatsAfterInterval() throws InterruptedException {
        CountDownLatch steps = new CountDownLatch(3);
        PeriodicTask task = new PeriodicTask("task", Duration.ofNanos(1), steps::countDown);

        task.start();

        steps.await();
        assertThat(task.stop()).isTrue();
    }

    @Test
    void step_withBacklog_repeatsWithoutWaitingForInterval() throws InterruptedException {
        CountDownLatch backlog = new CountDownLatch(3);
        PeriodicTask task =
                new PeriodicTask(
                        "task",
                        NEVER,
                        () -> {
                            calls.add("step");
                            backlog.countDown();
                            return backlog.getCount() > 0;
                        },
                        () -> calls.add("final, interrupted: " + Thread.interrupted()));

        task.start();

        backlog.await();
        assertThat(task.stop()).isTrue();
        assertThat(calls).containsExactly("step", "step", "step", "final, interrupted: false");
    }

    @Test
    void runUntilIdle_completesAfterTheBacklog() {
        CountDownLatch backlog = new CountDownLatch(3);
        PeriodicTask task =
                new PeriodicTask(
                        "task",
                        NEVER,
                        () -> {
                            backlog.countDown();
                            return backlog.getCount() > 0;
                        },
                        () -> {});
        var remaining = task.runUntilIdle().thenApply(_ -> backlog.getCount());

        task.start();

        assertThat(remaining.join()).isZero();
        task.runUntilIdle().join(); // ends the endless interval
        assertThat(task.stop()).isTrue();
    }

    @Test
    void stop_beforeStart_runsNothingAndEndsPauses() {
        PeriodicTask task = new PeriodicTask("task", NEVER, () -> calls.add("step"));
        assertThat(task.isStopped()).isFalse();
        assertThat(task.sleep(Duration.ZERO)).isTrue();

        assertThat(task.stop()).isTrue();

        assertThat(task.isStopped()).isTrue();
        assertThat(task.sleep(NEVER)).isFalse();
        assertThat(task.throttle()).isFalse();
        assertThat(calls).isEmpty();
    }

    @Test
    void sleep_interrupted_returnsFalseAndKeepsInterruptFlag() {
        PeriodicTask task = new PeriodicTask("task", NEVER, () -> {});
        Thread.currentThread().interrupt();

        boolean continues = task.sleep(NEVER);

        assertThat(Thread.interrupted()).isTrue();
        assertThat(continues).isFalse();
    }
}
