/** Runs a store's healer, and carries its requests between nodes. Not public API. */
@NullMarked
package io.sierra.cluster.writers.internal.healing;

import org.jspecify.annotations.NullMarked;
