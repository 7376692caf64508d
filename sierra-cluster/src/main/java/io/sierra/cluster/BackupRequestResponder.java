package io.sierra.cluster;

import io.sierra.protocol.reply.Failure;
import io.sierra.storage.concurrent.PeriodicTask;
import io.sierra.storage.meta.BackupRequestFiles;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers the {@link BackupRequestFiles} of a cluster node, but only once the node's own files have
 * every event that any node acknowledged before the request.
 */
final class BackupRequestResponder {
    private static final Logger LOG = LoggerFactory.getLogger(BackupRequestResponder.class);
    private static final Duration INTERVAL = Duration.ofMillis(500);
    private static final Duration WAIT_STEP = Duration.ofMillis(20);

    /** How long to wait for the quorums, and for the local replicas to catch up. */
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final Node node;
    private final IntToLongFunction storedEnds;
    private final BackupRequestFiles files;
    private final PeriodicTask task =
            new PeriodicTask("sierra-backup-requests", INTERVAL, this::answerAll);

    /**
     * @param storedEnds the committed end of a partition in the local files; negative if the local
     *     replica is absent or unusable
     */
    BackupRequestResponder(Node node, IntToLongFunction storedEnds, BackupRequestFiles files) {
        this.node = node;
        this.storedEnds = storedEnds;
        this.files = files;
    }

    void start() {
        try {
            files.deleteAllReplies();
        } catch (IOException e) {
            LOG.debug("cannot delete the old replies to backups", e);
        }
        task.start();
    }

    void stop() {
        var _ = task.stop();
    }

    private void answerAll() {
        try {
            List<String> ids = files.pendingIds();
            Optional<List<Long>> ends = ids.isEmpty() ? Optional.empty() : awaitCurrentEnds();
            for (String id : ids) {
                answer(id, ends);
            }
        } catch (IOException e) {
            LOG.debug("cannot answer the request of a backup", e); // the tool reports it
        }
    }

    private void answer(String id, Optional<List<Long>> ends) throws IOException {
        try {
            if (ends.isPresent() && files.isPending(id)) {
                files.writeReply(id, ends.get());
            }
        } finally {
            files.deleteRequest(id);
        }
    }

    private Optional<List<Long>> awaitCurrentEnds() {
        long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
        int[] partitionIds = IntStream.range(0, node.partitioning().partitionCount()).toArray();
        CompletableFuture<@Nullable Failure> barrier = node.readBarrier(partitionIds);
        if (!await(barrier::isDone, deadlineNanos) || barrier.join() != null) {
            return Optional.empty();
        }
        List<Long> ends = IntStream.of(partitionIds).mapToObj(node.reader()::watermark).toList();
        return await(() -> areStored(ends), deadlineNanos) ? Optional.of(ends) : Optional.empty();
    }

    private boolean areStored(List<Long> ends) {
        return IntStream.range(0, ends.size())
                .allMatch(id -> storedEnds.applyAsLong(id) >= ends.get(id));
    }

    private boolean await(BooleanSupplier condition, long deadlineNanos) {
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadlineNanos > 0 || !task.sleep(WAIT_STEP)) {
                return false;
            }
        }
        return true;
    }
}
