package io.sierra.storage.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.EventStore;
import io.sierra.storage.TestStores;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.bucket.PartitionRemoval;
import io.sierra.storage.bucket.ReplicatedLogs;
import io.sierra.storage.io.FaultyDevice;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.read.NewTombstone;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** A replicated bucket with two interleaved partitions, one of which a test removes. */
public abstract class PartitionRemovalTestBase {
    protected static final int KEPT = 0;
    public static final int MOVED = 1;
    public static final long TERM = 1_024;

    protected MemoryDevice disk = new MemoryDevice();
    protected FaultyDevice device;
    protected ManuallySteppedExecutors background;
    protected EventStore store;
    protected Instant now = Instant.parse("2026-01-01T00:00:00Z");
    private long seed;
    public final List<String> kept = new ArrayList<>();
    public final List<String> moved = new ArrayList<>();

    @BeforeEach
    protected void fill() throws IOException {
        open();
        assertThat(logs().promiseTerm(KEPT, TERM) && logs().promiseTerm(MOVED, TERM)).isTrue();
        logs().appendControlEntry(MOVED, FrameKind.CONFIGURATION, TERM, new byte[] {1, 2, 3});
        while (bucket().status().segments() < 2) {
            kept.add(append(KEPT, "kept-" + kept.size() + "x".repeat(8_000)));
            moved.add(append(MOVED, "moved-" + moved.size() + "x".repeat(8_000)));
        }
        background.settle(500);
    }

    @AfterEach
    protected void close() throws IOException {
        store.close();
        assertThat(CheckFindingRecorder.ofVerify(disk).findings).isEmpty();
    }

    protected final void open() throws IOException {
        device = new FaultyDevice(disk);
        background = new ManuallySteppedExecutors(2);
        store =
                TestStores.open(
                        device,
                        TestOptions.smallSegments(2, 1).withEraseDelayMillis(0),
                        SegmentSizeThresholds.DEFAULT,
                        background,
                        () -> now,
                        ++seed,
                        (_, _) -> 0);
        store.engine().addFeature(FormatFeatures.REPLICAS);
    }

    protected BucketStore bucket() {
        return store.engine().bucket(0);
    }

    protected ReplicatedLogs logs() {
        return bucket().replicatedLogs();
    }

    protected void stage(PartitionKey key, NewEvent event) {
        assertThat(bucket().stageAppend(key, List.of(event), TERM, 0))
                .isInstanceOf(AppendResult.Appended.class);
    }

    protected String append(int partitionId, String payload) throws IOException {
        stage(TestStore.key(partitionId), TestStore.event(partitionId, payload));
        commit(partitionId);
        return TestStore.payloads(store, partitionId).getLast();
    }

    protected void commit(int partitionId) throws IOException {
        bucket().write();
        bucket().sync();
        bucket().commit(partitionId, bucket().lastLogIndex(partitionId));
        bucket().endBatch();
    }

    /** Starts the removal, and runs its first round. */
    protected PartitionRemoval start() {
        store.engine().buckets().getFirst().startPartitionRemoval(Set.of(MOVED));
        PartitionRemoval removal =
                Objects.requireNonNull(
                        store.engine().buckets().getFirst().activePartitionRemoval());
        step(removal);
        return removal;
    }

    protected void step(PartitionRemoval removal) {
        var _ = removal.advance();
        RandomGenerator order = new SplittableRandom(1);
        boolean hasMore = true;
        for (int i = 0; i < 200 && hasMore && device.faults().isRunning(); i++) {
            hasMore = background.step(order);
        }
    }

    protected void finish(PartitionRemoval removal) throws IOException {
        step(removal);
        assertThat(removal.isDone()).isTrue();
        assertNoTemporaryFiles();
    }

    protected void assertNoTemporaryFiles() throws IOException {
        assertThat(disk.list("buckets/00000"))
                .noneMatch(name -> name.matches(".*(staged|obsolete)"));
    }

    protected void eraseKept() throws IOException {
        NewTombstone tombstone =
                Objects.requireNonNull(
                        NewTombstone.createErasure(
                                store.engine().reader(),
                                KEPT,
                                StreamId.of("stream-0"),
                                TestStore.key(KEPT),
                                kept.size(),
                                0,
                                Long.MAX_VALUE,
                                /* id= */ null,
                                /* user= */ null));
        stage(tombstone.partitionKey(), tombstone.event());
        commit(KEPT);
    }
}
