package io.sierra.server.testing;

import io.sierra.cluster.scrub.ScrubStatus;
import io.sierra.cluster.status.NodeErasureStatus;
import io.sierra.cluster.status.NodeStatus;
import io.sierra.cluster.status.StoreStatus;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.age.SegmentAges;
import io.sierra.storage.archive.ArchiveStatus;
import io.sierra.storage.bucket.EraseStatus;
import io.sierra.storage.compaction.CompressionStatus;
import io.sierra.storage.deadline.DeadlineService;
import io.sierra.storage.healing.HealingStatus;
import io.sierra.storage.resources.ReplicaCopyProgress;
import io.sierra.storage.write.BackPressureCounts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The status of a store that has no files and no background work, unless a test reports some. */
public final class FakeStoreStatus implements StoreStatus {
    public volatile ScrubStatus scrubStatus = ScrubStatus.OFF;
    public volatile ReplicaCopyProgress.Reading replicaCopyProgress =
            ReplicaCopyProgress.Reading.IDLE;

    private final BackPressureCounts backPressure = new BackPressureCounts();
    private final Supplier<NodeStatus> summary;
    private final IntFunction<@Nullable Failure> failures;

    public FakeStoreStatus(Supplier<NodeStatus> summary, IntFunction<@Nullable Failure> failures) {
        this.summary = summary;
        this.failures = failures;
    }

    @Override
    public NodeStatus summary() {
        return summary.get();
    }

    @Override
    public Path dataDirectory() {
        return Path.of(summary().directory());
    }

    @Override
    public @Nullable Failure localFailureOf(int partitionId) {
        return failures.apply(partitionId);
    }

    @Override
    public BackPressureCounts backPressureCounts() {
        return backPressure;
    }

    @Override
    public void onSync(LongConsumer listener) {}

    @Override
    public CompressionStatus compressionStatus() {
        return CompressionStatus.NONE;
    }

    @Override
    public ArchiveStatus archiveStatus() {
        return ArchiveStatus.OFF;
    }

    @Override
    public ScrubStatus scrubStatus() {
        return scrubStatus;
    }

    @Override
    public HealingStatus healingStatus() {
        return HealingStatus.NONE;
    }

    @Override
    public ReplicaCopyProgress.Reading replicaCopyProgress() {
        return replicaCopyProgress;
    }

    @Override
    public boolean isDiskFull() {
        return false;
    }

    @Override
    public EraseStatus eraseStatus() {
        return EraseStatus.NOTHING;
    }

    @Override
    public List<NodeErasureStatus> eraseStatusByNode(@Nullable StreamId streamId) {
        return List.of();
    }

    @Override
    public long eraseDelayMillis() {
        return 0;
    }

    @Override
    public boolean hasTooManyTombstones(int partitionId) {
        return false;
    }

    @Override
    public boolean hasRoomForBulkDeletion(int partitionId) {
        return true;
    }

    @Override
    public @Nullable SegmentAges segmentAges() {
        return null;
    }

    @Override
    public long endSequenceOlderThan(int partitionId, Duration age) {
        return 0;
    }

    @Override
    public Map<Integer, Long> clockJumpMillisByNode() {
        return Map.of();
    }

    @Override
    public @Nullable DeadlineService deadlineService() {
        return null;
    }
}
