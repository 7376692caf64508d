/**
 * Tiered storage: moves old segment files to <i>cold storage</i> (the archive), a second directory
 * from which they stay readable. Start with {@link BucketArchiver}, which has the crash-safe steps
 * of a move. The {@code Archiver} in {@code io.sierra.storage.engine} decides what moves and when.
 */
@NullMarked
package io.sierra.storage.archive;

import org.jspecify.annotations.NullMarked;
