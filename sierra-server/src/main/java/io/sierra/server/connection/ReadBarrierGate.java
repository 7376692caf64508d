package io.sierra.server.connection;

import io.sierra.cluster.Node;
import io.sierra.cluster.consistency.ReadBarriers;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds the reads of one connection until their partitions are current, and then sets their
 * watermarks and passes them on in order. On a single server, all reads pass at once.
 *
 * <p>A held read must not see the connection's later appends, so these wait while {@link
 * #hasHeldReads} is true. A pipeline that alternates reads and appends would thus pay a round trip
 * for each read. Instead, its second read starts a barrier on all partitions, which serves the rest
 * of the buffered input.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class ReadBarrierGate {
    /** How long a read that could pass waits for the other reads of its batch. */
    private static final long BATCH_WAIT_MILLIS = 20;

    private final ClientConnection connection;
    private final Node node;
    private final Consumer<PendingRead> onPassed;
    private final ArrayDeque<HeldRead> held = new ArrayDeque<>(0);
    private Batch batch = new Batch(/* endBytes= */ 0, /* ticket= */ 0);

    /** The requests that end within this many bytes of input have waited behind a held read. */
    private long delayedInputBytes;

    private boolean isTimerSet;

    /** The reads that had arrived when a ticket was taken. They pass together, to share a write. */
    private static final class Batch {
        /** The length of the connection's input at that time. */
        final long endBytes;

        final long ticket;
        int waitingReads;

        /** Whether a barrier on all partitions has been started for the ticket. */
        boolean isCovered;

        Batch(long endBytes, long ticket) {
            this.endBytes = endBytes;
            this.ticket = ticket;
        }
    }

    private static final class HeldRead {
        final PendingRead read;
        final Batch batch;
        boolean isWaiting;

        HeldRead(PendingRead read, Batch batch, boolean isWaiting) {
            this.read = read;
            this.batch = batch;
            this.isWaiting = isWaiting;
        }
    }

    ReadBarrierGate(ClientConnection connection, Node node, Consumer<PendingRead> onPassed) {
        this.connection = connection;
        this.node = node;
        this.onPassed = onPassed;
    }

    /** Returns true if a read of this connection needs a barrier. */
    boolean guards(ClientReadRequest request) {
        return node.cluster() != null
                && switch (request.consistency()) {
                    case CURRENT -> true;
                    case OF_CONNECTION -> !connection.session().readsLocally();
                    case LOCAL -> false;
                };
    }

    void onRead(PendingRead read) {
        if (read.isGuarded()) {
            if (connection.parsedBytes() > batch.endBytes) {
                batch = new Batch(connection.receivedBytes(), barriers().ticket());
            }
            read.setTicket(batch.ticket);
            read.setCurrentPartitions(read.read().partitionsToAwait(node));
        }
        if (!isCurrent(read)) {
            hold(read);
        } else if (held.isEmpty()) {
            pass(read);
        } else {
            held.add(new HeldRead(read, batch, /* isWaiting= */ false));
        }
    }

    private void hold(PendingRead read) {
        HeldRead entry = new HeldRead(read, batch, /* isWaiting= */ true);
        held.add(entry);
        batch.waitingReads++;
        if (!batch.isCovered && connection.parsedBytes() <= delayedInputBytes) {
            // No read waits for this barrier as a whole, so a lost quorum delays no other read.
            batch.isCovered = true;
            ReadBarriers barriers = barriers();
            barriers.await(node.partitionIds(), batch.ticket, _ -> barriers.flush());
        }
        await(
                read,
                read.currentPartitions(),
                () -> {
                    entry.isWaiting = false;
                    entry.batch.waitingReads--;
                    passInOrder(/* waitsForBatch= */ true);
                });
    }

    private boolean isCurrent(PendingRead read) {
        for (int id : read.currentPartitions()) {
            if (!read.followsAppendTo(id) && !barriers().isCurrent(id, read.ticket())) {
                return false;
            }
        }
        return true;
    }

    private void passInOrder(boolean waitsForBatch) {
        while (!held.isEmpty() && !held.getFirst().isWaiting) {
            if (waitsForBatch && held.getFirst().batch.waitingReads > 0) {
                setTimer();
                return;
            }
            delayedInputBytes = connection.receivedBytes();
            pass(held.removeFirst().read);
        }
    }

    private void setTimer() {
        if (!isTimerSet) {
            isTimerSet = true;
            var _ =
                    connection
                            .eventLoop()
                            .schedule(
                                    () -> connection.resumeAfter(this::onTimer),
                                    BATCH_WAIT_MILLIS,
                                    TimeUnit.MILLISECONDS);
        }
    }

    private void onTimer() {
        isTimerSet = false;
        passInOrder(/* waitsForBatch= */ false);
    }

    private void pass(PendingRead read) {
        read.takeWatermarks(node);
        onPassed.accept(read);
    }

    /**
     * Waits for the further partitions that a running read has found that it needs.
     *
     * @param then runs when these are current, or the read has failed
     */
    void awaitMore(PendingRead read, int[] partitionIds, Runnable then) {
        await(
                read,
                partitionIds,
                () -> {
                    read.addCurrentPartitions(partitionIds, node);
                    then.run();
                });
    }

    private void await(PendingRead read, int[] partitionIds, Runnable then) {
        Consumer<@Nullable Failure> receiver =
                failure -> connection.resumeAfter(() -> onResult(read, failure, then));
        for (int id : partitionIds) {
            if (node.failureOf(id) instanceof Failure.PartitionFailed offline) {
                receiver.accept(offline); // no replica can answer, so waiting is useless
                return;
            }
        }
        barriers().await(partitionIds, read.ticket(), receiver);
        flushSoon();
    }

    private void onResult(PendingRead read, @Nullable Failure failure, Runnable then) {
        flushSoon();
        if (failure != null) {
            read.fail(ErrorReplies.of(failure));
        }
        then.run();
    }

    boolean hasHeldReads() {
        return !held.isEmpty();
    }

    private void flushSoon() {
        connection.completions().pacer().flushInTurn(barriers());
    }

    private ReadBarriers barriers() {
        return Objects.requireNonNull(node.cluster()).readBarriers();
    }
}
