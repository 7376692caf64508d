/**
 * Repair of a store that is stopped: puts the bytes of a backup in the place of damaged ones, and
 * takes partitions back into service that are whole again. A good frame never moves.
 */
@NullMarked
package io.sierra.storage.repair;

import org.jspecify.annotations.NullMarked;
