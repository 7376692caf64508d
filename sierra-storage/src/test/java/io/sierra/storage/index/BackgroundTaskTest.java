package io.sierra.storage.index;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class BackgroundTaskTest {
    private final ManualExecutor executor = new ManualExecutor();
    private final IndexOptions options = executor.toOptions();

    @Test
    void failedStep_isRetriedWithBackoff() {
        BackgroundTask task = task(List.of());
        task.schedule();
        executor.runOne();

        assertThat(task.lastError()).contains("injected failure");
        assertThat(executor.lastDelayMillis()).isEqualTo(10);
        executor.runOne();
        assertThat(executor.lastDelayMillis()).isEqualTo(20);
    }

    @Test
    void stepThrowingError_isRetried() {
        BackgroundTask task =
                new BackgroundTask(
                        "a test",
                        executor,
                        options,
                        () -> {
                            throw new StackOverflowError("injected failure");
                        });
        task.schedule();
        executor.runOne();

        assertThat(task.lastError()).contains("injected failure");
        assertThat(executor.isIdle()).isFalse();
    }

    /** Stopping the task may itself have caused the failure, so it is not reported. */
    @Test
    void failureAfterStop_isNotReportedOrRetried() {
        List<BackgroundTask> stopped = new ArrayList<>();
        BackgroundTask task = task(stopped);
        stopped.add(task);
        task.schedule();
        executor.runOne();

        assertThat(task.lastError()).isNull();
        assertThat(executor.isIdle()).isTrue();
        assertThat(task.isClosed()).isTrue();
        task.close();
    }

    /** Returns a task whose step stops the given tasks and then fails. */
    private BackgroundTask task(List<BackgroundTask> stopped) {
        return new BackgroundTask(
                "a test",
                executor,
                options,
                () -> {
                    stopped.forEach(BackgroundTask::stop);
                    throw new IOException("injected failure");
                });
    }
}
