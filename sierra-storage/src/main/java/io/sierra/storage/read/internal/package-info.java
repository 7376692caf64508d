/**
 * Read helpers, the read cache and tombstone lookups. These classes are not public API and may
 * change in any release.
 */
@NullMarked
package io.sierra.storage.read.internal;

import org.jspecify.annotations.NullMarked;
