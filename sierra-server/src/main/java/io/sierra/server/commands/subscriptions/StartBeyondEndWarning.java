package io.sierra.server.commands.subscriptions;

import io.sierra.cluster.Node;
import io.sierra.protocol.command.Command.PartitionSet;
import io.sierra.protocol.command.Command.PartitionStart;
import io.sierra.protocol.command.Command.ReadPartitions;
import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.command.Command.SubscribePartitions;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns when a consumer starts beyond the end of a partition, which usually means that its
 * checkpoint predates a restore. The leader must confirm the end, because this node may lag.
 * Thread-safe.
 */
final class StartBeyondEndWarning {

    private static final Logger LOG = LoggerFactory.getLogger(StartBeyondEndWarning.class);

    private static final long CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final LongSupplier nanoClock;
    private final Consumer<String> log;

    /** The time before which no leader is asked. */
    private final AtomicLong nextCheckNanos;

    StartBeyondEndWarning() {
        this(System::nanoTime, LOG::warn);
    }

    StartBeyondEndWarning(LongSupplier nanoClock, Consumer<String> log) {
        this.nanoClock = nanoClock;
        this.log = log;
        this.nextCheckNanos = new AtomicLong(nanoClock.getAsLong());
    }

    /** Checks the positions of an accepted EPREAD. Never blocks. */
    void check(ReadPartitions command, Node node, long clientId) {
        for (PartitionStart start : command.partitions()) {
            check(
                    "EPREAD",
                    start.partition().idIn(node.partitioning()),
                    start.start(),
                    node,
                    clientId);
        }
    }

    /** Checks the positions of an accepted EPSUB. Never blocks. */
    void check(SubscribePartitions command, Node node, long clientId) {
        IntStream partitionIds =
                switch (command.partitions()) {
                    case PartitionSet.All _ ->
                            IntStream.range(0, node.partitioning().partitionCount());
                    case PartitionSet.Span(int first, int last) ->
                            IntStream.rangeClosed(first, last);
                    case PartitionSet.Some(var selectors) ->
                            selectors.stream().mapToInt(one -> one.idIn(node.partitioning()));
                };
        partitionIds.forEach(id ->
                check(
                        "EPSUB",
                        id,
                        command.starts().getOrDefault(id, command.otherwise()),
                        node,
                        clientId));
    }

    private void check(String command, int partitionId, Start start, Node node, long clientId) {
        if (!(start instanceof Start.At(long sequence))
                || sequence <= node.reader().watermark(partitionId)
                || node.failureOf(partitionId) != null
                || !tryBeginCheck()) {
            return;
        }
        node.readIndex(
                partitionId,
                (end, failure) -> {
                    if (failure == null && sequence > end) {
                        nextCheckNanos.set(nanoClock.getAsLong() + WARNING_INTERVAL_NANOS);
                        log.accept(
                                ("a consumer is ahead of the store: %s of client %d starts at"
                                     + " sequence %d of partition %d, which ends at %d. The"
                                     + " consumer will skip the events in between. If the store was"
                                     + " restored or replaced, reset the consumer's checkpoints and"
                                     + " rebuild its read model")
                                        .formatted(command, clientId, sequence, partitionId, end));
                    }
                });
    }

    private boolean tryBeginCheck() {
        long now = nanoClock.getAsLong();
        long next = nextCheckNanos.get();
        return now - next >= 0 && nextCheckNanos.compareAndSet(next, now + CHECK_INTERVAL_NANOS);
    }
}
