/**
 * Reads past log entries from a bucket's segments, for replicas that are catching up. Start with
 * {@link ReplicaCatchUpReader}, which reads ahead in the background. No index file maps log indexes
 * to offsets, so {@link SegmentEntryIndex} builds that mapping in memory, one segment at a time.
 */
@NullMarked
package io.sierra.storage.catchup;

import org.jspecify.annotations.NullMarked;
