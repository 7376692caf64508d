/**
 * Rewrites the sealed segments of a bucket. Start with {@link SegmentCompactor}, which removes the
 * events that tombstones cover. {@link PendingTombstones} holds each tombstone until then. {@link
 * SegmentCompressor} replaces segments with compressed files.
 */
@NullMarked
package io.sierra.storage.compaction;

import org.jspecify.annotations.NullMarked;
