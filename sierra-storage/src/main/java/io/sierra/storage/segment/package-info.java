/**
 * The on-disk log format: segment files and their frames. Each structure has one class, and no
 * other class knows its offsets. Start with {@link FrameEncoder} and {@link FrameReader}; {@link
 * FrameWalk} scans a whole segment.
 */
@NullMarked
package io.sierra.storage.segment;

import org.jspecify.annotations.NullMarked;
