/**
 * Reconstructs each partition's log from a bucket's segment files, in which the entries of several
 * partitions are interleaved: which entries belong to a log, which are committed, and which are
 * missing. Start with {@link PartitionLogTracker}, which has the rules for one log. {@link LogWalk}
 * applies them to a whole bucket, for recovery, checks and backups. {@link PartitionLog} is the
 * state of a log in an open bucket.
 */
@NullMarked
package io.sierra.storage.log;

import org.jspecify.annotations.NullMarked;
