package io.sierra.testing;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Closes the nodes of a test cluster concurrently, because each node waits for a handover. */
public final class ConcurrentCloser {
    private static final Executor NEW_THREAD = task -> new Thread(task, "closer").start();

    private ConcurrentCloser() {}

    /** Waits until all nodes are closed, and then throws the failure of any of them. */
    public static <T> void closeAll(Stream<T> nodes, Consumer<T> close) {
        CompletableFuture.allOf(
                        nodes.map(node ->
                                        CompletableFuture.runAsync(
                                                () -> close.accept(node), NEW_THREAD))
                                .toArray(CompletableFuture<?>[]::new))
                .join();
    }
}
