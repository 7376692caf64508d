package io.sierra.server.retention;

import io.sierra.server.internal.ConsumerClock;
import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.Node;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.internal.Deadline;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.internal.StreamCursor;
import io.sierra.storage.deadline.internal.PendingDeadline;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.read.ExpiryOrders;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.internal.DeadlineStreamContents;
import io.sierra.storage.read.internal.FirstEvent;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Removes the records of finished deadlines from the partitions that this node leads, once a day. A
 * tombstone per stream would be larger than the record that it removes, so each partition gets one
 * prefix tombstone. It exempts the oldest pending deadlines, and ends before all other pending
 * ones. It also exempts ordinary streams that have the prefix, and the {@link NeededReasons}. Not
 * thread-safe.
 */
final class DeadlineRecordCleaner {
    /** Times in task intervals: until the first pass or a retry, and between two passes. */
    private static final int FIRST_INTERVALS = 600;

    private static final int PASS_INTERVALS = 86_400;

    /** Maximum number of streams that one tombstone exempts. */
    static final int MAX_EXEMPT_STREAMS = 200;

    /** A pending deadline that was set within this time is never exempted. */
    private static final long RECENT_MILLIS = TimeUnit.DAYS.toMillis(1);

    /** Record streams to read between two pauses. */
    private static final int STEP_STREAMS = 2_000;

    private final Node node;
    private final ConsumerClock clock;
    private final long intervalNanos;
    private final BooleanSupplier throttle;
    private long dueNanos;
    private long examined;

    /** A stream that starts at the sequence {@code first}, and must stay from {@code keptFrom}. */
    private record Kept(String name, long first, long keptFrom) {}

    /** The tombstone of one partition. */
    private static final class Plan {
        final PriorityQueue<Kept> exempt =
                new PriorityQueue<>(Comparator.comparingLong(Kept::keptFrom).reversed());
        long first = Long.MAX_VALUE;
        long end = Long.MAX_VALUE;

        void removeFrom(long sequence) {
            first = Math.min(first, sequence);
        }

        void endBefore(Kept stream) {
            removeFrom(stream.first);
            end = Math.min(end, stream.keptFrom);
        }

        void exempt(Kept stream) {
            exempt.add(stream);
            if (exempt.size() > MAX_EXEMPT_STREAMS) {
                endBefore(exempt.remove());
            }
        }
    }

    /** {@code throttle} pauses during long work, and returns false if the task must stop. */
    DeadlineRecordCleaner(
            Node node, Duration interval, BooleanSupplier throttle, ConsumerClock clock) {
        this.clock = clock;
        this.node = node;
        this.intervalNanos = interval.toNanos();
        this.throttle = throttle;
        this.dueNanos = clock.nanoTime() + FIRST_INTERVALS * intervalNanos;
    }

    /** Runs a pass if one is due. */
    void step() throws IOException, RetentionException {
        if (clock.nanoTime() - dueNanos >= 0) {
            dueNanos = clock.nanoTime() + FIRST_INTERVALS * intervalNanos;
            clean(clock.millis());
            dueNanos = clock.nanoTime() + PASS_INTERVALS * intervalNanos;
        }
    }

    void clean(long nowMillis) throws IOException, RetentionException {
        long[] ends =
                StreamCursor.watermarks(node, id -> node.leads(id) && node.failureOf(id) == null);
        Map<Integer, Plan> plans = new HashMap<>();
        NeededReasons reasons = new NeededReasons(node);
        PendingDeadline.forEachRecordStream(
                node.reader(),
                ends,
                /* prefix= */ "",
                /* after= */ "",
                records -> {
                    if (++examined % STEP_STREAMS == 0 && !throttle.getAsBoolean()) {
                        plans.clear(); // an incomplete plan may miss pending deadlines
                        return false;
                    }
                    int id = records.partitionId();
                    add(
                            records,
                            ends[id],
                            plans.computeIfAbsent(id, _ -> new Plan()),
                            reasons,
                            nowMillis);
                    return true;
                });
        for (Map.Entry<Integer, Plan> entry : plans.entrySet()) {
            int id = entry.getKey();
            Plan plan = entry.getValue();
            long end = Math.min(plan.end, ends[id]);
            if (plan.first < end) {
                // The prefix is itself a valid stream id, which the pass does not visit.
                List<String> except =
                        Stream.concat(
                                        Stream.of(Deadline.PREFIX),
                                        plan.exempt.stream().map(Kept::name))
                                .sorted()
                                .toList();
                NewEvent tombstone =
                        ExpiryOrders.prefix(id, Deadline.PREFIX, except, plan.first, end);
                if (BlockingAppend.to(node, new Command.Append(Erasure.keyOf(id), tombstone))
                        instanceof AppendResult.Refused(Failure failure)) {
                    throw new RetentionException(failure);
                }
            }
        }
    }

    private void add(
            ListedStream records, long watermark, Plan plan, NeededReasons reasons, long nowMillis)
            throws IOException {
        record First(long sequence, DeadlineStreamContents contents) {}
        First first =
                FirstEvent.inStream(
                                node.reader(),
                                records.streamId(),
                                records.partitionKey(),
                                ScanRange.ascending(0, Long.MAX_VALUE),
                                watermark,
                                event ->
                                        new First(
                                                event.partitionSequence(),
                                                DeadlineStreamContents.of(event)))
                        .orElse(new First(Long.MAX_VALUE, DeadlineStreamContents.NOTHING));
        String name = records.streamId().toString();
        DeadlineStreamContents contents =
                first.contents == DeadlineStreamContents.NOTHING
                        ? DeadlineStreamContents.of(
                                node.reader(),
                                records.streamId(),
                                records.partitionKey(),
                                watermark)
                        : first.contents;
        if (contents == DeadlineStreamContents.ORDINARY_EVENTS
                || reasons.contains(records, watermark, nowMillis)) {
            plan.exempt(new Kept(name, first.sequence, first.sequence));
            return;
        }
        PendingDeadline pending = PendingDeadline.find(node.reader(), records, watermark);
        if (pending == null) {
            plan.removeFrom(first.sequence);
        } else if (nowMillis - TimeUnit.NANOSECONDS.toMillis(records.lastNanos()) < RECENT_MILLIS) {
            // An exemption would keep all records of a stream whose deadline is renewed constantly.
            plan.endBefore(new Kept(name, first.sequence, pending.sequence()));
        } else {
            plan.exempt(new Kept(name, first.sequence, pending.sequence()));
        }
    }
}
