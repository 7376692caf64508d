/**
 * Tiered storage: moves old segment files in the background to <i>cold storage</i> (the archive), a
 * second directory from which they stay readable. Start with {@link Archiver}, which decides what
 * moves and when. The crash-safe steps of a move are in {@code io.sierra.storage.bucket}.
 */
@NullMarked
package io.sierra.storage.archive;

import io.sierra.storage.engine.Archiver;
import org.jspecify.annotations.NullMarked;
