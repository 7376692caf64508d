package io.sierra.cluster.consistency;

import io.sierra.cluster.remote.ControlService;
import io.sierra.cluster.remote.RemoteReadManager;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;

/**
 * Waits until readers on all nodes can see a partition up to a given sequence, in one round trip.
 * Used for erasures and permission changes, after whose reply no node may serve the old state.
 * Thread-safe.
 */
public final class VisibilityBroadcast {
    /** How long to wait for the local replica before readers switch to remote replicas. */
    private static final long LOCAL_WAIT_MILLIS = 50;

    private final RemoteReadManager remote;
    private final ControlService control;
    private final CommitVisibilityWaiter visibility;
    private final List<IntConsumer> listeners = new CopyOnWriteArrayList<>();

    public VisibilityBroadcast(
            RemoteReadManager remote, ControlService control, CommitVisibilityWaiter visibility) {
        this.remote = remote;
        this.control = control;
        this.visibility = visibility;
    }

    /** See {@code Cluster.onVisibilityRequest}. */
    public void onVisibilityRequest(IntConsumer listener) {
        listeners.add(listener);
    }

    /** See {@code Cluster.awaitVisibleOnAllNodes}. */
    public void awaitVisibleOn(List<Integer> nodes, int partitionId, long end) {
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            nodes.forEach(
                    node -> threads.execute(() -> control.awaitVisibleOn(node, partitionId, end)));
        }
    }

    /** Handles another node's {@link #awaitVisibleOn}. */
    public void awaitVisibleLocally(int partitionId, long end) {
        CompletableFuture<Boolean> isSeen = new CompletableFuture<>();
        visibility.whenVisible(partitionId, end, () -> isSeen.complete(true));
        if (!isSeen.completeOnTimeout(false, LOCAL_WAIT_MILLIS, TimeUnit.MILLISECONDS).join()) {
            remote.onCommittedEnd(partitionId, end);
        }
        listeners.forEach(listener -> listener.accept(partitionId));
    }
}
