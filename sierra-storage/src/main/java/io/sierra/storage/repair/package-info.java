/**
 * Repairs a stopped store from its backups, without ever moving a valid frame, and brings intact
 * partitions back online. Start with {@link io.sierra.storage.repair.RepairPlanner}.
 */
@NullMarked
package io.sierra.storage.repair;

import org.jspecify.annotations.NullMarked;
