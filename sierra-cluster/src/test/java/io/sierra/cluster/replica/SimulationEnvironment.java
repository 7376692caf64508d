package io.sierra.cluster.replica;

import io.sierra.cluster.membership.ClusterSize.Wanted;
import io.sierra.cluster.membership.Handshake;
import io.sierra.cluster.partition.ReplicationTimeouts;
import io.sierra.cluster.sim.VirtualTimeScheduler;
import io.sierra.protocol.id.Partitioning;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.testing.SimulationTrace;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * The configuration, clock and randomness that all nodes of a {@link ClusterStoreSimulation} share.
 *
 * @param nodes maximum number of nodes during the run
 * @param sizes the successive cluster sizes
 * @param threads number of bucket threads per node
 * @param time in nanoseconds
 */
record SimulationEnvironment(
        int nodes,
        List<Wanted> sizes,
        int threads,
        StoreOptions options,
        boolean compresses,
        SegmentSizeThresholds lengths,
        ReplicaMemoryLimits limits,
        ReplicationTimeouts times,
        VirtualTimeScheduler time,
        RandomGenerator random,
        SimulationTrace trace) {
    static final int MAX_NODES = 12;
    static final long MICRO = 1_000;
    static final long MILLI = 1_000 * MICRO;

    /** Creates a random configuration, with minimal segments so that rollovers are frequent. */
    static SimulationEnvironment create(
            RandomGenerator random, boolean compresses, SimulationTrace trace) {
        int partitions = random.nextInt(1, 9);
        int buckets = random.nextInt(3) == 0 ? random.nextInt(1, partitions + 1) : 1;
        int threads = random.nextInt(1, buckets + 1);
        long segmentBytes = StoreOptions.MIN_SEGMENT_BYTES;
        StoreOptions options =
                new StoreOptions(
                        new Partitioning(partitions, buckets),
                        segmentBytes,
                        random.nextInt(3) * 2_000L,
                        /* indexBytes= */ 1 << 20,
                        /* maxMappings= */ 200,
                        random.nextBoolean() ? 0 : Long.MAX_VALUE,
                        /* eraseDelayMillis= */ random.nextInt(2_000));
        SegmentSizeThresholds lengths =
                new SegmentSizeThresholds(
                        random.nextInt(50_000, 100_000),
                        random.nextInt(50_000, 100_000),
                        random.nextInt(4) == 0 ? random.nextInt(10, 100) : Integer.MAX_VALUE,
                        random.nextInt(1, 12));
        ReplicaMemoryLimits product = ReplicaMemoryLimits.of(partitions, threads, segmentBytes);
        ReplicaMemoryLimits limits =
                new ReplicaMemoryLimits(
                        random.nextInt(1 << random.nextInt(1, 18)),
                        product.pendingBytes(),
                        product.messageBytes());
        ReplicationTimeouts usual = ReplicationTimeouts.DEFAULT;
        ReplicationTimeouts times =
                new ReplicationTimeouts(
                        usual.heartbeat(),
                        usual.idleHeartbeat(),
                        usual.election(),
                        usual.roundTrip(),
                        random.nextBoolean() ? 1_000 : usual.handOverWait());
        int nodes = random.nextInt(3) == 0 ? random.nextInt(4, 6) : 3;
        int replicas = nodes == 5 && random.nextBoolean() ? 5 : 3;
        List<Wanted> sizes = new ArrayList<>(List.of(new Wanted(nodes, replicas)));
        for (int i = random.nextInt(3) == 0 ? random.nextInt(1, 4) : 0; i > 0; i--) {
            int next = random.nextInt(3, 6);
            sizes.add(new Wanted(next, next == 5 && random.nextInt(3) == 0 ? 5 : 3));
        }
        return new SimulationEnvironment(
                sizes.stream().mapToInt(Wanted::nodeCount).max().orElseThrow(),
                List.copyOf(sizes),
                threads,
                options,
                compresses,
                lengths,
                limits,
                times,
                new VirtualTimeScheduler(),
                random,
                trace);
    }

    /** Returns this configuration with other cluster sizes, of up to twelve nodes. */
    SimulationEnvironment scaledOut() {
        int replicas = isOneIn(4) ? 5 : 3;
        List<Wanted> larger =
                sizes.stream()
                        .map(_ -> new Wanted(random.nextInt(replicas + 1, MAX_NODES + 1), replicas))
                        .toList();
        return new SimulationEnvironment(
                MAX_NODES,
                larger,
                threads,
                options,
                compresses,
                lengths,
                limits,
                times,
                time,
                random,
                trace);
    }

    /** Returns this configuration with a fixed size, at which every node has every partition. */
    SimulationEnvironment fullyReplicated() {
        int count = sizes.getFirst().replicationFactor();
        return new SimulationEnvironment(
                count,
                List.of(new Wanted(count, count)),
                threads,
                options,
                compresses,
                lengths,
                limits,
                times,
                time,
                random,
                trace);
    }

    Partitioning partitioning() {
        return options.partitioning();
    }

    Handshake.Layout layout() {
        return new Handshake.Layout(partitioning().partitionCount(), options.segmentSizeBytes());
    }

    /** Returns true with a probability of 1 in {@code times}. */
    boolean isOneIn(int times) {
        return random.nextInt(times) == 0;
    }

    /** Adds a timestamped line to the trace. */
    void note(String format, Object... arguments) {
        trace.note("%,d µs: %s", time.now() / MICRO, new LazyMessage(format, arguments));
    }

    /** A message that is formatted only if tracing is enabled. */
    private record LazyMessage(String format, Object... arguments) {
        @Override
        public String toString() {
            return format.formatted(arguments);
        }
    }
}
