/**
 * The log of a partition as it stands in the frames of its bucket: which entries belong to it, and
 * which of them are confirmed. {@link io.sierra.storage.log.LogFollower} has the rule for one log,
 * and {@link io.sierra.storage.log.LogWalk} applies it to the files of a bucket.
 */
@NullMarked
package io.sierra.storage.log;

import org.jspecify.annotations.NullMarked;
