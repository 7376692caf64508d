/**
 * Implements {@code sierradb repair}, which replaces the corrupt parts of a stopped store with
 * bytes from its backups. Unlike a restore, a repair keeps the events that are newer than the
 * backup. What no backup has can be recorded as an accepted data loss. Start with {@link
 * RepairPlanner}, which plans the changes in memory; {@link RepairExecutor} then writes them.
 */
@NullMarked
package io.sierra.backup.repair;

import org.jspecify.annotations.NullMarked;
