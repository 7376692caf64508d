package io.sierra.consumers.subscription;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;

/** An executor that runs queued tasks on the test's thread, only when the test asks. */
final class SteppingExecutor implements Executor {
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private int executed;

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
    }

    int waiting() {
        return tasks.size();
    }

    int executed() {
        return executed;
    }

    /** Runs the next task; returns false if there is none. */
    boolean runNext() {
        Runnable task = tasks.poll();
        if (task != null) {
            executed++;
            task.run();
        }
        return task != null;
    }

    void runAll() {
        boolean ran = true;
        while (ran) {
            ran = runNext();
        }
    }
}
