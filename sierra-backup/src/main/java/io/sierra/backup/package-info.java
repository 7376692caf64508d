/**
 * Creates backups of a store, and reads and checks them. A backup is a manifest and immutable
 * segment files, which successive backups share, in a <i>target</i>: a directory or an object
 * store. A continuous backup adds a log of <i>deltas</i> (changes) to a full backup, its
 * <i>base</i>. A <i>cut</i> is the consistent set of log positions at which a backup ends.
 *
 * <p>Start with {@link BackupTarget} for the layout. {@link Backup} copies the files of a data
 * directory, {@link EventBackup} reads the events of a server over the network, and {@link
 * RecoveryPoints} lists the times that can be restored. {@link BackupPruner} removes old backups.
 * The subpackages continue, restore and repair from these backups.
 */
@NullMarked
package io.sierra.backup;

import org.jspecify.annotations.NullMarked;
