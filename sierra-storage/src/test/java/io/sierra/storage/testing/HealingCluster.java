package io.sierra.storage.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.NewTombstone;
import io.sierra.storage.read.StreamTrimOperation;
import io.sierra.storage.segment.EncodedEntry;
import io.sierra.storage.segment.FrameKind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Three {@link HealingNode}s with the same logs. Node {@code leader} creates the entries. */
public final class HealingCluster implements AutoCloseable {
    /** Each partition has these streams, with its id as a suffix. */
    static final List<String> STREAMS = List.of("größe", "客户", "session");

    /** The prefix of the payloads that {@link #eraseAndTrim} deletes. */
    public static final String SECRET = "secret";

    public final HealingNode leader = new HealingNode();
    public final HealingNode follower = new HealingNode();
    public final HealingNode third = new HealingNode();

    /** The nodes that receive new entries. */
    public final List<HealingNode> followers = new ArrayList<>(List.of(follower, third));

    long term = 1_024;

    public HealingCluster() throws IOException {
        for (int id = 0; id < HealingNode.PARTITIONS; id++) {
            elect(id);
        }
    }

    public void elect(int partitionId) throws IOException {
        term += 1_024;
        assertThat(leader.logs().promiseTerm(partitionId, term)).isTrue();
        followers.forEach(node -> assertThat(node.logs().promiseTerm(partitionId, term)).isTrue());
        replicate(
                Objects.requireNonNull(
                        leader.logs()
                                .appendControlEntry(
                                        partitionId, FrameKind.TERM_START, term, new byte[0])));
        commit(partitionId);
    }

    public void append(int partitionId, String stream, String payload) throws IOException {
        stage(
                partitionId,
                TestStore.key(partitionId),
                List.of(TestEventFactory.event(stream + partitionId, payload)));
        commit(partitionId);
    }

    public void append(int partitionId, String payload) throws IOException {
        append(partitionId, STREAMS.getFirst(), payload);
    }

    public void stage(int partitionId, PartitionKey key, List<NewEvent> events) {
        leader.bucket().setAppendListener(this::replicate);
        assertThat(
                        leader.bucket()
                                .stageAppend(
                                        key,
                                        events,
                                        leader.logs().lastTerm(partitionId),
                                        leader.nowMillis++))
                .isInstanceOf(AppendResult.Appended.class);
    }

    private void replicate(EncodedEntry entry) {
        followers.forEach(node -> assertThat(node.logs().append(entry)).isTrue());
    }

    public void commit(int partitionId) throws IOException {
        leader.commit(partitionId);
        for (HealingNode node : followers) {
            node.commit(partitionId);
        }
    }

    /** Gives a node an entry that no other node gets, as a deposed leader has. */
    public static void appendUncommitted(HealingNode node, int partitionId, String payload)
            throws IOException {
        node.bucket().clearAppendCaches(partitionId);
        assertThat(
                        node.bucket()
                                .stageAppend(
                                        TestStore.key(partitionId),
                                        List.of(TestEventFactory.event("deposed", payload)),
                                        node.logs().lastTerm(partitionId),
                                        node.nowMillis))
                .isInstanceOf(AppendResult.Appended.class);
        node.sync();
    }

    /**
     * Writes a history with elections, replaced and carried entries, and different segment ends on
     * each node.
     */
    public void fill(int entries, RandomGenerator random) throws IOException {
        for (int i = 1; i <= entries; i++) {
            int id = random.nextInt(HealingNode.PARTITIONS);
            if (i % 11 == 0) {
                appendUncommitted(follower, id, "replaced");
                elect(id);
            }
            List<NewEvent> events = new ArrayList<>();
            for (int left = i % 4 == 0 ? 3 : 1; left > 0; left--) {
                int stream = random.nextInt(STREAMS.size());
                events.add(
                        TestEventFactory.event(
                                STREAMS.get(stream) + id,
                                (stream == 0 ? "order " : SECRET)
                                        + i
                                        + " item".repeat(random.nextInt(40))));
            }
            stage(id, TestStore.key(id), events);
            if (i % 20 == 0) {
                follower.seal();
            }
            if (i % 27 == 0) {
                leader.seal();
            }
            commit(id);
        }
        persistCommits();
    }

    /** Erases one stream of each partition, and deletes another. */
    public void eraseAndTrim() throws IOException {
        EventReader reader = leader.store.engine().reader();
        for (int id = 0; id < HealingNode.PARTITIONS; id++) {
            append(
                    id,
                    NewTombstone.createErasure(
                            reader,
                            id,
                            StreamId.of(STREAMS.get(1) + id),
                            TestStore.key(id),
                            reader.watermark(id),
                            0,
                            Long.MAX_VALUE,
                            /* id= */ null,
                            /* user= */ null));
            append(
                    id,
                    new StreamTrimOperation(
                                    StreamId.of(STREAMS.get(2) + id),
                                    TestStore.key(id),
                                    /* id= */ null)
                            .createTrimAll(reader, id, reader.watermark(id), /* user= */ null));
        }
        persistCommits();
    }

    private void append(int partitionId, @Nullable NewTombstone tombstone) throws IOException {
        if (tombstone != null) {
            stage(partitionId, tombstone.partitionKey(), List.of(tombstone.event()));
            commit(partitionId);
        }
    }

    public void persistCommits() throws IOException {
        for (HealingNode node : List.of(leader, follower, third)) {
            node.bucket().writeDurableEndMarker();
            node.settle();
        }
    }

    @Override
    public void close() throws IOException {
        leader.close();
        follower.close();
        third.close();
    }
}
