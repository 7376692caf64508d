/**
 * The scrub: a background task that periodically rereads all segment files to find corruption
 * before a client's read does. Start with {@link SegmentScrubber}.
 */
@NullMarked
package io.sierra.cluster.scrub;

import org.jspecify.annotations.NullMarked;
