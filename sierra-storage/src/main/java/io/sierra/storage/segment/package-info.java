/**
 * The on-disk format of the log. A <i>segment</i> is an append-only file that consists of a header
 * and <i>frames</i>: checksummed records that usually hold one transaction each. Start with {@link
 * FrameEncoder} and {@link FrameReader}; {@link FrameWalk} scans a whole segment. See
 * docs/reference/file-format.md for the layout.
 */
@NullMarked
package io.sierra.storage.segment;

import org.jspecify.annotations.NullMarked;
