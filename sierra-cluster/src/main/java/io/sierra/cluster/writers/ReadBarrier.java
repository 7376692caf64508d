package io.sierra.cluster.writers;

import io.sierra.cluster.Node;
import io.sierra.cluster.remote.RemotePartitions;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;

/**
 * Lets readers on all nodes see a partition up to an end, in one round trip. That is for events
 * that take something away, such as contents or rights: after their reply no node may show the
 * state before. Any thread.
 */
final class ReadBarrier {
    /** Wait for the own copy, which usually is there at once. Readers ask other nodes after it. */
    private static final long OWN_COPY_MILLIS = 50;

    private final RemotePartitions remote;
    private final VisibilityWaiter shown;
    private final List<IntConsumer> followers = new CopyOnWriteArrayList<>();

    /** Answers other nodes from now on. */
    ReadBarrier(RemotePartitions remote, VisibilityWaiter shown) {
        this.remote = remote;
        this.shown = shown;
        remote.showBy(this::showHere);
    }

    /** See {@link Node#onShow}. */
    void onShow(IntConsumer follower) {
        followers.add(follower);
    }

    /** See {@link Node#awaitVisibleOnAllNodes}. */
    void showOn(List<Integer> nodes, int partitionId, long end) {
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            nodes.forEach(node -> threads.execute(() -> remote.showOn(node, partitionId, end)));
        }
    }

    private void showHere(int partitionId, long end) {
        CompletableFuture<Boolean> isSeen = new CompletableFuture<>();
        shown.whenVisible(partitionId, end, () -> isSeen.complete(true));
        if (!isSeen.completeOnTimeout(false, OWN_COPY_MILLIS, TimeUnit.MILLISECONDS).join()) {
            remote.onEnd(partitionId, end);
        }
        followers.forEach(follower -> follower.accept(partitionId));
    }
}
