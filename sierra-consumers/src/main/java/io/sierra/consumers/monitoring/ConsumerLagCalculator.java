package io.sierra.consumers.monitoring;

import io.sierra.cluster.remote.NodeReader;
import io.sierra.consumers.subscription.SubscriptionProgress;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.id.SystemStreamKind;
import io.sierra.storage.read.DeadlineStreamContentKind;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.SequenceJumps;
import java.io.IOException;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Computes how many events a consumer has yet to process, excluding the server's own records. One
 * instance serves one listing of consumers, and examines each of a partition's newest events at
 * most once. Older or unreadable events all count as lag. Blocks. Not thread-safe.
 */
public final class ConsumerLagCalculator {
    /** Both limits are divided evenly among the partitions. */
    private static final int MAX_EXAMINED_EVENTS = 65_536;

    private static final int MAX_EXAMINED_BYTES = 16 << 20;

    /** Keeps slow disks or nodes from delaying a listing once for each partition. */
    private static final long MAX_READ_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final LongSupplier nanoClock;
    private final EventReader reader;
    private final long[] ends;
    private final Map<Integer, SequenceJumps> jumps = new HashMap<>();
    private final int window;
    private final byte[] streamId = new byte[StreamId.MAX_LENGTH_BYTES];

    /** By partition, the number of examined events. */
    private final int[] examined;

    private final long[] examinedBytes;

    /**
     * For each partition, a window of bits that mark records and expired events, from the newest
     * event backwards.
     */
    private final BitSet records = new BitSet();

    /** The totals of all partitions. One large event can exceed the share of its partition. */
    private long totalBytes;

    private long totalNanos;

    public ConsumerLagCalculator(NodeReader reader, long[] ends) {
        this(reader, ends, System::nanoTime);
    }

    ConsumerLagCalculator(NodeReader reader, long[] ends, LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.reader = reader.withoutRetries();
        this.ends = ends;
        this.window = MAX_EXAMINED_EVENTS / ends.length;
        this.examined = new int[ends.length];
        this.examinedBytes = new long[ends.length];
    }

    /**
     * Returns a calculator that counts trimmed events until compaction. For a consumer that has
     * started after a trim, and has yet to pass its events, the lag is an upper bound.
     */
    public static ConsumerLagCalculator forAnyStart(NodeReader reader, long[] ends) {
        return new ConsumerLagCalculator(reader.since(0), ends);
    }

    public long lagOf(SubscriptionProgress progress) {
        return progress.positions().stream()
                .mapToLong(at ->
                        at.stream() != null || at.lag() == 0
                                ? at.lag()
                                : lagOf(at.partitionId(), at.next()))
                .sum();
    }

    /** Returns the lag in one partition, given the consumer's next sequence. */
    public long lagOf(int partitionId, long next) {
        if (next >= ends[partitionId]) {
            return 0;
        }
        loadJumps(partitionId);
        long lag = depthOf(partitionId, next);
        int depth = (int) Math.min(lag, window);
        if (depth > examined[partitionId] && hasBudget(partitionId)) {
            long start = nanoClock.getAsLong();
            examine(partitionId, depth);
            totalNanos += nanoClock.getAsLong() - start;
        }
        return lag - records.get(partitionId * window, partitionId * window + depth).cardinality();
    }

    private void loadJumps(int id) {
        if (jumps.containsKey(id)) {
            return;
        }
        try {
            jumps.put(id, reader.sequenceJumps(id).forCounts());
        } catch (IOException _) {
            jumps.put(id, SequenceJumps.NONE); // an upper bound is more useful than an error
        }
    }

    private SequenceJumps jumpsOf(int id) {
        return jumps.getOrDefault(id, SequenceJumps.NONE);
    }

    /** Returns the number of sequences outside the jumps from a position to the end. */
    private long depthOf(int id, long position) {
        return jumpsOf(id).countSequencesBefore(ends[id])
                - jumpsOf(id).countSequencesBefore(position);
    }

    private long sequenceAt(int id, long depth) {
        return jumpsOf(id).nthSequence(jumpsOf(id).countSequencesBefore(ends[id]) - depth);
    }

    private boolean hasBudget(int id) {
        return examinedBytes[id] < MAX_EXAMINED_BYTES / ends.length
                && totalBytes < MAX_EXAMINED_BYTES
                && totalNanos < MAX_READ_NANOS;
    }

    private void examine(int id, int depth) {
        ScanRange range =
                new ScanRange(
                        sequenceAt(id, depth),
                        sequenceAt(id, examined[id] + 1L),
                        /* isBackwards= */ true);
        try {
            if (reader.scanPartition(id, range, depth, ends[id], this::mark) == ScanRange.NO_MORE
                    && hasBudget(id)) {
                records.set(id * window + examined[id], id * window + depth);
                examined[id] = depth;
            }
        } catch (IOException _) {
            examined[id] = window; // an upper bound is more useful than an error
        }
    }

    private boolean mark(EventView event) {
        boolean isRecord =
                SystemStreamKind.Reader.FEED.omits(
                        DeadlineStreamContentKind.kindOf(event, streamId));
        int id = event.partitionId();
        int depth = (int) depthOf(id, event.partitionSequence());
        records.set(id * window + examined[id], id * window + depth - (isRecord ? 0 : 1));
        examined[id] = depth;
        long bytes = (long) event.payloadLengthBytes() + event.metadataLengthBytes();
        examinedBytes[id] += bytes;
        totalBytes += bytes;
        return hasBudget(id);
    }
}
