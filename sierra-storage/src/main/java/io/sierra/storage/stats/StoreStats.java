package io.sierra.storage.stats;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.sierra.storage.meta.StoreMetadata;
import java.util.List;

/**
 * Contents and sizes of a store.
 *
 * @param largestStreams by number of events, the largest first
 */
public record StoreStats(
        @JsonProperty("store") StoreMetadata store,
        @JsonProperty("buckets") List<BucketStats> buckets,
        @JsonProperty("partitions") List<PartitionStats> partitions,
        @JsonProperty("largest_streams") List<StreamStats> largestStreams) {

    /**
     * Statistics of one bucket.
     *
     * @param dataBytes size of all frames
     * @param fileBytes size of the segment files, including preallocated space
     * @param indexBytes size of the per-segment index files
     * @param runBytes size of the merged index files
     * @param spareBytes size of the preallocated file for the next segment
     * @param streams number of streams with events in indexed segments
     * @param segmentsWithoutIndex sealed segments with a missing or corrupt index
     * @param archivedSegments how many of the segments are in cold storage
     * @param archivedBytes size of the segments in cold storage
     */
    public record BucketStats(
            @JsonProperty("bucket") int bucketId,
            @JsonProperty("segments") int segments,
            @JsonProperty("events") long events,
            @JsonProperty("streams") long streams,
            @JsonProperty("data_bytes") long dataBytes,
            @JsonProperty("file_bytes") long fileBytes,
            @JsonProperty("index_bytes") long indexBytes,
            @JsonProperty("run_bytes") long runBytes,
            @JsonProperty("spare_bytes") long spareBytes,
            @JsonProperty("segments_without_index") List<Integer> segmentsWithoutIndex,
            @JsonProperty("archived_segments") int archivedSegments,
            @JsonProperty("archived_bytes") long archivedBytes) {}

    /**
     * Statistics of one partition.
     *
     * @param events number of events, which is the last sequence plus one
     * @param corruption why the partition is offline; empty if it is online
     */
    public record PartitionStats(
            @JsonProperty("partition") int partitionId,
            @JsonProperty("bucket") int bucketId,
            @JsonProperty("events") long events,
            @JsonProperty("damage") String corruption) {}

    /**
     * Statistics of one stream.
     *
     * @param name the stream id, or {@code ?} and the hexadecimal key if the id cannot be found
     */
    public record StreamStats(
            @JsonProperty("stream") String name,
            @JsonProperty("partition") int partitionId,
            @JsonProperty("events") long events) {}

    public StoreStats {
        buckets = List.copyOf(buckets);
        partitions = List.copyOf(partitions);
        largestStreams = List.copyOf(largestStreams);
    }
}
