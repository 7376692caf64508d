package io.sierra.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.sim.VirtualTimeScheduler;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.agent.AppendSink;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.testing.ManuallySteppedReplica;
import io.sierra.storage.testing.SimulationTrace;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/** The machines, clock and randomness of a {@link MembershipSimulation}. Time is in nanoseconds. */
record SimulatedSite(
        Partitioning partitioning,
        List<SimulatedMachine> machines,
        VirtualTimeScheduler time,
        RandomGenerator random,
        SimulationTrace trace) {

    static final long MILLI = 1_000_000;
    static final long SECOND = 1_000 * MILLI;

    SimulatedSite(RandomGenerator random, SimulationTrace trace) {
        this(
                new Partitioning(random.nextInt(1, 7), 1),
                new ArrayList<>(),
                new VirtualTimeScheduler(),
                random,
                trace);
    }

    /** Adds a stopped machine with an empty disk. */
    SimulatedMachine add(int index, int nodeCount, int network) {
        machines.add(new SimulatedMachine(this, "m" + machines.size(), index, nodeCount, network));
        return machines.getLast();
    }

    List<SimulatedClusterNode> running() {
        return machines.stream().map(SimulatedMachine::process).filter(Objects::nonNull).toList();
    }

    StoreOptions options() {
        return StoreOptions.defaults()
                .withPartitioning(partitioning.partitionCount(), partitioning.bucketCount())
                .withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);
    }

    ManuallySteppedReplica open(MemoryDevice disk, InstantSource clock) throws IOException {
        return ManuallySteppedReplica.open(
                disk, options(), SegmentSizeThresholds.DEFAULT, clock, random);
    }

    AppendRequest appendTo(int partitionId, AppendSink sink) {
        StreamId stream =
                IntStream.iterate(0, i -> i + 1)
                        .mapToObj(i -> StreamId.of("s" + i))
                        .filter(id ->
                                partitioning.partitionOf(id.defaultPartitionKey()) == partitionId)
                        .findFirst()
                        .orElseThrow();
        byte[] name = {'E'};
        NewEvent event =
                new NewEvent(
                        stream, name, null, new ExpectedVersion.Any(), NewEvent.NOW, name, name);
        return new AppendRequest(stream.defaultPartitionKey(), List.of(event), List.of(), sink) {};
    }

    static AppendSink sinkOf(Consumer<AppendResult> receiver) {
        return new AppendSink() {
            @Override
            public void onCompleted(AppendRequest request, AppendResult result) {
                receiver.accept(result);
            }

            @Override
            public void flush() {}
        };
    }

    <T> T anyOf(List<T> items) {
        return items.get(random.nextInt(items.size()));
    }

    void pass(long duration) {
        time.pass(duration, () -> {});
    }

    /** Fails if the condition does not hold within two minutes of virtual time. */
    void passUntil(BooleanSupplier condition) {
        long deadline = time().now() + 120 * SECOND;
        while (!condition.getAsBoolean()) {
            assertThat(time().now()).as("the virtual time").isLessThan(deadline);
            pass(5 * MILLI);
        }
    }

    @SuppressWarnings("AnnotateFormatMethod") // the annotation is not on the class path
    void note(String format, Object... arguments) {
        trace.note("%,d ms: %s", time.now() / MILLI, format.formatted(arguments));
    }
}
