/**
 * Threading utilities for the storage engine and the modules above it. Mutable state normally
 * belongs to a single thread: start with {@link OwnedBy} and {@link Published}, which document that
 * ownership. The package also has single-writer counters, reference counting and background tasks.
 */
@NullMarked
package io.sierra.storage.concurrent;

import org.jspecify.annotations.NullMarked;
