/**
 * Implements {@code sierradb restore}, which builds a data directory from a backup. A restore
 * copies and indexes the segments, replays the deltas of a continuous backup, and repeats the
 * deletions that later backups record, so that erased data does not return. Start with {@link
 * Restore} and {@link RestoreAttempt}. {@link StandbyDataDirectory} does most of this work in
 * advance, for a fast disaster recovery.
 */
@NullMarked
package io.sierra.backup.restore;

import org.jspecify.annotations.NullMarked;
