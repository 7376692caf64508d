package io.sierra.cluster.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.partition.CopyLimits;
import io.sierra.cluster.partition.Member;
import io.sierra.cluster.partition.Times;
import io.sierra.cluster.writers.ClientSide;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.io.MemoryDevice;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** A node that asks a leader, played by the test, for the latest end. */
final class LatestEndsTest {
    private static final Member SELF = new Member(1, 11);
    private static final Member LEADER = new Member(0, 10);
    private static final byte ANSWER = 51;

    private final Random random = new Random(1);

    /** Questions on their way to the leader. */
    private final List<byte[]> questions = new ArrayList<>();

    private final List<Long> found = new ArrayList<>();

    /** A node that has just started. */
    private ClientSide process(EventStore store) {
        PartitionTable table = new PartitionTable(1);
        table.setLeader(0, LEADER);
        table.setView(0, new PartitionView(LEADER, 1, 1, 1, 1, List.of(LEADER, SELF), 0));
        ReplicaContext context =
                new ReplicaContext(
                        SELF,
                        (_, _) -> {},
                        table,
                        _ -> {},
                        _ -> {},
                        InstantSource.system(),
                        random,
                        new ReplicaLimits(1 << 20, 1 << 20, 1 << 20),
                        CopyLimits.NONE,
                        Times.DEFAULT);
        return new ClientSide(
                SELF,
                store.partitioning(),
                table,
                store.reader(),
                new Replicas(store.partitioning(), store.buckets(), /* threads= */ 1, context),
                (_, message) -> questions.add(message),
                () -> 0,
                random);
    }

    private static byte[] answerTo(byte[] question, long end) {
        long number = ByteBuffer.wrap(question).getLong(1 + Integer.BYTES);
        return ByteBuffer.allocate(17).put(ANSWER).putLong(number).putLong(end).array();
    }

    /** Readers of this node ask the others then. */
    @Test
    void endThatThisNodeDoesNotGet_isFoundAfterAWhile() throws IOException {
        StoreOptions options = StoreOptions.defaults().withPartitioning(1, 1);
        try (EventStore store = EventStore.openReplica(new MemoryDevice(), options)) {
            ClientSide process = process(store);
            process.findLatestEnd(0, (end, _) -> found.add(end));
            process.onMessage(LEADER.node(), answerTo(questions.getFirst(), 7));
            assertThat(found).isEmpty();
            process.onTick(ClientSide.PATIENCE.toNanos());
            assertThat(found).containsExactly(7L);
        }
    }

    @Test
    void endThatAFullDiskHasNoRoomFor_isFoundAtOnce() throws Exception {
        MemoryDevice disk = MemoryDevice.copyingOnWrite();
        StoreOptions options = StoreOptions.defaults().withPartitioning(1, 1);
        try (EventStore store = EventStore.openReplica(disk, options)) {
            disk.setUsableBytes(0);
            Thread.sleep(100); // an allocation that had begun ends, and would tell of room
            assertThat(store.bucket(0).replicatedLogs().hasRoomForEvents()).isFalse();
            ClientSide process = process(store);
            process.findLatestEnd(0, (end, _) -> found.add(end));
            process.onMessage(LEADER.node(), answerTo(questions.getFirst(), 7));
            assertThat(found).containsExactly(7L);
        }
    }

    @Test
    void lateAnswerToTheProcessBefore_isNoneToThisOne() throws IOException {
        StoreOptions options = StoreOptions.defaults().withPartitioning(1, 1);
        try (EventStore store = EventStore.openReplica(MemoryDevice.copyingOnWrite(), options)) {
            process(store).findLatestEnd(0, (end, _) -> found.add(end));
            ClientSide restarted = process(store);
            restarted.findLatestEnd(0, (end, _) -> found.add(end));

            restarted.onMessage(LEADER.node(), answerTo(questions.getFirst(), 0));
            assertThat(found).isEmpty();
            restarted.onMessage(LEADER.node(), answerTo(questions.getLast(), 0));
            assertThat(found).containsExactly(0L);
        }
    }
}
