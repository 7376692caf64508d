package io.sierra.cluster.clone;

import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.status.CloneProgress;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.storage.clone.CloneInstaller;
import io.sierra.storage.clone.CloneStagingDirectory;
import io.sierra.storage.concurrent.FailFastThreadGroup;
import io.sierra.storage.concurrent.Published;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Runs the threads for cloning, in which an empty node copies another node's data files. It serves
 * this node's files to others and, if this node is empty, downloads another node's files.
 * Thread-safe.
 */
public final class CloneService implements AutoCloseable {
    private static final long RECEIVER_TICK_MILLIS = 20;
    private static final int MAX_QUEUED_REQUESTS = 1_024;

    private final CloneDonor donor;
    private final @Nullable CloneReceiver receiver;
    private final CloneMessageQueue requests = new CloneMessageQueue(MAX_QUEUED_REQUESTS);
    private final CloneMessageQueue replies = new CloneMessageQueue(2 * FileDownload.WINDOW_CHUNKS);
    private final CompletableFuture<CloneInstaller> completion = new CompletableFuture<>();

    /** Completes when the receiver's thread has ended; null if the caller runs the steps. */
    @Published private volatile @Nullable CompletableFuture<Void> receiving;

    @Published private volatile boolean isClosed;

    /**
     * Decides whether this node may clone (rule N1). Call before the node starts its replicas or
     * joins a cluster.
     *
     * @param isMember whether the node has already stored a cluster id
     */
    public CloneService(CloneContext context, boolean isMember) throws IOException {
        this.donor = new CloneDonor(context);
        CloneStagingDirectory directory = context.directory();
        boolean mayBegin = context.options().isEnabled() && !isMember;
        if (context.store().hasNoEntriesOrVotes() && (mayBegin || directory.exists())) {
            directory.create();
            this.receiver = new CloneReceiver(context, completion::complete);
        } else {
            if (directory.exists()) {
                directory.delete();
            }
            this.receiver = null;
        }
    }

    /** Returns true while this node must ignore all replication messages. */
    public boolean isPending() {
        return receiver != null && receiver.isPending();
    }

    /** Returns true if this node may have a donor's files, which compaction cannot reach. */
    public boolean mayHoldDonorFiles() {
        return receiver != null && receiver.mayHoldFiles();
    }

    /** Returns null unless this node is cloning. */
    public @Nullable CloneProgress progress() {
        return receiver == null ? null : receiver.progress();
    }

    /** Completes once the clone is ready to be installed, and never if the node does not clone. */
    public CompletableFuture<CloneInstaller> completion() {
        return completion;
    }

    /** Receives one of the {@link CloneMessages}. Never blocks. */
    public void onMessage(int node, byte[] message) {
        MessageReader in = new MessageReader(message);
        if (in.readTypeCode() == MessageKinds.CLONE_REQUEST) {
            requests.add(node, in);
        } else if (receiver != null && !receiver.isFinished()) {
            replies.add(node, in);
        }
    }

    /** Starts the threads. Call at most once. */
    public void start() {
        startThread("sierra-clone-donor", this::runDonor);
        CompletableFuture<Void> ended = new CompletableFuture<>();
        receiving = ended;
        startThread(
                "sierra-clone",
                () -> {
                    try {
                        runReceiver();
                    } finally {
                        ended.complete(null);
                    }
                });
    }

    /**
     * Runs one step of each side on the calling thread. A simulation calls this instead of {@link
     * #start}.
     */
    public void step() {
        var _ = stepDonor(/* timeoutMillis= */ 0);
        if (receiver != null) {
            stepReceiver(receiver, /* timeoutMillis= */ 0, Runnable::run);
        }
    }

    private void runDonor() {
        try (donor) {
            long delayMillis = 0;
            while (!isClosed) {
                delayMillis = stepDonor(delayMillis);
            }
        }
    }

    private long stepDonor(long timeoutMillis) {
        requests.drain(
                timeoutMillis,
                (node, number, in) ->
                        donor.onRequest(node, number, CloneMessages.decodeRequest(in)));
        return donor.step();
    }

    private void runReceiver() {
        try (receiver) {
            while (receiver != null && !receiver.isFinished() && !isClosed) {
                stepReceiver(receiver, RECEIVER_TICK_MILLIS, this::verifyInBackground);
            }
        }
    }

    private void stepReceiver(CloneReceiver running, long timeoutMillis, Executor executor) {
        replies.drain(
                timeoutMillis,
                (_, number, in) -> running.onReply(number, CloneMessages.decodeReply(in)));
        running.step(executor);
    }

    private void verifyInBackground(Runnable task) {
        startThread(
                "sierra-clone-verify",
                () -> {
                    task.run();
                    replies.wake();
                });
    }

    private static void startThread(String name, Runnable task) {
        Thread.ofPlatform()
                .daemon()
                .name(name)
                .uncaughtExceptionHandler((_, bug) -> FailFastThreadGroup.logAndHalt(bug))
                .start(task);
    }

    /**
     * Waits until the receiver has stopped writing. Does not wait for the donor's thread, which
     * only reads files, and which may hang in cold storage.
     */
    @Override
    public void close() {
        isClosed = true;
        requests.wake();
        CompletableFuture<Void> running = receiving;
        if (running != null) {
            running.join();
        } else {
            donor.close();
            if (receiver != null) {
                receiver.close();
            }
        }
    }
}
