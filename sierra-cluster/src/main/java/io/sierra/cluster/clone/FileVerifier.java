package io.sierra.cluster.clone;

import io.sierra.storage.clone.CloneFileInfo;
import io.sierra.storage.clone.ReceivedBucket;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/**
 * Verifies the data files that this node has downloaded from another node. Runs on separate
 * threads, while the next files are downloaded.
 */
final class FileVerifier implements AutoCloseable {
    /** A compressed segment takes longer to verify than to receive. */
    private static final int MAX_RUNNING = 4;

    private final ReceivedBucket bucket;
    private final Executor executor;
    private final List<Task> running = new ArrayList<>();

    record Corruption(CloneFileInfo file, String problem) {}

    private record Task(CloneFileInfo file, CompletableFuture<Optional<String>> problem) {}

    FileVerifier(ReceivedBucket bucket, Executor executor) {
        this.bucket = bucket;
        this.executor = executor;
    }

    boolean isBusy() {
        return running.size() >= MAX_RUNNING;
    }

    boolean isIdle() {
        return running.isEmpty();
    }

    void submit(CloneFileInfo file, long dataEnd) {
        running.add(
                new Task(
                        file,
                        CompletableFuture.supplyAsync(() -> verify(file, dataEnd), executor)));
    }

    private Optional<String> verify(CloneFileInfo file, long dataEnd) {
        try {
            return Optional.ofNullable(bucket.verifyAndAccept(file, dataEnd));
        } catch (IOException e) {
            throw new CompletionException(e);
        }
    }

    /** Removes the finished tasks, and returns their findings. */
    List<Corruption> poll() throws IOException {
        List<Corruption> found = new ArrayList<>();
        for (Task task : running.stream().filter(each -> each.problem.isDone()).toList()) {
            running.remove(task);
            if (task.problem.isCompletedExceptionally()) {
                Throwable cause = task.problem.exceptionNow();
                throw new IOException(
                        "cannot verify %s: %s".formatted(task.file.name(), cause), cause);
            }
            task.problem
                    .resultNow()
                    .ifPresent(problem -> found.add(new Corruption(task.file, problem)));
        }
        return found;
    }

    /** Waits for the tasks, so that the caller may delete their files. */
    @Override
    public void close() {
        for (Task task : running) {
            var _ = task.problem.exceptionally(_ -> Optional.empty()).join();
        }
        running.clear();
    }
}
