package io.sierra.cluster.status;

import io.sierra.cluster.scrub.ScrubStatus;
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
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** The state of a node's store and of its background work. Thread-safe. */
public interface StoreStatus {

    /** Returns the state of the buckets and indexes. Cheap enough to call every second. */
    NodeStatus summary();

    Path dataDirectory();

    /** Returns why a partition is unreadable or its local replica is offline, or null. */
    @Nullable Failure localFailureOf(int partitionId);

    /** Returns how many appends this node has rejected for back-pressure since startup. */
    BackPressureCounts backPressureCounts();

    /**
     * Sets the listener that receives the duration of each log sync, in nanoseconds. The writer
     * threads call it, so it must return quickly.
     */
    void onSync(LongConsumer listener);

    /** Returns the sizes of this node's compressed segments, and the remaining work. */
    CompressionStatus compressionStatus();

    /** Returns how much of the store is on local disk and how much in cold storage. */
    ArchiveStatus archiveStatus();

    ScrubStatus scrubStatus();

    /** Returns the corruption on this node, and what resolves it. */
    HealingStatus healingStatus();

    /** Returns how fast this node receives history from other nodes, and why it pauses. */
    ReplicaCopyProgress.Reading replicaCopyProgress();

    /** Returns true if the disk has no space for more history, whether or not any has been sent. */
    boolean isDiskFull();

    /** Returns the progress of erasures on this node, without contacting other nodes. */
    EraseStatus eraseStatus();

    /** Returns each node's erasure progress for a stream, or for all streams if null. Blocks. */
    List<NodeErasureStatus> eraseStatusByNode(@Nullable StreamId streamId);

    /** Returns the delay between a tombstone and the start of compaction on this node. */
    long eraseDelayMillis();

    /** Returns true if so many tombstones await compaction that retention should pause. */
    boolean hasTooManyTombstones(int partitionId);

    /** Returns true if so few tombstones await compaction that a bulk deletion may continue. */
    boolean hasRoomForBulkDeletion(int partitionId);

    /** Returns the tracker of local segment ages and clock jumps; null if there is none. */
    @Nullable SegmentAges segmentAges();

    /**
     * Returns the exclusive end of the sequences that a quorum has stored for at least {@code age},
     * each voter by its own clock. Voters that are silent or suspect a clock jump do not count.
     * Blocks.
     */
    long endSequenceOlderThan(int partitionId, Duration age) throws IOException;

    /**
     * Returns the unconfirmed clock jumps by node index, which is -1 for a single server. Nodes
     * that are down or do not answer are omitted. Blocks.
     */
    Map<Integer, Long> clockJumpMillisByNode();

    /** Returns the service that fires deadlines; null if there is none. */
    @Nullable DeadlineService deadlineService();
}
