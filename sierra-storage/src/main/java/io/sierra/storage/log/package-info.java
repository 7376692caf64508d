/**
 * Derives partition logs from the frames of a bucket: which entries belong to a log, and which are
 * committed. Start with {@link io.sierra.storage.log.LogFollower}, which has the rules for one log;
 * {@link io.sierra.storage.log.LogWalk} applies them to a bucket's files.
 */
@NullMarked
package io.sierra.storage.log;

import org.jspecify.annotations.NullMarked;
