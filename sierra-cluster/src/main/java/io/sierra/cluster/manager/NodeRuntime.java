package io.sierra.cluster.manager;

import io.sierra.cluster.replica.ReplicaAgent;
import io.sierra.storage.concurrent.FailFastThreadGroup;
import java.time.InstantSource;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * The threads, clocks and randomness of a cluster node, which a simulation replaces.
 *
 * @param bucketThreads starts the agents
 * @param random returns a generator for the calling thread
 */
public record NodeRuntime(
        ClusterThread thread,
        Function<List<ReplicaAgent>, FailFastThreadGroup> bucketThreads,
        LongSupplier nanoClock,
        InstantSource clock,
        Supplier<RandomGenerator> random) {

    public static NodeRuntime ofSystem() {
        return new NodeRuntime(
                new ClusterThread(),
                agents -> new FailFastThreadGroup("sierra-bucket", agents),
                System::nanoTime,
                InstantSource.system(),
                ThreadLocalRandom::current);
    }

    public long nanoTime() {
        return nanoClock.getAsLong();
    }

    /** Returns a UUID of version 4. */
    UUID randomUuid() {
        return new UUID((randomLong() & ~0xF000L) | 0x4000L, (randomLong() >>> 2) | Long.MIN_VALUE);
    }

    public long randomLong() {
        return random.get().nextLong();
    }
}
