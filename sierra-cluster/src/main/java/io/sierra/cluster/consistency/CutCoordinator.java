package io.sierra.cluster.consistency;

import io.sierra.cluster.replica.CutWritePause;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.cluster.transport.PeerMessageSender;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Takes a consistent snapshot for a backup: the committed end positions of all partitions of a
 * cluster at one instant. Each node pauses commits for about one round trip: until it is told to
 * resume, or for at most {@link #PAUSE_TIMEOUT_NANOS}. If all nodes report their pause within that
 * time of the first request, the pauses overlapped. Thread-safe; calls block.
 *
 * <p>A node pauses for one coordinator at a time, and then runs at least as long as it paused, so
 * that its followers do not time out.
 */
public final class CutCoordinator {
    /** Maximum length of a pause, well below the election timeout. */
    private static final long PAUSE_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** Maximum number of attempts: a disk may be slow, or a leader may just have changed. */
    private static final int ATTEMPTS = 5;

    /** Bounds of the random backoff, which keeps two coordinators from colliding again. */
    private static final long MIN_BACKOFF_MILLIS = 250;

    private static final long MAX_BACKOFF_MILLIS = 400;
    private static final long CONFIRM_SECONDS = 2;

    /** Maximum wait for an earlier snapshot to finish; after that the client may have left. */
    private static final long LOCK_TIMEOUT_SECONDS = 5;

    private static final int PARTITION_BYTES = Integer.BYTES + Long.BYTES;

    private final int ownNode;
    private final int partitionCount;
    private final Consumer<CutWritePause> pauses;
    private final PeerMessageSender sender;
    private final Supplier<List<Integer>> nodes;
    private final IntFunction<CompletableFuture<Long>> latestEnd;
    private final ReentrantLock cutLock = new ReentrantLock();
    private final Map<Long, CutAttempt> attempts = new ConcurrentHashMap<>();

    /** Number of the last attempt; guarded by {@link #cutLock}. */
    private long lastNumber = ThreadLocalRandom.current().nextLong();

    /**
     * The nodes that did not respond in the last failed attempt. Later snapshots exclude them too,
     * or a hanging node would prolong every pause. Guarded by {@link #cutLock}.
     */
    private List<Integer> silent = List.of();

    /** This node's most recent pause; null if it has never paused. */
    private @Nullable PauseRequest lastPause;

    private long nextPauseNanos = System.nanoTime();

    private record PauseRequest(int node, long number, long startNanos, CutWritePause pause) {
        /** Returns the earliest start of the next pause if this pause ends at {@code endNanos}. */
        long nextNanos(long endNanos) {
            return startNanos + 2 * Math.min(endNanos - startNanos, PAUSE_TIMEOUT_NANOS);
        }
    }

    /** The nodes' responses to one snapshot attempt. Each response is set only once. */
    private static final class CutAttempt {
        /** By node index: completes with the partitions that the node leads, once it has paused. */
        private final Map<Integer, CompletableFuture<List<CutWritePause.Led>>> paused =
                new HashMap<>();

        private final Map<Integer, CompletableFuture<Boolean>> confirmed = new HashMap<>();

        /** Completes with true when all nodes have paused, or with false on the first rejection. */
        final CompletableFuture<Boolean> allPaused;

        final CompletableFuture<Boolean> allConfirmed;

        CutAttempt(List<Integer> nodes) {
            for (int node : nodes) {
                paused.put(node, new CompletableFuture<>());
                confirmed.put(node, new CompletableFuture<>());
            }
            allPaused = allOf(paused.values());
            allConfirmed = allOf(confirmed.values());
        }

        private static CompletableFuture<Boolean> allOf(
                Collection<? extends CompletableFuture<?>> answers) {
            return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
                    .thenApply(_ -> true);
        }

        void onPaused(int node, List<CutWritePause.Led> led) {
            CompletableFuture<List<CutWritePause.Led>> answer = paused.get(node);
            if (answer != null) {
                answer.complete(led);
            }
        }

        void onConfirmed(int node) {
            CompletableFuture<Boolean> answer = confirmed.get(node);
            if (answer != null) {
                answer.complete(true);
            }
        }

        /** Returns the nodes that did not respond in time. */
        List<Integer> silent() {
            return allPaused.isDone()
                    ? List.of()
                    : paused.entrySet().stream()
                            .filter(node -> !node.getValue().isDone())
                            .map(Map.Entry::getKey)
                            .toList();
        }

        /** Returns the ends by partition id, -1 if leaderless. Call after all nodes confirm. */
        List<Long> ends(int partitionCount) {
            long[] ends = new long[partitionCount];
            Arrays.fill(ends, -1);
            for (CompletableFuture<List<CutWritePause.Led>> answer : paused.values()) {
                for (CutWritePause.Led led : answer.join()) {
                    ends[led.partitionId()] = Math.max(ends[led.partitionId()], led.end());
                }
            }
            return Arrays.stream(ends).boxed().toList();
        }
    }

    /** Creates a coordinator; {@code nodes} supplies the live nodes, including this node. */
    public CutCoordinator(
            int ownNode,
            int partitionCount,
            Consumer<CutWritePause> pauses,
            PeerMessageSender sender,
            Supplier<List<Integer>> nodes,
            IntFunction<CompletableFuture<Long>> latestEnd) {
        this.ownNode = ownNode;
        this.partitionCount = partitionCount;
        this.pauses = pauses;
        this.sender = sender;
        this.nodes = nodes;
        this.latestEnd = latestEnd;
    }

    public record PartitionEnds(List<Long> ends, boolean areOfOneInstant) {}

    /**
     * Returns the ends, point-in-time if possible.
     *
     * @param skipsLeaderless true to return -1 for a partition without a leader, instead of
     *     throwing
     */
    public PartitionEnds takeCut(boolean skipsLeaderless) throws IOException {
        try {
            if (!cutLock.tryLock(LOCK_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                throw new IOException(
                        "another backup is starting on this node: run this backup again later");
            }
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
        try {

            for (int number = 0; number < ATTEMPTS; number++) {
                List<Integer> asked = new ArrayList<>(nodes.get());
                asked.removeAll(silent);
                CutAttempt attempt = new CutAttempt(asked);
                if (isOfOneInstant(attempt, asked)) {
                    List<Long> ends = attempt.ends(partitionCount);
                    if (ends.stream().allMatch(end -> end >= 0)) {
                        return new PartitionEnds(ends, /* areOfOneInstant= */ true);
                    }
                }
                // A silent node may lead no partition, so the next attempt excludes it.
                silent = attempt.silent();
                Thread.sleep(
                        ThreadLocalRandom.current()
                                .nextLong(MIN_BACKOFF_MILLIS, MAX_BACKOFF_MILLIS));
            }
            // Determines each end separately, without pausing any node.
            return new PartitionEnds(readIndex(skipsLeaderless), /* areOfOneInstant= */ false);
        } catch (InterruptedException e) {
            throw interrupted(e);
        } finally {
            cutLock.unlock();
        }
    }

    private static IOException interrupted(InterruptedException e) {
        Thread.currentThread().interrupt();
        return new IOException("interrupted", e);
    }

    private boolean isOfOneInstant(CutAttempt attempt, List<Integer> asked)
            throws InterruptedException {
        long number = ++lastNumber;
        attempts.put(number, attempt);
        try {
            long start = System.nanoTime();
            asked.forEach(node -> sendTo(node, MessageKinds.PAUSE, number));
            boolean havePaused = isTrue(attempt.allPaused, PAUSE_TIMEOUT_NANOS);
            boolean areTogether = havePaused && System.nanoTime() - start < PAUSE_TIMEOUT_NANOS;
            asked.forEach(node -> sendTo(node, MessageKinds.GO_ON, number));
            return areTogether
                    && isTrue(attempt.allConfirmed, TimeUnit.SECONDS.toNanos(CONFIRM_SECONDS));
        } finally {
            attempts.remove(number);
        }
    }

    private static boolean isTrue(CompletableFuture<Boolean> future, long nanos)
            throws InterruptedException {
        try {
            return future.get(nanos, TimeUnit.NANOSECONDS);
        } catch (TimeoutException | ExecutionException _) {
            return false;
        }
    }

    private List<Long> readIndex(boolean skipsLeaderless) throws IOException, InterruptedException {
        List<CompletableFuture<Long>> asked =
                IntStream.range(0, partitionCount)
                        .mapToObj(latestEnd)
                        .map(end ->
                                skipsLeaderless
                                        ? end.exceptionally(_ -> -1L)
                                                .completeOnTimeout(
                                                        -1L, CONFIRM_SECONDS, TimeUnit.SECONDS)
                                        : end)
                        .toList();
        try {
            CompletableFuture.allOf(asked.toArray(CompletableFuture[]::new)).get();
            return asked.stream().map(CompletableFuture::join).toList();
        } catch (ExecutionException e) {
            Throwable cause = e.getCause();
            throw new IOException(cause == null ? e.toString() : cause.getMessage(), e);
        }
    }

    private void sendTo(int node, byte kind, long number) {
        sendTo(node, ByteBuffer.allocate(1 + Long.BYTES).put(kind).putLong(number).array());
    }

    private void sendTo(int node, byte[] message) {
        if (node == ownNode) {
            onMessage(node, ByteBuffer.wrap(message));
        } else {
            var _ = sender.send(node, message);
        }
    }

    /** Handles a snapshot message from a node. Never blocks. */
    public void onMessage(int node, ByteBuffer message) {
        byte kind = message.get();
        long number = message.getLong();
        switch (kind) {
            case MessageKinds.PAUSE -> pause(node, number);
            case MessageKinds.GO_ON -> resume(node, number);
            default -> onResponse(node, kind, attempts.get(number), message);
        }
    }

    private static void onResponse(
            int node, byte kind, @Nullable CutAttempt attempt, ByteBuffer message) {
        if (attempt != null) {
            switch (kind) {
                case MessageKinds.PAUSED -> attempt.onPaused(node, read(message));
                case MessageKinds.SURE -> attempt.onConfirmed(node);
                default -> attempt.allPaused.complete(false);
            }
        }
    }

    private void pause(int node, long number) {
        long now = System.nanoTime();
        CutWritePause pause =
                new CutWritePause(
                        now + PAUSE_TIMEOUT_NANOS,
                        led -> reportPaused(node, number, led),
                        () -> sendTo(node, MessageKinds.SURE, number));
        if (begin(new PauseRequest(node, number, now, pause))) {
            pauses.accept(pause);
        } else {
            sendTo(node, MessageKinds.REJECTED, number);
        }
    }

    private synchronized boolean begin(PauseRequest asked) {
        if (asked.startNanos - nextPauseNanos < 0) {
            return false;
        }
        nextPauseNanos = asked.nextNanos(asked.startNanos + PAUSE_TIMEOUT_NANOS);
        lastPause = asked;
        return true;
    }

    private synchronized void resume(int node, long number) {
        PauseRequest asked = lastPause;
        if (asked != null && asked.node == node && asked.number == number) {
            asked.pause.resumeWrites();
            nextPauseNanos = asked.nextNanos(System.nanoTime());
        }
    }

    private void reportPaused(int node, long number, List<CutWritePause.Led> led) {
        ByteBuffer message =
                ByteBuffer.allocate(1 + Long.BYTES + led.size() * PARTITION_BYTES)
                        .put(MessageKinds.PAUSED)
                        .putLong(number);
        led.forEach(partition -> message.putInt(partition.partitionId()).putLong(partition.end()));
        sendTo(node, message.array());
    }

    private static List<CutWritePause.Led> read(ByteBuffer message) {
        List<CutWritePause.Led> led = new ArrayList<>();
        while (message.hasRemaining()) {
            led.add(new CutWritePause.Led(message.getInt(), message.getLong()));
        }
        return led;
    }
}
