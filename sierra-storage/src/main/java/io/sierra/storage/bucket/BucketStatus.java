package io.sierra.storage.bucket;

import io.sierra.storage.index.IndexStatus;
import org.jspecify.annotations.Nullable;

/**
 * The state of a bucket, for monitoring.
 *
 * @param failure why the bucket rejects writes until a restart, or null
 * @param readOnly why appends are rejected temporarily, or null
 * @param segments number of segments, including the open segment
 * @param openSegmentBytes length of the data in the open segment
 * @param syncs number of log syncs since startup
 * @param writtenBytes bytes written since startup
 * @param headHits stream head lookups that hit the cache
 * @param headMisses stream head lookups that went to the indexes
 */
public record BucketStatus(
        int bucketId,
        @Nullable String failure,
        @Nullable String readOnly,
        int segments,
        long openSegmentBytes,
        long syncs,
        long writtenBytes,
        long headHits,
        long headMisses,
        IndexStatus index) {}
