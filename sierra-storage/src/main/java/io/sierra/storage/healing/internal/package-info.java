/**
 * Heals a replica: fills each corrupt range with the entries that the replica's own hash chain
 * demands, fetched from any other replica. Start with {@link
 * io.sierra.storage.healing.internal.BucketHealer}. Not public API; may change in any release.
 */
@NullMarked
package io.sierra.storage.healing.internal;

import org.jspecify.annotations.NullMarked;
