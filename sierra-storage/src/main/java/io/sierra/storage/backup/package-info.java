/**
 * Incremental backup and restore. Backups in one target share segment files, and a restore rebuilds
 * the indexes from the log. Start with {@link io.sierra.storage.backup.BackupTarget} for the
 * layout, then {@code Backup}, {@code EventBackup} and {@code Restore}.
 */
@NullMarked
package io.sierra.storage.backup;

import org.jspecify.annotations.NullMarked;
