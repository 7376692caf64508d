package io.sierra.cluster.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.consistency.SimulatedReadPath;
import io.sierra.cluster.partition.LogCopyThrottle;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.ReplicationTimeouts;
import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.cluster.transport.MessageKinds;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.io.MemoryDevice;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests read-index requests against a leader that the test simulates. */
final class ReadIndexClientTest {
    private static final Member SELF = new Member(1, 11);
    private static final Member LEADER = new Member(0, 10);

    private final Random random = new Random(1);

    private final List<byte[]> requests = new ArrayList<>();

    private final List<Long> found = new ArrayList<>();

    private boolean isConnected = true;

    /** Creates the components of a newly started process. */
    private SimulatedReadPath process(StoreEngine store) {
        ReplicaStateTable table = new ReplicaStateTable(1);
        table.setLeader(0, LEADER);
        table.setReplicaState(
                0,
                new ReplicaStateView(
                        LEADER,
                        1,
                        1,
                        1,
                        1,
                        List.of(LEADER, SELF),
                        0,
                        /* lag= */ 0,
                        /* conflict= */ null));
        ReplicaContext context =
                new ReplicaContext(
                        SELF,
                        (_, _) -> true,
                        table,
                        _ -> {},
                        _ -> {},
                        InstantSource.system(),
                        random,
                        new ReplicaMemoryLimits(1 << 20, 1 << 20, 1 << 20),
                        LogCopyThrottle.NONE,
                        ReplicationTimeouts.DEFAULT);
        return new SimulatedReadPath(
                SELF,
                store.partitioning(),
                table,
                store.reader(),
                new ReplicaManager(
                        store.partitioning(),
                        store.buckets(),
                        /* threads= */ 1,
                        context,
                        System::nanoTime),
                (_, message) -> isConnected && requests.add(message),
                () -> 0,
                random);
    }

    /** Returns the term report of a leader that is the only voter of partition 0. */
    private static byte[] answerTo(byte[] request, long end) {
        MessageWriter out = new MessageWriter(64).writeTypeCode(MessageKinds.TERMS);
        out.writeLong(new MessageReader(ByteBuffer.wrap(request).position(1)).readLong());
        out.writeVarLong(0); // the partition
        out.writeVarLong(0).writeVarLong(LEADER.node()).writeLong(LEADER.incarnation());
        out.writeVarLong(1); // the term
        out.writeList(
                List.of(0L), out::writeVarLong); // the voters, by their position in the message
        return out.writeVarLong(end).toBytes();
    }

    /** After the timeout, local readers switch to remote replicas. */
    @Test
    void readIndex_withLaggingLocalReplica_completesAfterTimeout() throws IOException {
        StoreOptions options = StoreOptions.defaults().withPartitioning(1, 1);
        try (StoreEngine store =
                StoreEngine.openReplica(new MemoryDevice(), options, InstantSource.system())) {
            SimulatedReadPath process = process(store);
            process.findLatestEnd(0, (end, _) -> found.add(end));
            process.onMessage(LEADER.node(), answerTo(requests.getFirst(), 7));
            assertThat(found).isEmpty();
            process.onTick(SimulatedReadPath.TIMEOUT.toNanos());
            assertThat(found).containsExactly(7L);
        }
    }

    @Test
    void readIndex_withFullLocalDisk_completesImmediately() throws Exception {
        MemoryDevice disk = MemoryDevice.copyingOnWrite();
        StoreOptions options = StoreOptions.defaults().withPartitioning(1, 1);
        try (StoreEngine store = StoreEngine.openReplica(disk, options, InstantSource.system())) {
            disk.setUsableBytes(0);
            Thread.sleep(100); // let a running preallocation finish, or it would report free space
            assertThat(store.bucket(0).replicatedLogs().hasDiskSpaceForEvents()).isFalse();
            SimulatedReadPath process = process(store);
            process.findLatestEnd(0, (end, _) -> found.add(end));
            process.onMessage(LEADER.node(), answerTo(requests.getFirst(), 7));
            assertThat(found).containsExactly(7L);
        }
    }

    @Test
    void concurrentReads_shareTheNextRequest() throws IOException {
        StoreOptions options = StoreOptions.defaults().withPartitioning(1, 1);
        try (StoreEngine store =
                StoreEngine.openReplica(new MemoryDevice(), options, InstantSource.system())) {
            SimulatedReadPath process = process(store);
            for (int i = 0; i < 100; i++) {
                process.findLatestEnd(0, (end, _) -> found.add(end));
            }
            assertThat(requests).hasSize(1);

            process.onMessage(LEADER.node(), answerTo(requests.getFirst(), 0));
            assertThat(found).hasSize(1);

            process.onMessage(LEADER.node(), answerTo(requests.getLast(), 0));
            assertThat(found).hasSize(100);
            assertThat(requests).hasSize(2);
        }
    }

    @Test
    void droppedRequest_isRepeatedAtTheNextTick() throws IOException {
        StoreOptions options = StoreOptions.defaults().withPartitioning(1, 1);
        try (StoreEngine store =
                StoreEngine.openReplica(new MemoryDevice(), options, InstantSource.system())) {
            SimulatedReadPath process = process(store);
            isConnected = false;
            process.findLatestEnd(0, (end, _) -> found.add(end));

            isConnected = true;
            process.onTick(0);
            process.onMessage(LEADER.node(), answerTo(requests.getFirst(), 0));

            assertThat(found).containsExactly(0L);
        }
    }

    @Test
    void responseToPreviousProcess_isIgnored() throws IOException {
        StoreOptions options = StoreOptions.defaults().withPartitioning(1, 1);
        try (StoreEngine store =
                StoreEngine.openReplica(
                        MemoryDevice.copyingOnWrite(), options, InstantSource.system())) {
            process(store).findLatestEnd(0, (end, _) -> found.add(end));
            SimulatedReadPath restarted = process(store);
            restarted.findLatestEnd(0, (end, _) -> found.add(end));

            restarted.onMessage(LEADER.node(), answerTo(requests.getFirst(), 0));
            assertThat(found).isEmpty();
            restarted.onMessage(LEADER.node(), answerTo(requests.getLast(), 0));
            assertThat(found).containsExactly(0L);
        }
    }
}
