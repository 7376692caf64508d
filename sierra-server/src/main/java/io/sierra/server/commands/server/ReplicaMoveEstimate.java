package io.sierra.server.commands.server;

import io.sierra.cluster.membership.TopologyAdmin;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.cluster.status.ClusterStatus.Partition;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.SequenceJumps;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The number of replicas that a cluster resize would copy to other nodes, and their approximate
 * size.
 */
record ReplicaMoveEstimate(int replicas, long bytes) {
    /** Partitions share segment files, so a partition's size is estimated from samples. */
    private static final int SAMPLES = 8;

    private static final int EVENTS_PER_SAMPLE = 16;

    /** Approximate size of the ids, positions and checksums that are stored with an event. */
    private static final int EVENT_OVERHEAD_BYTES = 100;

    /** Compares a plan with the current voters. Reads events, and so blocks. */
    static ReplicaMoveEstimate of(TopologyAdmin.Plan plan, ClusterStatus status, EventReader reader)
            throws IOException {
        int replicas = 0;
        long bytes = 0;
        for (Partition partition : status.partitions()) {
            if (partition.voters().isEmpty()) {
                throw new IOException(
                        "the replicas of partition %d are not known yet".formatted(partition.id()));
            }
            List<Integer> added = new ArrayList<>(plan.replicas().get(partition.id()));
            added.removeAll(partition.voters());
            replicas += added.size();
            bytes += added.isEmpty() ? 0 : added.size() * sizeOf(partition.id(), reader);
        }
        return new ReplicaMoveEstimate(replicas, bytes);
    }

    private static long sizeOf(int partitionId, EventReader reader) throws IOException {
        long watermark = reader.watermark(partitionId);
        SequenceJumps jumps = reader.sequenceJumps(partitionId).forCounts();
        long events = jumps.countSequencesBefore(watermark);
        long stride = Math.max(EVENTS_PER_SAMPLE, Math.ceilDiv(events, SAMPLES));
        long total = 0;
        for (long first = 0; first < events; first += stride) {
            long length = Math.min(stride, events - first);
            long sampled = Math.min(length, EVENTS_PER_SAMPLE);
            long[] bytes = {0};
            var _ =
                    reader.scanPartition(
                            partitionId,
                            jumps.nthSequence(first),
                            jumps.nthSequence(first + sampled - 1),
                            sampled,
                            watermark,
                            event -> {
                                bytes[0] +=
                                        EVENT_OVERHEAD_BYTES
                                                + event.streamIdLengthBytes()
                                                + event.nameLengthBytes()
                                                + event.metadataLengthBytes()
                                                + event.payloadLengthBytes();
                                return true;
                            });
            total += bytes[0] * length / sampled;
        }
        return total;
    }
}
