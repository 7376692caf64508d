package io.sierra.cluster.writers;

import io.sierra.cluster.MessageKinds;
import io.sierra.cluster.replica.WriterPause;
import io.sierra.cluster.routing.Sender;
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
 * Snapshot coordinator: finds the ends of all partitions of a cluster at one instant. Clients never
 * pause for it, so the nodes do, for about a round trip: each confirms nothing until it is told to
 * go on, or until {@link #HALT_NANOS} have passed. If all nodes report that they pause within that
 * time of the first request, there was an instant at which they all did. Any thread; the calls
 * block.
 *
 * <p>A node pauses for one other at a time, and then runs for at least as long as it has paused:
 * its followers have to hear it.
 */
final class SnapshotCoordinator {
    /** Maximum pause: well below the silence after which followers look for a leader. */
    private static final long HALT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** Maximum number of attempts: a disk may be slow, or a leader may just have changed. */
    private static final int ATTEMPTS = 5;

    /** Random delay between attempts, so that two nodes do not refuse each other again. */
    private static final long MIN_PAUSE_MILLIS = 250;

    private static final long MAX_PAUSE_MILLIS = 400;
    private static final long SURE_SECONDS = 2;

    /** Maximum wait of a caller for the request before its own: it may have gone by then. */
    private static final long PATIENCE_SECONDS = 5;

    private static final int PARTITION_BYTES = Integer.BYTES + Long.BYTES;

    private final int ownNode;
    private final int partitionCount;
    private final Consumer<WriterPause> pauses;
    private final Sender sender;
    private final Supplier<List<Integer>> nodes;
    private final IntFunction<CompletableFuture<Long>> latestEnd;
    private final ReentrantLock oneAtATime = new ReentrantLock();
    private final Map<Long, Attempt> attempts = new ConcurrentHashMap<>();

    /** Number of the last attempt; belongs to the caller whose turn it is. */
    private long lastNumber = ThreadLocalRandom.current().nextLong();

    /** Last pause of this node; null if there was none. */
    private @Nullable Asked lastAsked;

    /** Earliest time of the next pause. */
    private long nextPauseNanos = System.nanoTime();

    /** A pause, and the node that has requested it. */
    private record Asked(int node, long number, long startNanos, WriterPause pause) {
        /** Earliest time of the next pause if this one ends at {@code endNanos}. */
        long nextNanos(long endNanos) {
            return startNanos + 2 * Math.min(endNanos - startNanos, HALT_NANOS);
        }
    }

    /** Answers of the nodes to one attempt. Each is given once, and never changes. */
    private static final class Attempt {
        /** Partitions that each node leads, once it pauses. */
        private final Map<Integer, CompletableFuture<List<WriterPause.Led>>> paused =
                new HashMap<>();

        private final Map<Integer, CompletableFuture<Boolean>> confirmed = new HashMap<>();

        /** Whether all nodes pause; false as soon as one refuses. */
        final CompletableFuture<Boolean> standing;

        final CompletableFuture<Boolean> sure;

        Attempt(List<Integer> nodes) {
            for (int node : nodes) {
                paused.put(node, new CompletableFuture<>());
                confirmed.put(node, new CompletableFuture<>());
            }
            standing = allOf(paused.values());
            sure = allOf(confirmed.values());
        }

        private static CompletableFuture<Boolean> allOf(
                Collection<? extends CompletableFuture<?>> answers) {
            return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
                    .thenApply(_ -> true);
        }

        void onPaused(int node, List<WriterPause.Led> led) {
            CompletableFuture<List<WriterPause.Led>> answer = paused.get(node);
            if (answer != null) {
                answer.complete(led);
            }
        }

        void onSure(int node) {
            CompletableFuture<Boolean> answer = confirmed.get(node);
            if (answer != null) {
                answer.complete(true);
            }
        }

        /** Nodes that have not answered in time. */
        List<Integer> silent() {
            return standing.isDone()
                    ? List.of()
                    : paused.entrySet().stream()
                            .filter(node -> !node.getValue().isDone())
                            .map(Map.Entry::getKey)
                            .toList();
        }

        /** Ends by partition id, once all nodes are sure; -1 where none of them leads. */
        List<Long> ends(int partitionCount) {
            long[] ends = new long[partitionCount];
            Arrays.fill(ends, -1);
            for (CompletableFuture<List<WriterPause.Led>> answer : paused.values()) {
                for (WriterPause.Led led : answer.join()) {
                    ends[led.partitionId()] = Math.max(ends[led.partitionId()], led.end());
                }
            }
            return Arrays.stream(ends).boxed().toList();
        }
    }

    /**
     * Creates the coordinator of a node.
     *
     * @param pauses pauses this node's threads
     * @param nodes that are up, this one included
     * @param latestEnd finds an end that a partition has reached at the time of the call
     */
    SnapshotCoordinator(
            int ownNode,
            int partitionCount,
            Consumer<WriterPause> pauses,
            Sender sender,
            Supplier<List<Integer>> nodes,
            IntFunction<CompletableFuture<Long>> latestEnd) {
        this.ownNode = ownNode;
        this.partitionCount = partitionCount;
        this.pauses = pauses;
        this.sender = sender;
        this.nodes = nodes;
        this.latestEnd = latestEnd;
    }

    /** Ends of all partitions. */
    record Ends(List<Long> ends, boolean areOfOneInstant) {}

    /**
     * Finds the ends at one instant or, if that fails, each of them at its own.
     *
     * @throws IOException if a partition has no leader, or earlier requests take too long
     */
    Ends find() throws IOException {
        try {
            if (!oneAtATime.tryLock(PATIENCE_SECONDS, TimeUnit.SECONDS)) {
                throw new IOException("another backup is starting");
            }
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
        try {
            List<Integer> silent = List.of();
            for (int number = 0; number < ATTEMPTS; number++) {
                List<Integer> asked = new ArrayList<>(nodes.get());
                asked.removeAll(silent);
                Attempt attempt = new Attempt(asked);
                if (isOfOneInstant(attempt, asked)) {
                    List<Long> ends = attempt.ends(partitionCount);
                    if (ends.stream().allMatch(end -> end >= 0)) {
                        return new Ends(ends, /* areOfOneInstant= */ true);
                    }
                }
                // A silent node may lead nothing: the next attempt goes on without it.
                silent = attempt.silent();
                Thread.sleep(
                        ThreadLocalRandom.current().nextLong(MIN_PAUSE_MILLIS, MAX_PAUSE_MILLIS));
            }
            return findOneByOne();
        } catch (InterruptedException e) {
            throw interrupted(e);
        } finally {
            oneAtATime.unlock();
        }
    }

    /** Finds each end at an instant of its own, for which no node has to pause. */
    Ends findOneByOne() throws IOException {
        try {
            return new Ends(latestEnds(), /* areOfOneInstant= */ false);
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
    }

    private static IOException interrupted(InterruptedException e) {
        Thread.currentThread().interrupt();
        return new IOException("interrupted", e);
    }

    private boolean isOfOneInstant(Attempt attempt, List<Integer> asked)
            throws InterruptedException {
        long number = ++lastNumber;
        attempts.put(number, attempt);
        try {
            long start = System.nanoTime();
            asked.forEach(node -> tell(node, MessageKinds.PAUSE, number));
            boolean stood = isTrue(attempt.standing, HALT_NANOS);
            boolean areTogether = stood && System.nanoTime() - start < HALT_NANOS;
            asked.forEach(node -> tell(node, MessageKinds.GO_ON, number));
            return areTogether && isTrue(attempt.sure, TimeUnit.SECONDS.toNanos(SURE_SECONDS));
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

    private List<Long> latestEnds() throws IOException, InterruptedException {
        List<CompletableFuture<Long>> asked =
                IntStream.range(0, partitionCount).mapToObj(latestEnd).toList();
        try {
            CompletableFuture.allOf(asked.toArray(CompletableFuture[]::new)).get();
            return asked.stream().map(CompletableFuture::join).toList();
        } catch (ExecutionException e) {
            Throwable cause = e.getCause();
            throw new IOException(cause == null ? e.toString() : cause.getMessage(), e);
        }
    }

    private void tell(int node, byte kind, long number) {
        byte[] message = ByteBuffer.allocate(1 + Long.BYTES).put(kind).putLong(number).array();
        if (node == ownNode) {
            onMessage(node, ByteBuffer.wrap(message));
        } else {
            var _ = sender.send(node, message);
        }
    }

    /** Never blocks. */
    void onMessage(int node, ByteBuffer message) {
        byte kind = message.get();
        long number = message.getLong();
        switch (kind) {
            case MessageKinds.PAUSE -> pause(node, number);
            case MessageKinds.GO_ON -> goOn(node, number);
            case MessageKinds.PAUSED -> {
                Attempt attempt = attempts.get(number);
                if (attempt != null) {
                    attempt.onPaused(node, read(message));
                }
            }
            case MessageKinds.SURE -> {
                Attempt attempt = attempts.get(number);
                if (attempt != null) {
                    attempt.onSure(node);
                }
            }
            default -> {
                Attempt attempt = attempts.get(number);
                if (attempt != null) {
                    attempt.standing.complete(false);
                }
            }
        }
    }

    private void pause(int node, long number) {
        long now = System.nanoTime();
        WriterPause pause =
                new WriterPause(
                        now + HALT_NANOS,
                        led -> answerStanding(node, number, led),
                        () -> tell(node, MessageKinds.SURE, number));
        if (begin(new Asked(node, number, now, pause))) {
            pauses.accept(pause);
        } else {
            tell(node, MessageKinds.REFUSED, number);
        }
    }

    private synchronized boolean begin(Asked asked) {
        if (asked.startNanos - nextPauseNanos < 0) {
            return false;
        }
        nextPauseNanos = asked.nextNanos(asked.startNanos + HALT_NANOS);
        lastAsked = asked;
        return true;
    }

    private synchronized void goOn(int node, long number) {
        Asked asked = lastAsked;
        if (asked != null && asked.node == node && asked.number == number) {
            asked.pause.end();
            nextPauseNanos = asked.nextNanos(System.nanoTime());
        }
    }

    private void answerStanding(int node, long number, List<WriterPause.Led> led) {
        ByteBuffer message =
                ByteBuffer.allocate(1 + Long.BYTES + led.size() * PARTITION_BYTES)
                        .put(MessageKinds.PAUSED)
                        .putLong(number);
        led.forEach(partition -> message.putInt(partition.partitionId()).putLong(partition.end()));
        if (node == ownNode) {
            onMessage(node, message.flip());
        } else {
            var _ = sender.send(node, message.array());
        }
    }

    private static List<WriterPause.Led> read(ByteBuffer message) {
        List<WriterPause.Led> led = new ArrayList<>();
        while (message.hasRemaining()) {
            led.add(new WriterPause.Led(message.getInt(), message.getLong()));
        }
        return led;
    }
}
