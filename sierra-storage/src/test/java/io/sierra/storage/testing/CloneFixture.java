package io.sierra.storage.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.EventStore;
import io.sierra.storage.TestStores;
import io.sierra.storage.archive.ArchiveGracePeriod;
import io.sierra.storage.archive.ArchiveOptions;
import io.sierra.storage.archive.ColdStorageRoot;
import io.sierra.storage.bucket.Bucket;
import io.sierra.storage.bucket.BucketReopener;
import io.sierra.storage.engine.Archiver;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.write.CommitRule;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** A donor's or receiver's store, whose background work runs only on request. */
public final class CloneFixture implements AutoCloseable {
    public static final String SECRET = "secret of a person";

    private static final String PERSON = "person";
    private static final int PARTITIONS = 2;
    private static final int SETTLE_LIMIT = 500;

    private final Device device;
    private final EventStore store;
    private final ManuallySteppedExecutors background =
            new ManuallySteppedExecutors(/* fanOut= */ 3);
    private Instant now = Instant.parse("2026-01-01T00:00:00Z");

    /** Opens a store. As in the server, an existing store keeps its own bucket count. */
    public CloneFixture(Device device, int bucketCount, long seed, CommitRule quorum)
            throws IOException {
        int buckets =
                device.exists(StoreMetadata.PATH)
                        ? StoreMetadata.read(device).bucketCount()
                        : bucketCount;
        this.device = device;
        this.store =
                TestStores.open(
                        device,
                        TestOptions.smallSegments(PARTITIONS, buckets)
                                .withEraseDelayMillis(0)
                                .withCacheBytes(0)
                                .withIndexBytes(1 << 20),
                        SegmentSizeThresholds.DEFAULT,
                        background,
                        () -> now,
                        seed,
                        quorum);
    }

    public EventStore store() {
        return store;
    }

    /** Seals segments that contain the secret, and leaves events in the open segments. */
    public void fill(int segments, int payloadBytes) throws IOException {
        for (int i = 0; i < segments; i++) {
            assertThat(store.append(TestEventFactory.event(PERSON, SECRET)))
                    .isInstanceOf(AppendResult.Appended.class);
            appendToEachPartition("x".repeat(payloadBytes));
            for (Bucket bucket : store.engine().buckets()) {
                bucket.store().requestSegmentRoll(bucket.store().segmentCount() - 1);
            }
            maintain();
        }
        appendToEachPartition("last");
    }

    private void appendToEachPartition(String payload) {
        for (int id = 0; id < PARTITIONS; id++) {
            assertThat(store.append(TestStore.key(id), List.of(TestStore.event(id, payload))))
                    .isInstanceOf(AppendResult.Appended.class);
        }
    }

    /** Appends a tombstone for the secret, which stays on disk until {@link #maintain}. */
    public void eraseSecret() throws IOException {
        assertThat(store.erase(StreamId.of(PERSON), 0, Long.MAX_VALUE)).isPositive();
    }

    /** Lets time pass, and runs the indexing, merges and compactions that are due. */
    public void maintain() throws IOException {
        for (int i = 0; i < 4; i++) {
            now = now.plus(Duration.ofDays(1));
            for (Bucket bucket : store.engine().buckets()) {
                BucketReopener reopening = bucket.pendingReopener();
                if (reopening != null) {
                    var _ = reopening.tryReopen();
                }
                bucket.store().runMaintenance();
            }
            var _ = background.settle(SETTLE_LIMIT);
        }
    }

    /** Moves the sealed segments to cold storage in a mounted directory. */
    public void archiveTo(String directory) throws IOException {
        device.openExternalDirectory(directory).create(ColdStorageRoot.MARKER).close();
        new Archiver(
                        store.engine(),
                        device,
                        new ArchiveOptions(directory, Duration.ZERO),
                        () -> now,
                        new ArchiveGracePeriod(Duration.ZERO, System::nanoTime))
                .archiveDueSegments();
    }

    /** Returns the file offset of the last append in a segment of bucket 0. */
    public long lastEntryOffsetOf(int segmentNumber) throws IOException {
        FrameScanner frames = new FrameScanner(device);
        return frames.of(frames.segments(0).get(segmentNumber)).stream()
                .filter(frame -> frame.kind().hasEvents())
                .toList()
                .getLast()
                .start();
    }

    /** Returns the payloads of all partitions. */
    public List<String> payloads() throws IOException {
        List<String> payloads = new ArrayList<>();
        for (int id = 0; id < PARTITIONS; id++) {
            payloads.addAll(TestStore.payloads(store, id));
        }
        return payloads;
    }

    @Override
    public void close() throws IOException {
        store.close();
    }
}
